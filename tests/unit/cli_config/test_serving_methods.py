"""Selecting the configured or implied installation methods for a provider."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path, PurePosixPath

import pytest
from msgspec.structs import replace

from lockwarden.core.cli_config.describe import match_methods
from lockwarden.core.cli_config.method_selection import (
    build_implied_installation,
    contains_provider,
    resolve_installation,
    serves_provider,
)
from lockwarden.core.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.cli_config.parser.settings import CliConfig, Direct, FilesystemMirror
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform

ReadConfig = Callable[..., CliConfig]
PLAIN = ProviderAddress.parse("example.test/acme/plain")
OTHER = ProviderAddress.parse("example.test/acme/other")


def around(folder: Path) -> ClientEnvironment:
    return ClientEnvironment(
        environ={"HOME": str(folder / "home"), "XDG_DATA_DIRS": str(folder / "share")},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory=str(folder / "work"),
    )


def package(folder: Path, version: str = "1.0.0") -> None:
    directory = folder / "example.test/acme/plain"
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"terraform-provider-plain_{version}_freebsd_arm.zip").touch()


def test_configured_methods_serve_in_their_order(read_config: ReadConfig, tmp_path: Path) -> None:
    config = read_config(
        "provider_installation {\n"
        '  filesystem_mirror {\n    path = "/m"\n    include = ["example.test/acme/plain"]\n  }\n'
        '  network_mirror {\n    url = "https://m.test/"\n    exclude = ["example.test/*/*"]\n  }\n'
        "  direct {}\n}\n"
    )
    installation = resolve_installation(config, around(tmp_path))
    assert not installation.implied
    assert [type(method) for method in installation.methods if serves_provider(method, PLAIN)] == [
        FilesystemMirror,
        Direct,
    ]
    assert [type(method) for method in installation.methods if serves_provider(method, OTHER)] == [Direct]
    assert [(served_by.serves, served_by.description) for served_by in match_methods(installation, OTHER)] == [
        (False, "filesystem mirror /m (/home/.tofurc:2)"),
        (False, "network mirror https://m.test/ (/home/.tofurc:6)"),
        (True, "origin registries (direct) (/home/.tofurc:10)"),
    ]


def test_an_empty_block_serves_nothing(read_config: ReadConfig, tmp_path: Path) -> None:
    package(tmp_path / "work/terraform.d/plugins")
    installation = resolve_installation(read_config("provider_installation {}"), around(tmp_path))
    assert not any(serves_provider(method, PLAIN) for method in installation.methods)


def test_without_a_block_existing_folders_come_first_and_keep_their_providers(
    read_config: ReadConfig, tmp_path: Path
) -> None:
    package(tmp_path / "share/terraform/plugins")
    (tmp_path / "home/.terraform.d/plugins").mkdir(parents=True)
    installation = resolve_installation(read_config(""), around(tmp_path))
    assert installation.implied
    assert [method.path for method in installation.methods if isinstance(method, FilesystemMirror)] == [
        str(tmp_path / "home/.terraform.d/plugins"),
        str(tmp_path / "share/terraform/plugins"),
    ]
    assert [type(method) for method in installation.methods if serves_provider(method, PLAIN)] == [
        FilesystemMirror,
        FilesystemMirror,
    ]
    assert [type(method) for method in installation.methods if serves_provider(method, OTHER)] == [
        FilesystemMirror,
        FilesystemMirror,
        Direct,
    ]
    assert [str(method.origin) for method in installation.methods] == ["the default"] * 3


def test_nothing_implied_leaves_the_origin_registries() -> None:
    installation = build_implied_installation([])
    assert [type(method) for method in installation.methods if serves_provider(method, PLAIN)] == [Direct]


@pytest.mark.parametrize("present", [True, False])
def test_what_a_folder_holds_may_come_from_elsewhere(present: bool) -> None:
    installation = build_implied_installation([PurePosixPath("/m")])
    assert sum(serves_provider(method, PLAIN, contains=lambda _, __: present) for method in installation.methods) == (
        1 if present else 2
    )


def test_a_folder_that_cannot_be_read_holds_nothing(tmp_path: Path) -> None:
    assert not contains_provider(str(tmp_path / "missing"), PLAIN)
    package(tmp_path)
    assert contains_provider(str(tmp_path), PLAIN)
    assert not contains_provider(str(tmp_path), OTHER)


def test_a_folder_whose_name_no_system_takes_is_not_there(read_config: ReadConfig, tmp_path: Path) -> None:
    environment = replace(around(tmp_path), environ={"XDG_DATA_DIRS": f"/{'x' * 5000}:/a\0b", "HOME": "/nonexistent"})
    assert [type(method) for method in resolve_installation(read_config(""), environment).methods] == [Direct]
