"""Tests that an unavailable host is reported once per report, across all providers and lock files."""

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.three_providers import HOST, MIRROR, ThreeProviders
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.demo.world import Response

HASH = "h1:" + "A" * 43 + "="
NO_RETRIES = {"TF_REGISTRY_DISCOVERY_RETRY": "0", "TF_PROVIDER_DOWNLOAD_RETRY": "0"}


def format_entry(name: str) -> str:
    return f'provider "{HOST}/acme/{name}" {{\n  version = "1.4.0"\n  hashes = [\n    "{HASH}",\n  ]\n}}\n'


def serve_with_outage(suffix: str, three_providers: ThreeProviders, server: HttpsServer) -> None:
    """Serve the three providers, but return 503 for paths that end with `suffix`."""
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return Response(status=503) if path.endswith(suffix) else world.respond(host, path)

    server.serve(respond)


@pytest.mark.parametrize("suffix", ["terraform.json", "/versions", "/amd64", "SHA256SUMS", ".zip"])
def test_outage_is_reported_once_for_all_providers(
    suffix: str, lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    serve_with_outage(suffix, three_providers, https_server)
    for directory, names in {"one": ("one", "two"), "two": ("three",)}.items():
        (tmp_path / directory).mkdir()
        (tmp_path / directory / ".terraform.lock.hcl").write_text("\n".join(map(format_entry, names)))
    reports = {fmt: tmp_path / f"report.{fmt}" for fmt in ("sarif", "junit", "markdown", "text")}
    options = [arg for fmt, path in reports.items() for arg in ("--report", f"{fmt}:{path}")]
    lockwarden.run("check", "--recursive", ".", *options, folder=tmp_path, expected=3, **NO_RETRIES)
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
    serve_with_outage(".zip", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text(format_entry("one"))
    result = lockwarden.run("check", "--platform", "linux_amd64", folder=tmp_path, expected=3, **NO_RETRIES)
    notes = [line for line in result.out.splitlines() if "= note:" in line]
    assert any("linux_amd64" in note and "503" in note for note in notes), result.out
    assert any("darwin_arm64" in note and "not downloaded" in note for note in notes)
    assert any("= help:" in line and "windows_amd64" in line for line in result.out.splitlines())


def test_warning_does_not_repeat_mirror_hostname(
    lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    serve_with_outage("index.json", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text("\n".join(map(format_entry, ("one", "two"))))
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
    serve_with_outage("terraform.json", three_providers, https_server)
    (tmp_path / ".terraform.lock.hcl").write_text(format_entry("one"))
    results = {
        fmt: lockwarden.run("check", *args, *options, folder=tmp_path, expected=3, **NO_RETRIES)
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
