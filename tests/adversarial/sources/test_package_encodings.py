"""Package downloads handle content and transfer encodings as Terraform does."""

import gzip
from collections.abc import Callable, Mapping

import pytest
from adversarial.mirrored_releases import mirrored
from adversarial.scene import LINUX, Scene, entry, packages
from builders.three_providers import HOST, MIRROR
from servers.https import Respond
from servers.terraform import Workspace, render_mirror_config

from lockwarden.demo.lockfile import NAME
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response

CHUNKED = ("Transfer-Encoding", "chunked")


def encoding_headers(*encodings: str) -> tuple[tuple[str, str], ...]:
    return tuple(("Content-Encoding", encoding) for encoding in encodings)


def with_headers(*headers: tuple[str, str]) -> Callable[[bytes], Response]:
    return lambda package: Response(headers=headers, body=package)


def gzipped(*headers: tuple[str, str]) -> Callable[[bytes], Response]:
    return lambda package: Response(headers=headers, body=gzip.compress(package))


ACCEPTED: Mapping[str, Callable[[bytes], Response]] = {
    "gzip": gzipped(*encoding_headers("gzip")),
    "gzip-first": gzipped(*encoding_headers("gzip", "identity")),
    "plain-as-x-gzip": with_headers(*encoding_headers("x-gzip")),
    "plain-as-aws-chunked": with_headers(*encoding_headers("aws-chunked")),
    "chunked-and-shorter": with_headers(CHUNKED, ("Content-Length", "7")),
    "chunked-and-longer": with_headers(CHUNKED, ("Content-Length", "999999")),
}
REJECTED: Mapping[str, Callable[[bytes], Response]] = {
    "x-gzip": gzipped(*encoding_headers("x-gzip")),
    "gzip-of-two": gzipped(*encoding_headers("gzip, identity")),
    "plain-as-gzip": with_headers(*encoding_headers("gzip")),
    "other-success": lambda package: Response(status=203, body=package),
}
"""Expected results come from Terraform 1.11.4. Go's HTTP transport decodes only `gzip`."""


def configure_mirror(scene: Scene, *names: str) -> None:
    """Configure a mirror that serves one provider for each named response variant."""
    variants = {**ACCEPTED, **REJECTED}

    def wrap(respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            response = respond(host, path, headers)
            return variants[path.split("/")[-2]](response.body) if path.endswith(".zip") else response

        return handle

    releases = [Release(address=f"{HOST}/acme/{name}", version="1.0.0", packages=packages(name)) for name in names]
    scene.serve(*releases, at_mirror=[mirrored(release) for release in releases], through=wrap)
    scene.lock(*(entry(release, *release.packages["linux_amd64"].hashes) for release in releases))
    configuration = scene.folder.parent / "mirror.tfrc"
    configuration.write_text(render_mirror_config("network_mirror", MIRROR))
    scene.environment["TF_CLI_CONFIG_FILE"] = str(configuration)


def test_accepts_same_encodings_as_terraform(scene: Scene) -> None:
    configure_mirror(scene, *ACCEPTED, *REJECTED)
    result = scene.check(*LINUX, "--client", "terraform", expected=1)
    accepted = {
        name
        for name in (*ACCEPTED, *REJECTED)
        if [cell["outcome"] for cell in result.provider(name)["coverage"] if cell["platform"] == "linux_amd64"]
        == ["accepted"]
    }
    assert accepted == set(ACCEPTED)
    assert {name for name in REJECTED if result.confirmed(name)} == set()
    assert {name for name in ACCEPTED if "unchecked" in result.verdicts(name).values()} == set()


@pytest.mark.parametrize("name", [*ACCEPTED, *REJECTED])
def test_real_client_accepts_expected_encodings(scene: Scene, name: str) -> None:
    """Each case has its own `init`, because one failed download can cancel the others."""
    configure_mirror(scene, name)
    workspace = Workspace.make(scene.folder.parent / "workspace", scene.environment, {f"{HOST}/acme/{name}": "1.0.0"})
    workspace.lock_file.write_bytes((scene.folder / NAME).read_bytes())
    if name in ACCEPTED:
        assert f"Installed {HOST}/acme/{name} v1.0.0" in workspace.run("init")
    else:
        assert "Failed to install provider" in workspace.run("init", expected=1)


def test_netrc_protected_package_works_only_for_terraform(scene: Scene) -> None:
    release = Release(address=f"{HOST}/acme/widget", version="1.0.0", packages=packages("widget"))

    def require_login(respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            denied = path.endswith(".zip") and headers.get("authorization") != "Basic bWU6cHc="  # me:pw
            return Response.from_status(401, text="who?") if denied else respond(host, path, headers)

        return handle

    scene.serve(release, at_mirror=[mirrored(release)], through=require_login)
    scene.lock(entry(release, *release.packages["linux_amd64"].hashes))
    (scene.folder.parent / "netrc").write_text("machine mirror.example.test login me password pw\n")
    (scene.folder.parent / "mirror.tfrc").write_text(render_mirror_config("network_mirror", MIRROR))
    scene.environment |= {
        "NETRC": str(scene.folder.parent / "netrc"),
        "TF_CLI_CONFIG_FILE": str(scene.folder.parent / "mirror.tfrc"),
    }
    result = scene.check(*LINUX, "--client", "opentofu", expected=3)
    (problem,) = result.provider("widget")["problems"]
    assert ".netrc" in problem["hint"]
    scene.check(*LINUX, "--client", "terraform", expected=0)
    workspace = Workspace.make(scene.folder.parent / "workspace", scene.environment, {release.address: "1.0.0"})
    workspace.lock_file.write_bytes((scene.folder / NAME).read_bytes())
    assert "has been successfully initialized" in workspace.run("init")
