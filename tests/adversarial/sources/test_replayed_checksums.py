"""Tests for a registry that lacks the signing key and replays signed checksums or adds unsigned hashes."""

import hashlib
import json
from collections.abc import Callable
from dataclasses import replace

import pytest
from adversarial.key_pins import pin
from adversarial.mirrored_releases import FROM_BOTH, mirrored
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, Scene, days_ago, entry, packages, unsigned
from builders.three_providers import MIRROR

from lockwarden.demo.packages import format_archive_name
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response, World

OPENTOFU = "registry.opentofu.org"
README = f"{hashlib.sha256(b'read me').hexdigest()}  README.md\n".encode()
HONEST = "widget_1.0.1"
PLANTED = packages("widget", build="hostile")["linux_amd64"]


def replay(scene: Scene, parties: Parties, listed_as: str, extra_lines: bytes = b"", filename: str = "") -> Release:
    """Serve 1.0.1 with signed checksums whose file names use `listed_as`, and pin the author's key.

    `filename` overrides the name in the registry metadata, with `{}` for the platform.
    """
    release = replace(unsigned("widget", version="1.0.1"), offered=(parties.author,))
    sums = release.sums.replace(HONEST.encode(), listed_as.encode()) + extra_lines
    responses = {
        release.sums_path: Response.from_bytes(sums),
        release.signature_path: Response.from_bytes(parties.maker.sign(parties.author, sums, at=days_ago(2))),
    }
    for platform in release.packages:
        listed_name = format_archive_name("widget", "1.0.1", platform).replace(HONEST, listed_as)
        metadata = release.metadata(platform) | {"filename": filename.format(platform) if filename else listed_name}
        responses[release.metadata_path(platform)] = Response.from_json(metadata)
    scene.serve(release, answers=lambda world: world.with_responses(release.host, responses))
    scene.lock(entry(release))
    pin(scene, parties.author.fingerprint)
    return release


@pytest.mark.parametrize(
    ("listed_as", "extra_lines", "filename"),
    [
        ("widget_1.0.0", b"", ""),
        ("widget_1.0.0", README, ""),
        ("widget_1.0.0", README.replace(b"README.md", HONEST.encode() + b"_sbom.json"), ""),
        ("widget_1.0.10", README, ""),
        ("widget_v1.0.10", README, ""),
        ("widget_v1.0.10", README, "terraform-provider-widget_1.0.1_{}.zip"),
        ("other_1.0.1", README, ""),
        ("other_1.0.1", README, "plugin-{}.zip"),
        ("widget-x_1.0.1", README, "README.md"),
    ],
)
def test_signed_checksums_of_other_release_confirm_nothing(
    scene: Scene, parties: Parties, listed_as: str, extra_lines: bytes, filename: str
) -> None:
    replay(scene, parties, listed_as, extra_lines, filename)
    result = scene.check(*BOTH, expected=1)
    assert result.confirmed("widget") == set()
    assert {"sums-of-another-release", "answer-for-other-release"} & result.codes("widget")
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert listed_as.replace("_v", "_").replace("_", " ") in messages


def test_metadata_naming_other_release_confirms_nothing(scene: Scene, parties: Parties) -> None:
    replay(scene, parties, HONEST, filename="terraform-provider-widget_1.0.2_{}.zip")
    result = scene.check_main(*BOTH, expected=1)
    assert result.confirmed("widget") == set()
    assert "answer-for-other-release" in result.codes("widget")


@pytest.mark.parametrize(
    ("listed_as", "code"),
    [("Widget_1.0.1", "sums-release-spelled-otherwise"), ("widget_v1.0.1", None), (HONEST, None)],
)
def test_release_name_may_differ_in_case_or_v_prefix(
    scene: Scene, parties: Parties, listed_as: str, code: str | None
) -> None:
    replay(scene, parties, listed_as, README)
    result = scene.check(*BOTH, expected=0)
    assert len(result.confirmed("widget")) == 4
    assert result.codes("widget") == ({code} if code else set())


def test_checksums_without_release_name_pass_with_warning(scene: Scene, parties: Parties) -> None:
    release = replay(scene, parties, HONEST)
    sums = release.sums.replace(b"terraform-provider-widget_1.0.1_", b"plugin-")
    responses = {
        release.sums_path: Response.from_bytes(sums),
        release.signature_path: Response.from_bytes(parties.maker.sign(parties.author, sums, at=days_ago(2))),
    }
    for platform in release.packages:
        metadata = release.metadata(platform) | {"filename": f"plugin-{platform}.zip"}
        responses[release.metadata_path(platform)] = Response.from_json(metadata)
    scene.serve(release, answers=lambda world: world.with_responses(release.host, responses))
    result = scene.check(*BOTH, expected=0)
    assert len(result.confirmed("widget")) == 4
    assert result.codes("widget") == {"sums-of-no-release"}


ResponseFactory = Callable[[Release, Parties], dict[str, Response]]


def respond_unavailable(release: Release, parties: Parties) -> dict[str, Response]:
    return {release.metadata_path("plan9_amd64"): Response.from_status(503)}


def respond_not_found(release: Release, parties: Parties) -> dict[str, Response]:
    return {release.metadata_path("plan9_amd64"): Response.from_status(404)}


def serve_unlisted_package(release: Release, parties: Parties) -> dict[str, Response]:
    forged = replace(release, packages={**release.packages, "plan9_amd64": PLANTED})
    return {
        release.metadata_path("plan9_amd64"): Response.from_json(forged.metadata("plan9_amd64")),
        release.package_path("plan9_amd64"): Response.from_bytes(PLANTED.archive),
    }


def serve_unsigned_checksums(release: Release, parties: Parties) -> dict[str, Response]:
    forged = replace(release, packages={"plan9_amd64": PLANTED}, offered=())
    urls = {"shasums_url": "/own/SHA256SUMS", "shasums_signature_url": "/own/SHA256SUMS.sig"}
    return {
        **serve_unlisted_package(release, parties),
        release.metadata_path("plan9_amd64"): Response.from_json(forged.metadata("plan9_amd64") | urls),
        "/own/SHA256SUMS": Response.from_bytes(forged.sums),
        "/own/SHA256SUMS.sig": Response.from_bytes(release.signature),
    }


@pytest.mark.parametrize("host", ["", OPENTOFU])
@pytest.mark.parametrize(
    ("make_responses", "verdicts", "code"),
    [
        (respond_unavailable, {"unchecked"}, 3),
        (respond_not_found, {"disowned"}, 1),
        (serve_unlisted_package, {"disowned"}, 1),
        (serve_unsigned_checksums, {"disowned", "unchecked"}, 1),
    ],
)
def test_unsigned_hashes_never_extend_signed_checksums(
    scene: Scene, parties: Parties, host: str, make_responses: ResponseFactory, verdicts: set[str], code: int
) -> None:
    draft = unsigned("widget", host=host) if host else unsigned("widget")
    release = parties.sign(draft)
    claimed = {
        p: {"hashes": list(package.hashes), "package_size": len(package.archive)}
        for p, package in draft.packages.items()
    }
    claimed["plan9_amd64"] = {"hashes": list(PLANTED.hashes), "package_size": len(PLANTED.archive)}
    changed = {
        release.metadata_path(platform): Response.from_json(release.metadata(platform) | {"packages": claimed})
        for platform in release.packages
    } | make_responses(release, parties)
    scene.serve(release, answers=lambda world: world.with_responses(release.host, changed))
    hashes = [text for package in release.packages.values() for text in package.hashes]
    scene.lock(entry(release, *hashes, PLANTED.zh))
    result = scene.check(*BOTH, expected=code)
    assert result.verdicts("widget")[PLANTED.zh] in verdicts
    assert result.confirmed("widget") == set(hashes)
    before = scene.lock(entry(release, *hashes))
    scene.run("lock", *BOTH)
    assert scene.lock_file.read_bytes() == before


def test_platforms_fall_back_to_signed_checksums(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    versions = Response.from_json({"versions": [{"version": "1.0.0"}]})

    def override(world: World) -> World:
        return world.with_responses(release.host, {release.versions_path: versions})

    scene.serve(release, answers=override)
    hashes = [text for package in release.packages.values() for text in package.hashes]
    scene.lock(entry(release, *hashes, PLANTED.zh, PLANTED.h1))
    result = scene.check(expected=1)
    assert result.verdicts("widget")[PLANTED.zh] == "disowned"
    assert result.verdicts("widget")[PLANTED.h1] == "unexplained"
    assert result.confirmed("widget") == set(hashes)


def test_extra_mirror_hash_warns_until_its_platform_is_checked(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    darwin = release.packages["darwin_arm64"]
    scene.serve(release, at_mirror=[mirrored(release, darwin_arm64=(darwin.h1, darwin.zh, PLANTED.zh))])
    hashes = [text for package in release.packages.values() for text in package.hashes]
    scene.lock(entry(release, *hashes, PLANTED.zh))
    (scene.folder / ".lockwarden.hcl").write_text(
        f'mirror "{MIRROR}" {{\n  trusted   = true\n  providers = ["*/*/*"]\n}}\n'
    )
    result = scene.check(*FROM_BOTH, *LINUX, expected=0)
    (problem,) = result.provider("widget")["problems"]
    assert (problem["code"], problem["severity"]) == ("mirror-lists-other", "warning")
    assert PLANTED.zh in problem["message"]
    both_platforms = scene.check(*FROM_BOTH, *BOTH, expected=1)
    assert both_platforms.verdicts("widget")[PLANTED.zh] in {"disowned", "unexplained"}
    assert json.loads(both_platforms.out)["exit_code"] == 1
