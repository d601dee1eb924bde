"""Tests that an unavailable host is reported once per report, across all providers and lock files."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import HOST, MIRROR, ThreeProviders
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.demo.world import Response

HASH = "h1:" + "A" * 43 + "="
AT_ONCE = {"TF_REGISTRY_DISCOVERY_RETRY": "0", "TF_PROVIDER_DOWNLOAD_RETRY": "0"}


def entry(name: str) -> str:
    return f'provider "{HOST}/acme/{name}" {{\n  version = "1.4.0"\n  hashes = [\n    "{HASH}",\n  ]\n}}\n'


def busy_for(ending: str, three_providers: ThreeProviders, server: HttpsServer) -> None:
    """Serve the three providers, but return 503 for paths that end with `suffix`."""
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return Response(status=503) if path.endswith(ending) else world.respond(host, path)

    server.serve(respond)


@pytest.mark.parametrize("suffix", ["terraform.json", "/versions", "/amd64", "SHA256SUMS", ".zip"])
def test_it_is_told_once_with_the_providers_and_the_files_that_wait_for_it(
    suffix: str, lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    busy_for(suffix, three_providers, https_server)
    for directory, names in {"one": ("one", "two"), "two": ("three",)}.items():
        (tmp_path / directory).mkdir()
        (tmp_path / directory / ".terraform.lock.hcl").write_text("\n".join(map(entry, names)))
    reports = {fmt: tmp_path / f"report.{fmt}" for fmt in ("sarif", "junit", "markdown", "text")}
    options = [arg for fmt, path in reports.items() for arg in ("--report", f"{fmt}:{path}")]
    lockwarden.run("check", "--recursive", ".", *options, folder=tmp_path, expected=3, **AT_ONCE)
    for path in reports.values():
        text = path.read_text().replace("`", "")
        failures = [line for line in text.splitlines() if "request failed" in line]
        assert len(failures) == 1, path
        assert "3 providers" in text
    results = json.loads(reports["sarif"].read_text())["runs"][0]["results"]
    assert [result["level"] for result in results] == ["warning"]
    assert "1 hash unchecked, line 4" in results[0]["message"]["text"]


def test_unchecked_hash_lists_both_failed_and_skipped_downloads(
    lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    busy_for(".zip", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text(entry("one"))
    result = lockwarden.run("check", "--platform", "linux_amd64", folder=tmp_path, expected=3, **AT_ONCE)
    notes = [line for line in result.out.splitlines() if "= note:" in line]
    assert any("linux_amd64" in note and "503" in note for note in notes), result.out
    assert any("darwin_arm64" in note and "not downloaded" in note for note in notes)
    assert any("= help:" in line and "windows_amd64" in line for line in result.out.splitlines())


def test_a_source_with_the_name_of_its_host_is_named_once(
    lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    busy_for("index.json", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text("\n".join(map(entry, ("one", "two"))))
    result = lockwarden.run("check", "--source", MIRROR, folder=tmp_path, expected=3)
    (warning,) = (line for line in result.out.splitlines() if line.startswith("warning[http-status]"))
    assert warning.count("mirror.example.test") == 1
    assert "503 Service Unavailable" in warning
    assert result.out.splitlines()[-1].startswith("Incomplete: ")


@pytest.mark.parametrize("options", [("--offline",), ()], ids=["offline", "dead"])
def test_unreachable_provider_is_not_reported_as_unsigned(
    options: tuple[str, ...],
    lockwarden: Lockwarden,
    https_server: HttpsServer,
    three_providers: ThreeProviders,
    tmp_path: Path,
) -> None:
    busy_for("terraform.json", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text(entry("one"))
    results = {
        fmt: lockwarden.run("check", *args, *options, folder=tmp_path, expected=3, **AT_ONCE)
        for fmt, args in {
            "every hash": ("-v",),
            "one provider": ("--explain", "one"),
            "markdown": ("--format", "markdown"),
            "json": ("--format", "json"),
        }.items()
    }
    assert not any(
        term in result.out for result in results.values() for term in ("unauthenticated", "unsigned", "not signed")
    )
    assert "signature not verified" in results["markdown"].out
    assert results["json"].provider("one")["summary"] is None
