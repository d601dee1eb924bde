"""Settings whose meaning depends on whether Terraform or OpenTofu reads the file."""

from pathlib import Path

import pytest

from lockwarden.core.sources.cli_config.describe_methods import describe_selection
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.method_selection import resolve_installation
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import CliConfig
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

TOFU = ProviderAddress.parse("registry.opentofu.org/acme/widget")
TERRAFORM = ProviderAddress.parse("registry.terraform.io/acme/widget")
THIRD_PARTY = ProviderAddress.parse("example.test/acme/widget")
BOTH = "acme/* (registry.opentofu.org with OpenTofu or registry.terraform.io with Terraform)"


def load_file(home: Path, name: str, text: str, *, variable: str = "") -> CliConfig:
    """Write a configuration file under `home` and load it, optionally through an environment variable."""
    file = home / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")
    environ = {"HOME": str(home), **({variable: str(file)} if variable else {})}
    return load_cli_config(make_env(home, environ))


def make_env(home: Path, environ: dict[str, str]) -> ClientEnvironment:
    return ClientEnvironment(
        environ=environ, account_home="", platform=Platform("linux", "amd64"), directory=str(home / "work")
    )


def with_mirror(path: str, patterns: str = "") -> str:
    return f'provider_installation {{\n  filesystem_mirror {{\n    path = "{path}"\n{patterns}  }}\n}}\n'


@pytest.mark.parametrize(
    ("name", "variable", "clients"),
    [
        (".tofurc", "", {TOFU}),
        (".terraformrc", "", {TOFU, TERRAFORM}),
        (".terraform.d/more.tfrc", "", {TOFU, TERRAFORM}),
        ("any.rc", "TF_CLI_CONFIG_FILE", {TOFU, TERRAFORM}),
        (".tofurc", "TF_CLI_CONFIG_FILE", {TOFU, TERRAFORM}),
        (".terraformrc", "TERRAFORM_CONFIG", {TOFU, TERRAFORM}),
    ],
)
def test_hostless_pattern_uses_each_clients_default_registry(
    tmp_path: Path, name: str, variable: str, clients: set[ProviderAddress]
) -> None:
    for argument, expected in (("include", clients), ("exclude", {TOFU, TERRAFORM, THIRD_PARTY} - clients)):
        text = with_mirror(str(tmp_path), f'    {argument} = ["acme/*"]\n')
        config = load_file(tmp_path, name, text, variable=variable)
        (method,) = resolve_installation(config, make_env(tmp_path, {})).methods
        assert {address for address in (TOFU, TERRAFORM, THIRD_PARTY) if method.selects(address)} == expected
        assert (BOTH in describe_selection(method)) is (len(clients) == 2)
        # Naming the client narrows the match only if both clients read the file.
        for reader, default in ((Client.OPENTOFU, TOFU), (Client.TERRAFORM, TERRAFORM)):
            matched = {default} if len(clients) == 2 else clients
            selected = matched if argument == "include" else {TOFU, TERRAFORM, THIRD_PARTY} - matched
            assert {
                address for address in (TOFU, TERRAFORM, THIRD_PARTY) if method.selects(address, reader)
            } == selected


@pytest.mark.parametrize(("name", "clients"), [(".tofurc", {TOFU}), (".terraformrc", {TOFU, TERRAFORM})])
def test_hostless_dev_override_uses_default_registries(
    tmp_path: Path, name: str, clients: set[ProviderAddress]
) -> None:
    text = 'provider_installation {\n  dev_overrides {\n    "acme/widget" = "/builds"\n  }\n  direct {}\n}\n'
    config = load_file(tmp_path, name, text)
    assert set(resolve_installation(config, make_env(tmp_path, {})).dev_overrides) == clients


def test_pattern_with_host_is_client_independent(tmp_path: Path) -> None:
    config = load_file(
        tmp_path, ".terraformrc", with_mirror(str(tmp_path), '    include = ["registry.terraform.io/a/*"]\n')
    )
    (method,) = resolve_installation(config, make_env(tmp_path, {})).methods
    assert describe_selection(method) == "for registry.terraform.io/a/*"


@pytest.mark.parametrize(("name", "has_note"), [(".tofurc", False), (".terraformrc", True)])
def test_oci_mirror_in_terraform_config_adds_note(tmp_path: Path, name: str, has_note: bool) -> None:
    template = "reg.example.test/${hostname}/${namespace}/${type}"
    text = f'provider_installation {{\n  oci_mirror {{\n    repository_template = "{template}"\n  }}\n}}\n'
    notes = [(diagnostic.severity, diagnostic.message) for diagnostic in load_file(tmp_path, name, text).diagnostics]
    assert [(severity, "oci_mirror" in message) for severity, message in notes] == (
        [(Severity.NOTE, True)] if has_note else []
    )


def test_terraform_only_setting_is_recognized(tmp_path: Path) -> None:
    config = load_file(tmp_path, ".terraformrc", "disable_checkpoint = true\ndisable_chekpoint = true\n")
    assert [(setting.name, "not recognized" in setting.reason) for setting in config.ignored] == [
        ("disable_checkpoint", False),
        ("disable_chekpoint", True),
    ]


@pytest.mark.parametrize(
    ("path", "hint"),
    [
        ("$HOME/mirror", "absolute path"),
        ("~/mirror", "absolute path"),
        ("gone", "create"),
        ("mirror\\u0000", "create"),
        ("mirror/file/below", "create"),
        ("mirror/file", "create"),
        ("mirror/link", "create"),
        ("../work/mirror", None),
        ("mirror", None),
    ],
)
def test_missing_mirror_directory_is_reported(tmp_path: Path, path: str, hint: str | None) -> None:
    (tmp_path / "work" / "mirror").mkdir(parents=True)
    (tmp_path / "work" / "mirror" / "file").touch()
    (tmp_path / "work" / "mirror" / "link").symlink_to("nowhere")
    diagnostics = load_file(tmp_path, ".tofurc", with_mirror(path)).diagnostics
    assert len(diagnostics) == (0 if hint is None else 1)
    assert hint is None or hint in diagnostics[0].hint
    assert all(
        diagnostic.message.startswith(f"the filesystem mirror {path}") or "\\u" in path for diagnostic in diagnostics
    )
    assert all(diagnostic.origin.line == 2 for diagnostic in diagnostics)
    exists = path in {"mirror/file", "mirror/link"}
    assert all(("no providers" in diagnostic.message) is exists for diagnostic in diagnostics)
    assert all(("will fail" in diagnostic.message) is not exists for diagnostic in diagnostics)


def test_mirror_directory_stat_error_is_not_reported(tmp_path: Path) -> None:
    (tmp_path / "work").mkdir()
    name = "a" * 300  # exceeds the file name limit, so stat() fails
    assert load_file(tmp_path, ".tofurc", with_mirror(name)).diagnostics == ()
