"""Selecting the configured or implied installation methods for a provider."""

from collections.abc import Callable
from pathlib import Path, PurePosixPath

import pytest
from msgspec.structs import replace

from lockwarden.core.sources.cli_config.describe import match_methods
from lockwarden.core.sources.cli_config.method_selection import (
    build_implied_installation,
    contains_provider,
    resolve_installation,
    serves_provider,
)
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import CliConfig, Direct, FilesystemMirror
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform

ReadConfig = Callable[..., CliConfig]
PLAIN = ProviderAddress.parse("example.test/acme/plain")
OTHER = ProviderAddress.parse("example.test/acme/other")


def make_env(root: Path) -> ClientEnvironment:
    return ClientEnvironment(
        environ={"HOME": str(root / "home"), "XDG_DATA_DIRS": str(root / "share")},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory=str(root / "work"),
    )


def add_package(mirror: Path, version: str = "1.0.0") -> None:
    directory = mirror / "example.test/acme/plain"
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"terraform-provider-plain_{version}_freebsd_arm.zip").touch()


def test_configured_methods_apply_in_order(read_config: ReadConfig, tmp_path: Path) -> None:
    config = read_config(
        "provider_installation {\n"
        '  filesystem_mirror {\n    path = "/m"\n    include = ["example.test/acme/plain"]\n  }\n'
        '  network_mirror {\n    url = "https://m.test/"\n    exclude = ["example.test/*/*"]\n  }\n'
        "  direct {}\n}\n"
    )
    installation = resolve_installation(config, make_env(tmp_path))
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


def test_empty_block_serves_no_provider(read_config: ReadConfig, tmp_path: Path) -> None:
    add_package(tmp_path / "work/terraform.d/plugins")
    installation = resolve_installation(read_config("provider_installation {}"), make_env(tmp_path))
    assert not any(serves_provider(method, PLAIN) for method in installation.methods)


def test_implied_mirrors_precede_and_shadow_direct(read_config: ReadConfig, tmp_path: Path) -> None:
    add_package(tmp_path / "share/terraform/plugins")
    (tmp_path / "home/.terraform.d/plugins").mkdir(parents=True)
    installation = resolve_installation(read_config(""), make_env(tmp_path))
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


def test_no_implied_mirrors_leaves_only_direct() -> None:
    installation = build_implied_installation([])
    assert [type(method) for method in installation.methods if serves_provider(method, PLAIN)] == [Direct]


@pytest.mark.parametrize("present", [True, False])
def test_mirror_content_lookup_is_injectable(present: bool) -> None:
    installation = build_implied_installation([PurePosixPath("/m")])
    assert sum(serves_provider(method, PLAIN, contains=lambda _, __: present) for method in installation.methods) == (
        1 if present else 2
    )


def test_missing_directory_contains_no_provider(tmp_path: Path) -> None:
    assert not contains_provider(str(tmp_path / "missing"), PLAIN)
    add_package(tmp_path)
    assert contains_provider(str(tmp_path), PLAIN)
    assert not contains_provider(str(tmp_path), OTHER)


def test_invalid_implied_mirror_paths_are_skipped(read_config: ReadConfig, tmp_path: Path) -> None:
    environment = replace(make_env(tmp_path), environ={"XDG_DATA_DIRS": f"/{'x' * 5000}:/a\0b", "HOME": "/nonexistent"})
    assert [type(method) for method in resolve_installation(read_config(""), environment).methods] == [Direct]
