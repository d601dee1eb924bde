"""Tests that URLs, hostnames and JSON documents are parsed as Go parses them.

Expected results follow Go's `url.Parse` and `json.Unmarshal` as OpenTofu uses them. It rejects an unparsable mirror
URL, never queries a mirror whose hostname is invalid in a provider address, and rejects a discovery document with
trailing bytes.
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

import pytest
from builders.three_providers import HOST, ThreeProviders
from end_to_end.support.mirrors.discovered_config import run
from servers.https import HttpsServer
from servers.installed import Lockwarden

from lockwarden.demo.world import Response

ON_LINUX = ("--platform", "linux_amd64")


@pytest.mark.parametrize(
    ("url", "message"),
    [
        ("https://mirror.example.test/%zz/", "must use https://"),
        ("https://mirror.example.test\\\\a/", "must use https://"),
        ("https://[fe80::1%eth0]/", "must use https://"),
        ("https://mirror.example.test/#%zz", "must use https://"),
        ("https://[fe80::1%25eth0]/", "[fe80::1%25eth0] is an IPv6 address"),
        ("https://[::1]/", "[::1] is an IPv6 address"),
        ("https://mirror_x.example.test/", "invalid hostname “mirror_x.example.test”"),
        ("https://ab--c.example.test/", "invalid hostname “ab--c.example.test”"),
        ("https://mirror.example.test:/", "invalid hostname “mirror.example.test:”"),
        ("https://mirror.example.test:99999/", "invalid hostname “mirror.example.test:99999”"),
    ],
)
def test_invalid_mirror_url_is_never_queried(
    lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path, url: str, message: str
) -> None:
    (home / ".tofurc").write_text(f'provider_installation {{\n  network_mirror {{\n    url = "{url}"\n  }}\n}}\n')
    result = run(lockwarden, "check", *ON_LINUX, folder=folder)
    assert result.code == 3
    assert message in result.out + result.err
    assert ("[no-source]" if "https://" in message else "[mirror-host-unusable]") in result.out
    assert result.out.count("[mirror-host-unusable]") <= 1
    assert all_sources.journal.requests == ()


def test_invalid_mirror_hostname_fails_init(
    lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, home: Path
) -> None:
    """Terraform and OpenTofu look up the host's token first, which fails for an invalid hostname."""
    mirror = 'network_mirror {\n    url = "https://mirror.example.test:/p/"\n  }'
    (home / ".tofurc").write_text(f"provider_installation {{\n  direct {{}}\n  {mirror}\n}}\n")
    result = run(lockwarden, "check", *ON_LINUX, "--format", "json", folder=folder)
    (verdict,) = result.provider("one")["chain"]
    assert (verdict["standing"], verdict["source"]) == ("fails", "mirror.example.test")
    assert {problem["code"] for problem in result.provider("one")["problems"]} == {"mirror-host-unusable"}
    assert {request.host for request in all_sources.journal.requests} == {HOST}
    assert "warning: Invalid network mirror hostname" in run(lockwarden, "config", folder=folder).out


def test_discovery_document_with_trailing_bytes_is_rejected(
    lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, folder: Path
) -> None:
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        response = world.respond(host, path)
        return replace(response, body=response.body + b"}") if path.startswith("/.well-known/") else response

    https_server.serve(respond)
    result = run(lockwarden, "check", "--format", "json", *ON_LINUX, folder=folder)
    assert result.code == 3
    assert set(result.verdicts("one").values()) == {"unchecked"}
    (problem, *_) = result.provider("one")["problems"]
    assert "after the JSON value" in problem["message"]


@pytest.mark.parametrize("document", ["/versions", "/download/linux/amd64"])
def test_json_depth_limit_is_not_reported_as_install_failure(
    lockwarden: Lockwarden, https_server: HttpsServer, three_providers: ThreeProviders, folder: Path, document: str
) -> None:
    """Go accepts 10,000 nested arrays, and OpenTofu 1.12.6 installs from such a document."""
    world = three_providers.world()
    deep = b',"x":' + b"[" * 9_000 + b"]" * 9_000 + b"}"

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        response = world.respond(host, path)
        return replace(response, body=response.body.rstrip()[:-1] + deep) if path.endswith(document) else response

    https_server.serve(respond)
    result = run(lockwarden, "check", "--format", "json", *ON_LINUX, folder=folder)
    cells = result.provider("one")["coverage"]
    assert any("nested too deep" in problem["message"] for problem in result.provider("one")["problems"])
    outcomes = {cell["outcome"] for cell in cells if cell["platform"] == "linux_amd64"}
    assert outcomes == {"no answer"}


def test_very_long_provider_name_is_queried(lockwarden: Lockwarden, all_sources: HttpsServer, tmp_path: Path) -> None:
    name = "a" * 300
    hashes = f'  version = "1.0.0"\n  hashes = [\n    "zh:{"ab" * 32}",\n  ]\n'
    addresses = (f"{HOST}/{name}/{name}", f"{name}.example.test/acme/one")
    blocks = (f'provider "{address}" {{\n{hashes}}}\n' for address in addresses)
    (tmp_path / ".terraform.lock.hcl").write_text("\n".join(blocks))
    result = run(lockwarden, "check", *ON_LINUX, folder=tmp_path)
    assert result.code == 3
    assert "Traceback" not in result.err
    assert any(f"/{name}/{name}/versions" in request.path for request in all_sources.journal.requests)
