"""Tests for `lockwarden config`: setting origins, installation methods, OCI catalogs and redaction."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from builders.schema import load_published_schema, violations
from builders.three_providers import HOST, MIRROR
from end_to_end.support.mirrors.discovered_config import OCI_CREDENTIALS, OCI_HOST, SECRET, THREE_METHODS, run
from servers.https import HttpsServer
from servers.installed import CommandResult, Lockwarden

from lockwarden.demo.world import Response

SCHEMA = load_published_schema("config")
ONE, THREE = f"{HOST}/acme/one", f"{HOST}/acme/three"
TEMPLATE = f"{OCI_HOST}/providers/${{namespace}}/${{type}}"


def get_report(result: CommandResult) -> Any:
    """Return the JSON report after checking its exit code."""
    assert result.report["exit_code"] == result.code
    return result.report


def test_lists_redacted_settings_with_origins_without_requests(
    lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
) -> None:
    file = home / ".tofurc"
    file.write_text(
        THREE_METHODS
        + f'credentials "{HOST}" {{\n  token = "{SECRET}"\n}}\n'
        + OCI_CREDENTIALS
        + 'frobnicate = "yes"\n'
    )
    result = run(lockwarden, "config", folder=folder, TF_TOKEN_mirror_example_test=SECRET)
    assert result.code == 0
    assert f"  read: {file}\n" in result.out
    assert f"  2: network mirror {MIRROR}, for {HOST}/acme/two  [{file}:6]\n" in result.out
    sent = "sent to this host and to any host that its service discovery points to"
    assert f"  {HOST}: token (secret), {sent}  [{file}:14]\n" in result.out
    variable = "[the environment variable TF_TOKEN_mirror_example_test]"
    assert f"  mirror.example.test: token (secret), {sent}  {variable}\n" in result.out
    (ignored,) = (line for line in result.out.partition("Ignored settings\n")[2].splitlines() if "frobnicate:" in line)
    assert ignored.endswith(f"[{file}:21]")
    served = result.out.partition("Installation methods by provider\n")[2]
    assert f"  {HOST}/acme/two\n    · not used: OCI mirror" in served
    assert f"    ✓ network mirror {MIRROR} ({file}:6)\n" in served
    assert all_sources.journal.requests == ()


def test_shared_config_shows_differences_between_clients(lockwarden: Lockwarden, folder: Path, home: Path) -> None:
    file = home / ".terraformrc"
    template = f"{OCI_HOST}/${{hostname}}/${{namespace}}/${{type}}"
    mirror = 'filesystem_mirror {\n    path = "$HOME/none"\n    include = ["acme/*"]\n  }'
    oci = f'oci_mirror {{\n    repository_template = "{template}"\n  }}'
    file.write_text(f"disable_checkpoint = true\nprovider_installation {{\n  {mirror}\n  {oci}\n}}\n")
    both = ("registry.opentofu.org/acme/one", "registry.terraform.io/acme/one")
    result = run(lockwarden, "config", *both, folder=folder)
    assert "for acme/* (registry.opentofu.org with OpenTofu or registry.terraform.io with Terraform)" in result.out
    assert result.out.count(f"✓ filesystem mirror $HOME/none ({file}:3)") == 2
    assert f"  disable_checkpoint: only affects Terraform's update checks  [{file}:1]" in result.out
    assert "$HOME/none does not exist" in result.out
    assert "absolute path" in result.out
    assert "only OpenTofu supports `oci_mirror`" in result.out
    checked = run(lockwarden, "check", "--offline", folder=folder)
    assert f"{file}:3: warning: the filesystem mirror $HOME/none" in checked.err
    assert "oci_mirror" not in checked.err


@pytest.mark.parametrize(
    ("header", "host", "denied"),
    [
        ("tofu", "registry.opentofu.org", ". OpenTofu cannot"),
        ("tofu", "registry.terraform.io", ""),
        ("terraform", "registry.opentofu.org", ""),
        ("terraform", "registry.terraform.io", "Terraform cannot"),
        # No header identifies the client, and the host is the default registry of one of them.
        ("", "registry.opentofu.org", "Terraform and OpenTofu cannot"),
        ("", "registry.terraform.io", "Terraform and OpenTofu cannot"),
    ],
)
def test_pattern_without_host_uses_default_registry_of_client(
    lockwarden: Lockwarden, tmp_path: Path, home: Path, header: str, host: str, denied: str
) -> None:
    """The exclusion applies only to the default registry of the client that wrote the lock file."""
    mirror = f'network_mirror {{\n    url = "{MIRROR}"\n    exclude = ["acme/*"]\n  }}'
    (home / ".terraformrc").write_text(f"provider_installation {{\n  {mirror}\n}}\n")
    top = f'# This file is maintained automatically by "{header} init".\n\n' if header else ""
    entry = f'provider "{host}/acme/one" {{\n  version = "1.4.0"\n  hashes = [\n    "zh:{"ab" * 32}",\n  ]\n}}\n'
    (tmp_path / ".terraform.lock.hcl").write_text(top + entry)
    result = run(lockwarden, "check", "--offline", "--format", "json", folder=tmp_path)
    messages = {problem["code"]: problem["message"] for problem in result.provider("one")["problems"]}
    assert ("no-source" in messages) is bool(denied)
    assert denied in messages.get("no-source", "")


def test_json_lists_methods_for_requested_providers(
    lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
) -> None:
    (home / ".tofurc").write_text(THREE_METHODS.replace("direct {", 'direct {\n    include = ["a.test/*/*"]'))
    result = run(lockwarden, "config", ONE, THREE, "--format", "json", folder=folder)
    assert result.code == 1
    one, three = get_report(result)["providers"]
    assert [method["serves"] for method in one["methods"]] == [True, False, False]
    assert [method["serves"] for method in three["methods"]] == [False, False, False]
    assert one["methods"][0]["origin"] == {"kind": "file", "name": str(home / ".tofurc"), "line": 2}
    assert one["dev_override"] is None


def test_json_covers_every_setting_kind_in_schema(lockwarden: Lockwarden, folder: Path, home: Path) -> None:
    (home / ".tofurc").write_text(
        f"provider_installation {{\n"
        f'  dev_overrides {{\n    "{ONE}" = "/dev/one"\n  }}\n'
        f'  network_mirror {{\n    url = "https://user:{SECRET}@mirror.example.test/"\n  }}\n'
        f"  carrier_pigeon {{}}\n}}\n"
        f'plugin_cache_dir = "{home}"\n'
        f"registry_protocols {{\n  retry_count = 3\n}}\n"
        f'host "{HOST}" {{\n  services = {{}}\n}}\n'
        f'credentials "{HOST}" {{\n  token = "{SECRET}"\n}}\n'
        f'colour = "blue"\n' + OCI_CREDENTIALS
    )
    variables = {"TF_TOKEN_mirror_example_test": SECRET, "TF_REGISTRY_CLIENT_TIMEOUT": ""}
    result = run(lockwarden, "config", ONE, "--format", "json", folder=folder, **variables)
    assert result.code == 1
    report = get_report(result)
    assert {line["section"] for line in report["settings"]} == set(
        SCHEMA["$defs"]["setting"]["properties"]["section"]["enum"]
    )
    kinds = {line["origin"]["kind"] for line in report["settings"] if line["origin"] is not None}
    assert kinds == set(SCHEMA["$defs"]["origin"]["properties"]["kind"]["enum"])
    assert report["providers"][0]["dev_override"] == {
        "folder": "/dev/one",
        "origin": {"kind": "file", "name": str(home / ".tofurc"), "line": 3},
    }


@pytest.mark.parametrize("configuration", ["", "provider_installation {\n"], ids=["none", "one that does not parse"])
def test_json_for_missing_or_invalid_config_matches_schema(
    lockwarden: Lockwarden, tmp_path: Path, home: Path, configuration: str
) -> None:
    if configuration:
        (home / ".tofurc").write_text(configuration)
    result = run(lockwarden, "config", "--format", "json", folder=tmp_path)
    assert result.code == (2 if configuration else 0)
    assert get_report(result)["providers"] == []


def test_schema_rejects_invalid_reports(lockwarden: Lockwarden, folder: Path) -> None:
    text = run(lockwarden, "config", ONE, "--format", "json", folder=folder).out
    for key, invalid in (
        ("settings", {"section": "colours"}),
        ("settings", {"origin": {"kind": "file"}}),
        ("providers", {"methods": None}),
        ("providers", {"extra": 0}),
    ):
        report = json.loads(text)
        report[key][0].update(invalid)
        assert len(list(violations(report, SCHEMA))) == 1


def test_syntax_error_does_not_hide_other_settings(lockwarden: Lockwarden, folder: Path, home: Path) -> None:
    (home / ".tofurc").write_text("provider_installation {\n")
    result = run(lockwarden, "config", folder=folder)
    assert result.code == 2
    assert f"{home / '.tofurc'}:1: error: " in result.err
    assert "Installation methods by provider" in result.out


def query_catalog(all_sources: HttpsServer, lockwarden: Lockwarden, folder: Path, home: Path, code: int) -> Any:
    """Run `config --ask` and return the JSON entry for the only registry."""
    (home / ".tofurc").write_text(THREE_METHODS + OCI_CREDENTIALS)
    result = run(lockwarden, "config", "--ask", "--format", "json", folder=folder)
    assert result.code == code
    assert {request.host for request in all_sources.journal.requests} == {OCI_HOST}
    (registry,) = get_report(result)["registries"]
    assert registry["template"] == TEMPLATE
    return registry


def test_ask_lists_oci_mirror_repositories(
    lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
) -> None:
    assert query_catalog(all_sources, lockwarden, folder, home, code=0) == {
        "template": TEMPLATE,
        "answered": True,
        "offers_a_list": True,
        "detail": "the registry lists 3 matching repositories",
        "hint": "",
        "repositories": [f"{OCI_HOST}/providers/acme/{name}" for name in ("one", "three", "two")],
    }


@pytest.mark.parametrize(("status", "answered", "code"), [(404, True, 0), (503, False, 3)])
def test_ask_distinguishes_unsupported_catalog_from_server_error(
    lockwarden: Lockwarden,
    all_sources: HttpsServer,
    folder: Path,
    home: Path,
    status: int,
    answered: bool,
    code: int,
) -> None:
    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return Response.from_status(status)

    all_sources.serve(respond)
    registry = query_catalog(all_sources, lockwarden, folder, home, code)
    assert (registry["answered"], registry["offers_a_list"], registry["repositories"]) == (answered, False, [])
    assert ("does not support listing" in registry["detail"]) is answered
    text = run(lockwarden, "config", "--ask", folder=folder).out.partition("Matching repositories\n")[2]
    assert text.startswith(f"  {'·' if answered else '?'} oci://{TEMPLATE}: {registry['detail']}\n")
    assert (f"    → {registry['hint']}\n" in text) is bool(registry["hint"])


def test_trailing_colon_in_oci_template_is_dropped_with_warning(
    lockwarden: Lockwarden, home: Path, tmp_path: Path
) -> None:
    (home / ".tofurc").write_text(
        'provider_installation {\n  oci_mirror {\n    repository_template = "r.test/${namespace}/${type}:"\n'
        '    include = ["h.test/*/*"]\n  }\n}\n'
    )
    result = run(lockwarden, "config", "h.test/acme/one", folder=tmp_path)
    assert result.code == 0
    assert "warning: Trailing colon" in result.out
    assert "→ change the template to r.test/${namespace}/${type} " in result.out
    assert f"    ✓ OCI mirror r.test/${{namespace}}/${{type}} ({home / '.tofurc'}:2)" in result.out
    explicit = run(lockwarden, "check", "--source", "oci://r.test/{namespace}/{type}:", folder=tmp_path)
    assert explicit.code == 2
    assert "colon" in explicit.err
