"""Predicting `init` and later commands for packages that were downloaded."""

from datetime import UTC, datetime

import pytest
from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    computed,
    h1,
    listed,
    make_source_result,
    package,
    reported,
    zh,
)
from builders.coverage import (
    ACCEPTED,
    ANYTHING,
    MALFORMED_H1,
    MALFORMED_ZH,
    OCI,
    REFUSED,
    UNKNOWN_SCHEME,
    archive,
    cell,
    folder,
    nested,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.review.coverage.outcomes import CoverageOutcome, Installability
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

ZIP_SOURCES = [ORIGIN, MIRROR, FOLDER]
LINUX_ZIP, DARWIN_ZIP = archive("linux"), archive("darwin", DARWIN)


def zipped(source: SourceRef = ORIGIN) -> SourceResult:
    """Build a source result with zip archives for two platforms."""
    return make_source_result(source, packages=[LINUX_ZIP, DARWIN_ZIP], platforms=[LINUX, DARWIN])


def unpacked(seed: str = "linux") -> SourceResult:
    return make_source_result(FOLDER, packages=[folder(seed)], platforms=[LINUX])


@pytest.mark.parametrize("source", ZIP_SOURCES, ids=lambda source: source.kind)
def test_archive_with_locked_h1_installs_and_runs(source: SourceRef) -> None:
    for hashes in ((h1("linux"),), (zh("linux"), h1("linux")), (zh("darwin"), h1("linux"))):
        coverage = cell(zipped(source), *hashes)
        assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (ACCEPTED, ACCEPTED, None)
        assert (coverage.installability, coverage.json_value, coverage.hint) == (Installability.WORKS, "accepted", "")


@pytest.mark.parametrize("source", ZIP_SOURCES, ids=lambda source: source.kind)
def test_zh_only_archive_installs_but_needs_h1_to_run(source: SourceRef) -> None:
    coverage = cell(zipped(source), zh("linux"), h1("darwin"))
    assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (ACCEPTED, REFUSED, h1("linux"))
    assert (coverage.installability, coverage.json_value) == (Installability.NEEDS_WRITING, "accepted at install only")
    assert "zh matches" in coverage.reason
    assert "h1 hash is missing" in coverage.reason
    assert "-lockfile=readonly" in coverage.reason
    assert "add its h1" in coverage.hint
    assert "--platform linux_amd64" in coverage.hint


def test_reason_names_matching_schemes() -> None:
    assert cell(zipped(), zh("linux"), h1("linux")).reason == "the locked h1 and zh match"
    assert cell(zipped(), h1("linux")).reason == "the locked h1 matches"
    assert cell(unpacked(), zh("linux"), h1("linux")).reason == "the locked h1 matches"


def test_cached_package_is_reported_as_cached() -> None:
    cached = replace(computed(LINUX, package_zh=zh("linux")), computed_on=datetime(2026, 5, 1, 23, 0, tzinfo=UTC))
    coverage = cell(make_source_result(ORIGIN, (h1("linux"), cached), packages=[LINUX_ZIP, DARWIN_ZIP]), h1("linux"))
    assert coverage.outcome is ACCEPTED
    assert "2026-05-01" in coverage.reason
    assert "not downloaded again" in coverage.reason


def test_archive_h1_installs_but_does_not_run() -> None:
    coverage = cell(make_source_result(ORIGIN, packages=[nested()]), h1("linux archive"))
    assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (ACCEPTED, REFUSED, h1("linux"))


def test_directory_h1_does_not_install_archive() -> None:
    coverage = cell(make_source_result(ORIGIN, packages=[nested()]), h1("linux"))
    assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (REFUSED, None, None)
    assert "reject the zip archive" in coverage.reason
    assert "add its zh" in coverage.hint


def test_archive_h1_does_not_install_directory() -> None:
    coverage = cell(unpacked(), h1("linux archive"), others=(make_source_result(ORIGIN, packages=[nested()]),))
    assert coverage.outcome is REFUSED
    assert "reject the unpacked package" in coverage.reason
    assert "add its h1" in coverage.hint


def test_zh_only_entry_accepts_any_unpacked_package() -> None:
    for hashes in ((zh("linux"),), (zh("something else"),), (MALFORMED_ZH,)):
        coverage = cell(unpacked("anything"), *hashes)
        assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (ANYTHING, REFUSED, h1("anything"))
        assert coverage.installability is Installability.ANYTHING
        assert "any package" in coverage.reason
        assert "-lockfile=readonly" in coverage.reason
        assert "add its h1" in coverage.hint


@table(
    ("hashes", "reason"),
    [((), "no hashes"), ((UNKNOWN_SCHEME,), "is an h1 or zh hash")],
)
@table("result", [zipped(), zipped(MIRROR), unpacked()], ids=["registry", "mirror", "unpacked"])
def test_entry_without_usable_scheme_accepts_any_package(
    result: SourceResult, hashes: tuple[Hash, ...], reason: str
) -> None:
    coverage = cell(result, *hashes)
    assert (coverage.outcome, coverage.runtime, coverage.completing_h1) == (ANYTHING, ANYTHING, h1("linux"))
    assert coverage.json_value == "accepts anything"
    assert reason in coverage.reason
    assert "any package" in coverage.reason
    assert "add its hashes" in coverage.hint


@pytest.mark.parametrize("result", [zipped(), zipped(MIRROR), zipped(FOLDER)], ids=["registry", "mirror", "packed"])
def test_entry_locked_for_other_platforms_fails(result: SourceResult) -> None:
    coverage = cell(result, zh("darwin"), h1("darwin"))
    assert (coverage.outcome, coverage.installability) == (REFUSED, Installability.FAILS)
    assert "other platforms: darwin_arm64" in coverage.reason
    assert "lockwarden lock --platform linux_amd64" in coverage.hint


def test_long_platform_list_is_truncated() -> None:
    names = [Platform("os", str(number)) for number in range(7)]
    packages = [LINUX_ZIP, *(archive(str(name), name) for name in names)]
    coverage = cell(make_source_result(ORIGIN, packages=packages), *(zh(str(name)) for name in names))
    assert "os_0, os_1, os_2, os_3, os_4 and 2 more" in coverage.reason


def test_registry_listing_identifies_the_platform() -> None:
    result = make_source_result(ORIGIN, (zh("w"), reported(WINDOWS)), packages=[LINUX_ZIP])
    assert "other platforms: windows_amd64" in cell(result, zh("w")).reason


@table(
    "claim",
    [
        (zh("w"), reported(WINDOWS, refused="its list is not used")),
        (h1("w"), reported(WINDOWS, shape=ListShape.PACKAGES)),
        (zh("w"), reported(None)),
        (zh("w"), listed(WINDOWS)),
        (zh("w"), computed(WINDOWS)),
    ],
    ids=["refused", "an unsigned h1", "no platform", "a mirror's list", "an observation without its package"],
)
def test_unverified_claim_does_not_identify_the_platform(claim: tuple[Hash, object]) -> None:
    result = make_source_result(ORIGIN, claim, packages=[LINUX_ZIP])  # type: ignore[arg-type]
    assert "does not match the locked hash" in cell(result, claim[0]).reason


def test_rejected_package_does_not_identify_the_platform() -> None:
    mirror = make_source_result(MIRROR, packages=[archive("x", DARWIN, client_refusal="no")])
    coverage = cell(zipped(), zh("x"), others=(mirror,))
    assert "does not match the locked hash" in coverage.reason


def test_unknown_hashes_do_not_suggest_relocking() -> None:
    coverage = cell(zipped(), zh("x"), h1("y"), UNKNOWN_SCHEME)
    assert "none of the 2" in coverage.reason
    assert "republished" in coverage.hint
    assert "lockwarden lock" not in coverage.hint


def test_reason_does_not_repeat_the_mirror_name() -> None:
    result = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, detail=f"{MIRROR.id} does not have 1.2.3")
    assert cell(result, zh("x")).reason == "the mirror does not have 1.2.3"


def test_archive_mismatch_suggests_investigating() -> None:
    mirror = make_source_result(MIRROR, packages=[archive("other bytes")])
    coverage = cell(mirror, zh("linux"), h1("linux"), others=(zipped(),))
    assert "archive differs" in coverage.reason
    assert "before locking" in coverage.hint
    assert "administrator of mirror" in coverage.hint
    at_origin = cell(zipped(), zh("other bytes"), others=(mirror,))
    assert at_origin.reason == coverage.reason
    assert "publisher" in at_origin.hint


def test_directory_mismatch_is_reported() -> None:
    coverage = cell(unpacked("changed"), h1("linux"), others=(zipped(),))
    assert "unpacked package differs" in coverage.reason


def test_unpacked_package_requires_an_h1() -> None:
    coverage = cell(unpacked(), zh("linux"), h1("darwin"), others=(zipped(),))
    assert coverage.outcome is REFUSED
    assert "only a zh" in coverage.reason
    assert "add its h1" in coverage.hint


def test_unpacked_package_reports_other_locked_platforms() -> None:
    coverage = cell(unpacked(), zh("unknown"), h1("darwin"), others=(zipped(),))
    assert "other platforms: darwin_arm64" in coverage.reason


@pytest.mark.parametrize(("result", "hash_"), [(zipped(), MALFORMED_ZH), (unpacked(), MALFORMED_H1)])
def test_entry_with_only_malformed_hashes_fails(result: SourceResult, hash_: Hash) -> None:
    coverage = cell(result, hash_)
    assert coverage.outcome is REFUSED
    assert "malformed" in coverage.reason


def test_oci_mirror_requires_a_zh() -> None:
    oci = make_source_result(OCI, packages=[LINUX_ZIP])
    assert cell(oci, zh("linux"), h1("linux")).outcome is ACCEPTED
    assert cell(oci, zh("linux"), h1("linux")).reason == "the locked zh matches"
    assert cell(oci, zh("linux")).runtime is REFUSED
    refused = cell(oci, h1("linux"))
    assert refused.outcome is REFUSED
    assert "require a zh" in refused.reason
    assert "add its zh" in refused.hint
    assert cell(oci).outcome is ANYTHING


@pytest.mark.parametrize("hashes", [(), (zh("linux"), h1("linux"))])
def test_terraform_does_not_support_oci_mirrors(hashes: tuple[Hash, ...]) -> None:
    coverage = cell(make_source_result(OCI, packages=[LINUX_ZIP]), *hashes, client=Client.TERRAFORM)
    assert coverage.outcome is REFUSED
    assert "not support OCI" in coverage.reason
    assert coverage.hint


@pytest.mark.parametrize("outcome", [Outcome.ANSWERED, Outcome.NO_ANSWER])
def test_client_rejection_overrides_locked_hashes(outcome: Outcome) -> None:
    facts = package(LINUX, outcome=outcome, zh=zh("linux"), h1=h1("linux"), client_refusal="it is not signed")
    coverage = cell(make_source_result(ORIGIN, packages=[facts]), zh("linux"), h1("linux"))
    assert (coverage.outcome, coverage.runtime) == (REFUSED, None)
    assert "tofu" in coverage.reason
    assert "it is not signed" in coverage.reason
    assert "administrator of the registry" in coverage.hint
    assert "administrator of mirror" in cell(make_source_result(MIRROR, packages=[facts])).hint


@pytest.mark.parametrize("stage", [Stage.DISCOVERY, Stage.VERSIONS])
def test_unknown_provider_does_not_suggest_another_version(stage: Stage) -> None:
    unknown = make_source_result(
        ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None, hint="check it"
    )
    coverage = cell(replace(unknown, ended_at=stage), zh("linux"))
    assert (coverage.outcome, coverage.hint) == (
        CoverageOutcome.NOT_THERE,
        "install the provider from a mirror instead; check it",
    )
    assert "available version" in cell(unknown, zh("linux")).hint


def test_missing_version_or_platform_fails() -> None:
    withdrawn = cell(
        make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="withdrawn", platforms=None), zh("linux")
    )
    assert (withdrawn.outcome, withdrawn.reason, withdrawn.installability) == (
        CoverageOutcome.NOT_THERE,
        "withdrawn",
        Installability.FAILS,
    )
    assert withdrawn.hint
    no_detail = cell(make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, platforms=None), zh("linux"))
    assert no_detail.reason == "this registry or mirror does not have the locked version"
    missing = package(LINUX, outcome=Outcome.NOT_THERE, detail="not for linux")
    assert cell(make_source_result(ORIGIN, packages=[missing])).reason == "not for linux"
    unlisted = cell(make_source_result(MIRROR, platforms=[DARWIN]), zh("linux"))
    assert unlisted.outcome is CoverageOutcome.NOT_THERE
    assert unlisted.reason == "the locked version has no package for this platform"
