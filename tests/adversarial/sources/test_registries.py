"""Tests for compromised registries and responses modified in transit."""

import time
from collections.abc import Mapping
from dataclasses import replace

import pytest
from adversarial.parties import Parties
from adversarial.scene import BOTH, LINUX, PLATFORMS, Scene, days_ago, entry, packages, unsigned, with_documents
from builders.three_providers import MIRROR
from servers.https import Respond
from servers.socket_bypass import use_real_connections

from lockwarden.demo.mirrors import MirroredRelease, write_unpacked
from lockwarden.demo.packages import format_archive_name
from lockwarden.demo.releases import DISCOVERY, HashesShape
from lockwarden.demo.world import Response


def test_false_registry_h1_is_unchecked_until_package_is_hashed(scene: Scene, parties: Parties) -> None:
    draft = unsigned("compass")
    darwin, false_h1 = draft.packages["darwin_arm64"], packages("compass", build="never released")["darwin_arm64"].h1
    release = parties.sign(
        replace(draft, extra_hashes=HashesShape.PACKAGES, reported={"darwin_arm64": (darwin.zh, false_h1)})
    )
    scene.serve(release)
    scene.lock(entry(release, *draft.packages["linux_amd64"].hashes, darwin.zh, false_h1))
    before = scene.check(*LINUX, expected=3)
    assert before.verdicts("compass")[false_h1] == "unchecked"
    after = scene.check_main(*BOTH, expected=1)
    assert after.verdicts("compass")[false_h1] == "unexplained"
    assert after.confirmed("compass") == {*draft.packages["linux_amd64"].hashes, darwin.zh}
    assert after.codes("compass") == {"registry-h1-differs"}


def test_registry_reporting_older_versions_hashes_fails(scene: Scene, parties: Parties) -> None:
    older = unsigned("gauge", version="0.9.0").packages["linux_amd64"]
    release = parties.sign(
        replace(unsigned("gauge"), extra_hashes=HashesShape.PACKAGES, reported={"linux_amd64": older.hashes})
    )
    scene.serve(release)
    scene.lock(entry(release, *older.hashes))
    result = scene.check(*BOTH, expected=1)
    assert {text: result.verdicts("gauge")[text] for text in older.hashes} == {
        older.zh: "disowned",
        older.h1: "unexplained",
    }
    assert result.codes("gauge") == {"registry-h1-differs", "reported-hashes-contradict-sums"}


def test_signed_checksums_of_other_provider_confirm_nothing(scene: Scene, parties: Parties) -> None:
    other, release = parties.release("other"), parties.release("widget")
    scene.serve(release, answers=with_documents(release, other.sums, other.signature))
    scene.lock(entry(release))
    result = scene.check(*LINUX, expected=1)
    assert result.confirmed("widget") == set()
    assert "sums-of-another-release" in result.codes("widget")


def test_signature_of_other_file_leaves_hashes_unchecked(scene: Scene, parties: Parties) -> None:
    earlier, release = parties.release("widget", version="0.9.0"), parties.release("widget")
    scene.serve(release, answers=with_documents(release, release.sums, earlier.signature))
    scene.lock(entry(release))
    result = scene.check(*LINUX, expected=1)
    assert set(result.verdicts("widget").values()) == {"unchecked"}
    assert result.codes("widget") == {"signature-bad"}


def test_invalid_version_list_is_not_treated_as_empty(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    versions = Response.from_json({"versions": [{"version": "one"}, {"version": "v1.0.0"}]})
    scene.serve(release, answers=lambda world: world.with_responses(release.host, {release.versions_path: versions}))
    scene.lock(entry(release))
    result = scene.check(*LINUX, expected=3)
    assert result.codes("widget") == {"versions-invalid"}
    assert set(result.verdicts("widget").values()) == {"unchecked"}
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert "“one”" in messages


@pytest.mark.parametrize("missing", ["one platform", "every platform", "provider", "services", "discovery", "versions"])
def test_missing_registry_data_does_not_flag_valid_hashes(scene: Scene, parties: Parties, missing: str) -> None:
    """Registries also return 404 to unauthorised users, so it is no evidence against an `h1`.

    Neither is a mirror that carries only one platform, which is common.
    """
    release = parties.release("widget")
    not_found, empty = Response(status=404, body=b"{}"), Response.from_json({})
    linux, darwin = (release.metadata_path(platform) for platform in PLATFORMS)
    responses = {
        "one platform": {darwin: not_found},
        "every platform": {linux: not_found, darwin: not_found},
        "provider": {release.versions_path: not_found},
        "services": {DISCOVERY: empty},
        "discovery": {DISCOVERY: not_found},
        "versions": {release.versions_path: Response.from_json({"versions": [{"version": "one"}]})},
    }[missing]
    package = release.packages["linux_amd64"]
    mirrored = MirroredRelease(address=release.address, version=release.version, packages={"linux_amd64": package})
    scene.serve(release, at_mirror=[mirrored], answers=lambda world: world.with_responses(release.host, responses))
    scene.lock(entry(release))
    write_unpacked(scene.folder / "held", [mirrored])
    for mirror, expected in ((MIRROR, package.hashes), (scene.folder / "held", (package.h1,))):
        result = scene.check(*BOTH, "--source", "direct", "--source", str(mirror), expected=3)
        assert set(result.verdicts("widget").values()) <= {"confirmed", "unchecked"}
        if missing in {"provider", "discovery"}:
            assert result.confirmed("widget") == set(expected)
    result = scene.check(*BOTH, expected=3)
    fetched = package.h1
    zhs = {package.zh for package in release.packages.values()}
    assert result.confirmed("widget") == ({fetched, *zhs} if missing == "one platform" else set())
    assert set(result.verdicts("widget").values()) <= {"confirmed", "unchecked"}
    reasons = " ".join(text for row in result.provider("widget")["hashes"] for text in row["reasons"])
    assert "remove this hash" not in reasons
    assert ("credentials" in reasons) is (missing != "versions")


def test_conflicting_checksums_confirm_nothing(scene: Scene, parties: Parties) -> None:
    release, name = parties.release("widget"), format_archive_name("widget", "1.0.0", "linux_amd64")
    hostile = packages("widget", build="hostile")["linux_amd64"]
    sums = f"{hostile.digest}  {name}\n".encode() + release.sums
    signature = parties.maker.sign(parties.author, sums, at=days_ago(2))
    scene.serve(release, answers=with_documents(release, sums, signature))
    scene.lock(entry(release, *release.packages["linux_amd64"].hashes, *hostile.hashes))
    result = scene.check(*LINUX, expected=1)
    assert result.confirmed("widget") == set()
    assert result.codes("widget") == {"sums-conflict"}


def test_appended_signature_checksum_fails_with_line_number(scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    line = b"a" * 64 + b"  terraform-provider-widget_1.0.0_SHA256SUMS.sig\n"
    scene.serve(release, answers=with_documents(release, release.sums + line, release.signature))
    scene.lock(entry(release))
    result = scene.check(*LINUX, expected=1)
    assert result.confirmed("widget") == set()
    (problem,) = result.provider("widget")["problems"]
    assert problem["code"] == "signature-bad"
    assert "line 3" in problem["message"]


def test_other_key_with_same_user_id_is_rejected(scene: Scene, parties: Parties) -> None:
    assert parties.intruder.user_id == parties.author.user_id
    release = replace(parties.sign(unsigned("widget"), by=parties.intruder), offered=(parties.author,))
    scene.serve(release)
    scene.lock(entry(release))
    result = scene.check(*LINUX, expected=1)
    assert result.confirmed("widget") == set()
    (problem,) = result.provider("widget")["problems"]
    assert problem["code"] == "signature-unknown-issuer"
    assert parties.intruder.fingerprint in problem["message"]
    assert parties.author.fingerprint in problem["message"]


def test_release_without_keys_is_not_reported_as_signed(scene: Scene, parties: Parties) -> None:
    default = parties.sign(unsigned("widget", host="registry.opentofu.org"), offered=False)
    other = parties.sign(unsigned("gadget"), offered=False)
    scene.serve(default, other)
    scene.lock(entry(default), entry(other))
    result = scene.check(*BOTH, expected=1)
    assert result.provider("widget")["summary"] == "signing skipped"
    assert result.codes("widget") == {"signing-skipped"}
    assert result.codes("gadget") == {"signing-key-missing"}
    assert result.confirmed("gadget") == set()
    assert [row["signed_by_fingerprints"] for row in result.provider("widget")["hashes"]] == [[]] * 4


DEBUG = "terraform-provider-widget_1.0.0_debug.zip"


@pytest.mark.parametrize("substitute", ["other platform", "other file"])
def test_other_signed_file_is_not_accepted_as_platform_package(scene: Scene, parties: Parties, substitute: str) -> None:
    debug = packages("widget", build="debug")["linux_amd64"]
    release = parties.sign(replace(unsigned("widget"), other_files={DEBUG: debug.archive}))
    darwin, linux = release.packages["darwin_arm64"], release.packages["linux_amd64"]
    served, name, code = {
        "other platform": (linux, format_archive_name("widget", "1.0.0", "linux_amd64"), "answer-for-other-platform"),
        "other file": (debug, DEBUG, "shasum-contradicts-sums"),
    }[substitute]
    metadata = release.metadata("darwin_arm64") | {
        "filename": name,
        "shasum": served.digest,
        "download_url": release.file_path(name),
    }
    responses = {release.metadata_path("darwin_arm64"): Response.from_json(metadata)}
    scene.serve(release, answers=lambda world: world.with_responses(release.host, responses))
    scene.lock(entry(release, *entry(release).hashes, debug.h1))
    result = scene.check(*BOTH, expected=1)
    assert result.codes("widget") == {code}
    assert result.confirmed("widget") == {darwin.zh, *linux.hashes}
    assert result.verdicts("widget")[darwin.h1] == "unchecked"
    assert result.verdicts("widget")[debug.h1] == "unchecked"
    linux_row = next(row for row in result.provider("widget")["hashes"] if row["hash"] == linux.h1)
    assert linux_row["platforms"] == ["linux_amd64"]


@pytest.mark.parametrize("enforced", [False, True])
def test_release_without_keys_fails_if_gpg_is_enforced(scene: Scene, parties: Parties, enforced: bool) -> None:
    release = parties.sign(unsigned("widget", host="registry.opentofu.org"), offered=False)
    scene.serve(release)
    scene.lock(entry(release))
    scene.environment |= {"OPENTOFU_ENFORCE_GPG_VALIDATION": "true"} if enforced else {}
    result = scene.check(*BOTH, expected=1 if enforced else 0)
    assert bool(result.confirmed("widget")) is not enforced


def test_shared_package_lists_both_platforms(scene: Scene, parties: Parties) -> None:
    draft = unsigned("widget")
    release = parties.sign(replace(draft, packages=dict.fromkeys(draft.packages, draft.packages["linux_amd64"])))
    scene.serve(release)
    scene.lock(entry(release))
    result = scene.check(*BOTH, expected=0)
    assert [row["platforms"] for row in result.provider("widget")["hashes"]] == [["darwin_arm64", "linux_amd64"]] * 2
    assert len(result.confirmed("widget")) == 2


@pytest.mark.parametrize("first", [BOTH, LINUX], ids=["with both asked", "by an earlier run"])
def test_identical_package_does_not_mask_failed_download(
    scene: Scene, parties: Parties, first: tuple[str, ...]
) -> None:
    draft = unsigned("widget")
    release = parties.sign(replace(draft, packages=dict.fromkeys(draft.packages, draft.packages["linux_amd64"])))
    not_found = {release.package_path("darwin_arm64"): Response.from_status(404, text="gone")}
    scene.serve(release, answers=lambda world: world.with_responses(release.files_host, not_found))
    scene.lock(entry(release))
    scene.check_any(*first)
    result = scene.check("--platform", "darwin_arm64", expected=3)
    (cell,) = (cell for cell in result.provider("widget")["coverage"] if cell["platform"] == "darwin_arm64")
    assert cell["outcome"] == "refused"
    assert "http-status" in result.codes("widget")


def test_reports_do_not_depend_on_response_order(scene: Scene, parties: Parties) -> None:
    """Delay the responses for each platform in turn."""
    release, other = parties.release("widget"), parties.release("gauge")
    scene.lock(entry(release), entry(other))
    reports: dict[str, set[str]] = {form: set() for form in ("json", "text", "markdown", "sarif")}
    for late in PLATFORMS:

        def slow(respond: Respond, late: str = late) -> Respond:
            def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
                if path in (release.metadata_path(late), other.package_path(late)):
                    time.sleep(0.1)
                return respond(host, path, headers)

            return handle

        scene.serve(release, other, through=slow)
        with use_real_connections():
            for form, seen in reports.items():
                seen.add(scene.check(*BOTH, "--no-cache", expected=0, form=form).out)
    assert {form: len(seen) for form, seen in reports.items()} == dict.fromkeys(reports, 1)
