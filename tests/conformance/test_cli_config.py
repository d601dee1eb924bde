"""Compare CLI configuration diagnostics and provider patterns with the recorded client runs.

In `cli_config.json`, `texts` maps each configuration to its diagnostics, with the innermost line reported. `patterns`
records whether each include/exclude pair matches `HOST/acme/plain`.
"""

from pathlib import Path
from typing import Any

import pytest
from conformance.config_home import RECORDED, Home

from lockwarden.core.sources.cli_config.method_selection import resolve_installation, serves_provider
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import CliConfigError
from lockwarden.core.values.severity import Severity

TEXTS: dict[str, Any] = RECORDED["texts"]

BLOCK_LINE = "the client names the line of the outermost block, Lockwarden the one of the method or argument"
TEMPLATE_LINE = "the client names the line of the oci_mirror block, Lockwarden the one of its template"
LINE_DIFFERENCES = {
    "method with a label": (2, BLOCK_LINE),
    "method with =": (2, BLOCK_LINE),
    "dev_overrides bad address": (3, BLOCK_LINE),
    "network without url": (2, BLOCK_LINE),
    "filesystem without path": (2, BLOCK_LINE),
    "oci without hostname": (3, TEMPLATE_LINE),
    "oci fixed, two included": (3, TEMPLATE_LINE),
    "oci other variable": (3, TEMPLATE_LINE),
    "oci with a tag": (3, TEMPLATE_LINE),
    "oci with a scheme": (3, TEMPLATE_LINE),
    "oci upper case": (3, TEMPLATE_LINE),
    "oci escaped": (3, TEMPLATE_LINE),
    "registry_protocols twice": (
        2,
        "the client names the first block, Lockwarden both",
    ),
    "oci_default files and no discovery": (3, "the client names the block, Lockwarden the argument that has no use"),
}
"""Intentional differences: the line that Lockwarden reports, and why."""
SUMMARY_DIFFERENCES = {"oci function": "Invalid oci_mirror repository template"}
"""The client's summary does not name the block."""


@pytest.fixture
def home(tmp_path: Path) -> Home:
    directory = tmp_path / "home"
    directory.mkdir()
    return Home(folder=directory)


# Diagnostics


@pytest.mark.parametrize("case", TEXTS)
def test_diagnostics_match_client(home: Home, case: str) -> None:
    recorded = TEXTS[case]["complaints"]
    path = home.write("rc", TEXTS[case]["text"])
    home.variables["TF_CLI_CONFIG_FILE"] = str(path)
    errors = [diagnostic for diagnostic in home.load().diagnostics if diagnostic.severity is Severity.ERROR]
    assert [diagnostic.severity.value for diagnostic in errors] == [error["severity"] for error in recorded]
    for ours, theirs in zip(errors, recorded, strict=True):
        assert ours.origin.name == str(path)
        assert ours.summary.startswith(SUMMARY_DIFFERENCES.get(case, theirs["summary"]))
        assert theirs["line"] is None or ours.origin.line == LINE_DIFFERENCES.get(case, (theirs["line"], ""))[0]
        assert ours.message


UNREADABLE = {"syntax error", "credentials no label"}
"""The client ignores these files entirely, so an audit stops."""


@pytest.mark.parametrize("case", TEXTS)
def test_only_unreadable_config_is_fatal(home: Home, case: str) -> None:
    home.variables["TF_CLI_CONFIG_FILE"] = str(home.write("rc", TEXTS[case]["text"]))
    config = home.load()
    if case not in UNREADABLE:
        assert config.raise_for_errors() is config
        return
    line = TEXTS[case]["complaints"][0]["line"]
    with pytest.raises(CliConfigError, match=rf"/rc:{line}: "):
        config.raise_for_errors()


def test_line_differences_are_not_stale() -> None:
    for case, (line, reason) in LINE_DIFFERENCES.items():
        assert [error["line"] for error in TEXTS[case]["complaints"]] != [line]
        assert reason


# Patterns


@pytest.mark.parametrize("host", ["example.test", "registry.opentofu.org"])
@pytest.mark.parametrize("case", RECORDED["patterns"])
def test_patterns_match_same_providers_as_client(home: Home, case: str, host: str) -> None:
    recorded = RECORDED["patterns"][case]
    lists = [f"    {name} = {recorded[name]}" for name in ("include", "exclude") if recorded[name]]
    mirror = ["  filesystem_mirror {", f'    path = "{home.folder}"', *lists, "  }"]
    home.write(".tofurc", "\n".join(["provider_installation {", *mirror, "}", ""]))
    config = home.load()
    installation = resolve_installation(config.raise_for_errors(), home.environment)
    address = ProviderAddress.parse(f"{host}/acme/plain")
    served = [method for method in installation.methods if serves_provider(method, address)]
    assert bool(served) is recorded[host]
    assert config.diagnostics == ()
