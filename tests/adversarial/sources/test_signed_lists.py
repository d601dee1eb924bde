"""Tests for a registry that lacks the signing key and replays signed checksums or adds unsigned hashes."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from dataclasses import replace

import pytest
from adversarial.base.test_changes import pin
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, Scene, days_ago, entry, packages, unsigned
from adversarial.sources.test_mirrors import FROM_BOTH, mirrored
from builders.three_providers import MIRROR

from lockwarden.demo.packages import format_archive_name
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response, World

OPENTOFU = "registry.opentofu.org"
README = f"{hashlib.sha256(b'read me').hexdigest()}  README.md\n".encode()
HONEST = "widget_1.0.1"
PLANTED = packages("widget", build="hostile")["linux_amd64"]


def replay(scene: Scene, parties: Parties, written: str, beside: bytes = b"", form: str = "") -> Release:
    """Serve 1.0.1 with signed checksums whose file names use `listed_as`, and pin the author's key.

    `filename` overrides the name in the registry metadata, with `{}` for the platform.
    """
    release = replace(unsigned("widget", version="1.0.1"), offered=(parties.author,))
    sums = release.sums.replace(HONEST.encode(), written.encode()) + beside
    responses = {
        release.sums_path: Response.from_bytes(sums),
        release.signature_path: Response.from_bytes(parties.maker.sign(parties.author, sums, at=days_ago(2))),
    }
    for platform in release.packages:
        listed_name = format_archive_name("widget", "1.0.1", platform).replace(HONEST, written)
        metadata = release.metadata(platform) | {"filename": form.format(platform) if form else listed_name}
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
def test_a_signed_list_of_another_release_vouches_for_nothing_whatever_stands_beside(
    scene: Scene, parties: Parties, listed_as: str, extra_lines: bytes, filename: str
) -> None:
    replay(scene, parties, listed_as, extra_lines, filename)
    result = scene.check(*BOTH, expected=1)
    assert result.confirmed("widget") == set()
    assert {"sums-of-another-release", "answer-for-other-release"} & result.codes("widget")
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert listed_as.replace("_v", "_").replace("_", " ") in messages


def test_an_answer_that_names_a_file_of_another_release_counts_no_more_than_its_list(
    scene: Scene, parties: Parties
) -> None:
    replay(scene, parties, HONEST, form="terraform-provider-widget_1.0.2_{}.zip")
    result = scene.check_to_its_end(*BOTH, expected=1)
    assert result.confirmed("widget") == set()
    assert "answer-for-other-release" in result.codes("widget")


@pytest.mark.parametrize(
    ("listed_as", "code"),
    [("Widget_1.0.1", "sums-release-spelled-otherwise"), ("widget_v1.0.1", None), (HONEST, None)],
)
def test_an_honest_list_passes_in_each_way_of_writing_its_release(
    scene: Scene, parties: Parties, listed_as: str, code: str | None
) -> None:
    replay(scene, parties, listed_as, README)
    result = scene.check(*BOTH, expected=0)
    assert len(result.confirmed("widget")) == 4
    assert result.codes("widget") == ({code} if code else set())


def test_a_list_that_says_no_release_passes_with_a_warning(scene: Scene, parties: Parties) -> None:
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


Answers = Callable[[Release, Parties], dict[str, Response]]


def does_not_answer(release: Release, parties: Parties) -> dict[str, Response]:
    return {release.metadata_path("plan9_amd64"): Response.from_status(503)}


def has_none(release: Release, parties: Parties) -> dict[str, Response]:
    return {release.metadata_path("plan9_amd64"): Response.from_status(404)}


def names_a_file_that_no_list_has(release: Release, parties: Parties) -> dict[str, Response]:
    forged = replace(release, packages={**release.packages, "plan9_amd64": PLANTED})
    return {
        release.metadata_path("plan9_amd64"): Response.from_json(forged.metadata("plan9_amd64")),
        release.package_path("plan9_amd64"): Response.from_bytes(PLANTED.archive),
    }


def has_a_list_of_its_own_without_a_key(release: Release, parties: Parties) -> dict[str, Response]:
    forged = replace(release, packages={"plan9_amd64": PLANTED}, offered=())
    urls = {"shasums_url": "/own/SHA256SUMS", "shasums_signature_url": "/own/SHA256SUMS.sig"}
    return {
        **names_a_file_that_no_list_has(release, parties),
        release.metadata_path("plan9_amd64"): Response.from_json(forged.metadata("plan9_amd64") | urls),
        "/own/SHA256SUMS": Response.from_bytes(forged.sums),
        "/own/SHA256SUMS.sig": Response.from_bytes(release.signature),
    }


@pytest.mark.parametrize("host", ["", OPENTOFU])
@pytest.mark.parametrize(
    ("make_responses", "verdicts", "code"),
    [
        (does_not_answer, {"unchecked"}, 3),
        (has_none, {"disowned"}, 1),
        (names_a_file_that_no_list_has, {"disowned"}, 1),
        (has_a_list_of_its_own_without_a_key, {"disowned", "unchecked"}, 1),
    ],
)
def test_unsigned_claims_never_extend_a_signed_list_whatever_their_platform_answers(
    scene: Scene, parties: Parties, host: str, make_responses: Answers, verdicts: set[str], code: int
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


def test_where_the_versions_name_no_platforms_the_signed_list_says_which_packages_there_are(
    scene: Scene, parties: Parties
) -> None:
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


def test_what_a_trusted_mirror_lists_for_a_platform_that_was_not_looked_at_is_told_where_the_origin_lacks_it(
    scene: Scene, parties: Parties
) -> None:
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
