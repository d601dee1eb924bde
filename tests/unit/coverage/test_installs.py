"""Packages that were looked at: what `init` does with the entry, and what a run does after it."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    answer,
    computed,
    h1,
    listed,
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

from lockwarden.core.coverage.outcomes import CoverageOutcome, Installability
from lockwarden.core.evidence.observations import ListShape
from lockwarden.core.evidence.source_answers import Outcome, SourceRef, SourceResult
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

ZIP_SOURCES = [ORIGIN, MIRROR, FOLDER]
THIS, OTHER = archive("linux"), archive("darwin", DARWIN)


def both(source: SourceRef = ORIGIN) -> SourceResult:
    """A source that gave out the packages of two platforms."""
    return answer(source, packages=[THIS, OTHER], platforms=[LINUX, DARWIN])


def unpacked(seed: str = "linux") -> SourceResult:
    return answer(FOLDER, packages=[folder(seed)], platforms=[LINUX])


@pytest.mark.parametrize("source", ZIP_SOURCES, ids=lambda source: source.kind)
def test_an_archive_passes_by_either_hash_and_runs_by_its_h1(source: SourceRef) -> None:
    for hashes in ((h1("linux"),), (zh("linux"), h1("linux")), (zh("darwin"), h1("linux"))):
        said = cell(both(source), *hashes)
        assert (said.outcome, said.runtime, said.completing_h1) == (ACCEPTED, ACCEPTED, None)
        assert (said.installability, said.json_value, said.hint) == (Installability.WORKS, "accepted", "")


@pytest.mark.parametrize("source", ZIP_SOURCES, ids=lambda source: source.kind)
def test_with_only_a_zh_an_archive_installs_and_runs_once_init_has_added_its_h1(source: SourceRef) -> None:
    said = cell(both(source), zh("linux"), h1("darwin"))
    assert (said.outcome, said.runtime, said.completing_h1) == (ACCEPTED, REFUSED, h1("linux"))
    assert (said.installability, said.json_value) == (Installability.NEEDS_WRITING, "accepted at install only")
    assert "zh matches" in said.reason
    assert "h1 hash is missing" in said.reason
    assert "-lockfile=readonly" in said.reason
    assert "add its h1" in said.hint
    assert "--platform linux_amd64" in said.hint


def test_the_sentence_names_the_schemes_that_match() -> None:
    assert cell(both(), zh("linux"), h1("linux")).reason == "the locked h1 and zh match"
    assert cell(both(), h1("linux")).reason == "the locked h1 matches"
    assert cell(unpacked(), zh("linux"), h1("linux")).reason == "the locked h1 matches"


def test_cached_package_is_reported_as_cached() -> None:
    seen = replace(computed(LINUX, package_zh=zh("linux")), computed_on=datetime(2026, 5, 1, 23, 0, tzinfo=UTC))
    said = cell(answer(ORIGIN, (h1("linux"), seen), packages=[THIS, OTHER]), h1("linux"))
    assert said.outcome is ACCEPTED
    assert "2026-05-01" in said.reason
    assert "not downloaded again" in said.reason


def test_the_archives_h1_alone_installs_and_does_not_run() -> None:
    said = cell(answer(ORIGIN, packages=[nested()]), h1("linux archive"))
    assert (said.outcome, said.runtime, said.completing_h1) == (ACCEPTED, REFUSED, h1("linux"))


def test_the_folders_h1_alone_does_not_install_the_archive() -> None:
    said = cell(answer(ORIGIN, packages=[nested()]), h1("linux"))
    assert (said.outcome, said.runtime, said.completing_h1) == (REFUSED, None, None)
    assert "reject the zip archive" in said.reason
    assert "add its zh" in said.hint


def test_the_archives_h1_alone_does_not_install_the_folder() -> None:
    said = cell(unpacked(), h1("linux archive"), beside=(answer(ORIGIN, packages=[nested()]),))
    assert said.outcome is REFUSED
    assert "reject the unpacked package" in said.reason
    assert "add its h1" in said.hint


def test_zh_only_entry_accepts_any_unpacked_package() -> None:
    for hashes in ((zh("linux"),), (zh("something else"),), (MALFORMED_ZH,)):
        said = cell(unpacked("anything"), *hashes)
        assert (said.outcome, said.runtime, said.completing_h1) == (ANYTHING, REFUSED, h1("anything"))
        assert said.installability is Installability.ANYTHING
        assert "any package" in said.reason
        assert "-lockfile=readonly" in said.reason
        assert "add its h1" in said.hint


@table(
    ("hashes", "why"),
    [((), "no hashes"), ((UNKNOWN_SCHEME,), "is an h1 or zh hash")],
)
@table("said", [both(), both(MIRROR), unpacked()], ids=["registry", "mirror", "unpacked"])
def test_an_entry_without_a_usable_scheme_takes_and_runs_anything(
    said: SourceResult, hashes: tuple[Hash, ...], why: str
) -> None:
    found = cell(said, *hashes)
    assert (found.outcome, found.runtime, found.completing_h1) == (ANYTHING, ANYTHING, h1("linux"))
    assert found.json_value == "accepts anything"
    assert why in found.reason
    assert "any package" in found.reason
    assert "add its hashes" in found.hint


@pytest.mark.parametrize("said", [both(), both(MIRROR), both(FOLDER)], ids=["registry", "mirror", "packed"])
def test_hashes_of_other_platforms_alone_are_refused_and_named(said: SourceResult) -> None:
    found = cell(said, zh("darwin"), h1("darwin"))
    assert (found.outcome, found.installability) == (REFUSED, Installability.FAILS)
    assert "other platforms: darwin_arm64" in found.reason
    assert "lockwarden lock --platform linux_amd64" in found.hint


def test_long_platform_list_is_truncated() -> None:
    names = [Platform("os", str(number)) for number in range(7)]
    packages = [THIS, *(archive(str(name), name) for name in names)]
    said = cell(answer(ORIGIN, packages=packages), *(zh(str(name)) for name in names))
    assert "os_0, os_1, os_2, os_3, os_4 and 2 more" in said.reason


def test_registry_listing_identifies_the_platform() -> None:
    said = answer(ORIGIN, (zh("w"), reported(WINDOWS)), packages=[THIS])
    assert "other platforms: windows_amd64" in cell(said, zh("w")).reason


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
    said = answer(ORIGIN, claim, packages=[THIS])  # type: ignore[arg-type]
    assert "does not match the locked hash" in cell(said, claim[0]).reason


def test_rejected_package_does_not_identify_the_platform() -> None:
    stranger = answer(MIRROR, packages=[archive("x", DARWIN, client_refusal="no")])
    said = cell(both(), zh("x"), beside=(stranger,))
    assert "does not match the locked hash" in said.reason


def test_unknown_hashes_do_not_suggest_relocking() -> None:
    said = cell(both(), zh("x"), h1("y"), UNKNOWN_SCHEME)
    assert "none of the 2" in said.reason
    assert "republished" in said.hint
    assert "lockwarden lock" not in said.hint


def test_reason_does_not_repeat_the_mirror_name() -> None:
    result = answer(MIRROR, outcome=Outcome.NOT_THERE, detail=f"{MIRROR.id} does not have 1.2.3")
    assert cell(result, zh("x")).reason == "the mirror does not have 1.2.3"


def test_archive_mismatch_suggests_investigating() -> None:
    mirror = answer(MIRROR, packages=[archive("other bytes")])
    said = cell(mirror, zh("linux"), h1("linux"), beside=(both(),))
    assert "archive differs" in said.reason
    assert "before locking" in said.hint
    assert "administrator of mirror" in said.hint
    at_origin = cell(both(), zh("other bytes"), beside=(mirror,))
    assert at_origin.reason == said.reason
    assert "publisher" in at_origin.hint


def test_directory_mismatch_is_reported() -> None:
    said = cell(unpacked("changed"), h1("linux"), beside=(both(),))
    assert "unpacked package differs" in said.reason


def test_unpacked_package_requires_an_h1() -> None:
    said = cell(unpacked(), zh("linux"), h1("darwin"), beside=(both(),))
    assert said.outcome is REFUSED
    assert "only a zh" in said.reason
    assert "add its h1" in said.hint


def test_unpacked_package_reports_other_locked_platforms() -> None:
    said = cell(unpacked(), zh("unknown"), h1("darwin"), beside=(both(),))
    assert "other platforms: darwin_arm64" in said.reason


@pytest.mark.parametrize(("said", "hash_"), [(both(), MALFORMED_ZH), (unpacked(), MALFORMED_H1)])
def test_an_entry_whose_hashes_can_never_match_is_refused(said: SourceResult, hash_: Hash) -> None:
    found = cell(said, hash_)
    assert found.outcome is REFUSED
    assert "malformed" in found.reason


def test_oci_mirror_requires_a_zh() -> None:
    oci = answer(OCI, packages=[THIS])
    assert cell(oci, zh("linux"), h1("linux")).outcome is ACCEPTED
    assert cell(oci, zh("linux"), h1("linux")).reason == "the locked zh matches"
    assert cell(oci, zh("linux")).runtime is REFUSED
    refused = cell(oci, h1("linux"))
    assert refused.outcome is REFUSED
    assert "require a zh" in refused.reason
    assert "add its zh" in refused.hint
    assert cell(oci).outcome is ANYTHING


@pytest.mark.parametrize("hashes", [(), (zh("linux"), h1("linux"))])
def test_terraform_installs_nothing_from_an_oci_mirror(hashes: tuple[Hash, ...]) -> None:
    said = cell(answer(OCI, packages=[THIS]), *hashes, client=Client.TERRAFORM)
    assert said.outcome is REFUSED
    assert "not support OCI" in said.reason
    assert said.hint


@pytest.mark.parametrize("outcome", [Outcome.ANSWERED, Outcome.NO_ANSWER])
def test_client_rejection_overrides_locked_hashes(outcome: Outcome) -> None:
    facts = package(LINUX, outcome=outcome, zh=zh("linux"), h1=h1("linux"), client_refusal="it is not signed")
    said = cell(answer(ORIGIN, packages=[facts]), zh("linux"), h1("linux"))
    assert (said.outcome, said.runtime) == (REFUSED, None)
    assert "tofu" in said.reason
    assert "it is not signed" in said.reason
    assert "administrator of the registry" in said.hint
    assert "administrator of mirror" in cell(answer(MIRROR, packages=[facts])).hint


@pytest.mark.parametrize("ended", [Stage.DISCOVERY, Stage.VERSIONS])
def test_unknown_provider_does_not_suggest_another_version(ended: Stage) -> None:
    unknown = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="no such provider", platforms=None, hint="check it")
    found = cell(replace(unknown, ended_at=ended), zh("linux"))
    assert (found.outcome, found.hint) == (
        CoverageOutcome.NOT_THERE,
        "install the provider from a mirror instead; check it",
    )
    assert "available version" in cell(unknown, zh("linux")).hint


def test_a_version_or_platform_that_is_not_there_fails() -> None:
    gone = cell(answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="withdrawn", platforms=None), zh("linux"))
    assert (gone.outcome, gone.reason, gone.installability) == (
        CoverageOutcome.NOT_THERE,
        "withdrawn",
        Installability.FAILS,
    )
    assert gone.hint
    silent = cell(answer(ORIGIN, outcome=Outcome.NOT_THERE, platforms=None), zh("linux"))
    assert silent.reason == "this registry or mirror does not have the locked version"
    missing = package(LINUX, outcome=Outcome.NOT_THERE, detail="not for linux")
    assert cell(answer(ORIGIN, packages=[missing])).reason == "not for linux"
    unnamed = cell(answer(MIRROR, platforms=[DARWIN]), zh("linux"))
    assert unnamed.outcome is CoverageOutcome.NOT_THERE
    assert unnamed.reason == "the locked version has no package for this platform"
