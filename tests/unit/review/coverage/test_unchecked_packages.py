"""Coverage of unchecked packages, whose outcome can be predicted but not confirmed."""

import pytest
from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    computed,
    h1,
    listed,
    make_source_result,
    package,
    reported,
    signed,
    trusted,
    zh,
)
from builders.coverage import (
    ACCEPTED,
    ANYTHING,
    CACHE,
    MALFORMED_H1,
    MALFORMED_ZH,
    OCI,
    REFUSED,
    UNKNOWN_SCHEME,
    cell,
    unhashed,
)
from builders.tables import table

from lockwarden.core.authentication.evidence.observations import Basis, ListShape, Observation
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.review.coverage.outcomes import CoverageOutcome, Installability
from lockwarden.core.values.hashes import Hash

UNKNOWN = CoverageOutcome.UNKNOWN
SUMS = (zh("linux"), reported(LINUX))
PACKAGES = (h1("linux"), reported(LINUX, shape=ListShape.PACKAGES))
LISTED = (zh("linux"), listed(LINUX))


def unchecked(
    source: SourceRef, *observations: tuple[Hash, Observation], facts: PackageFacts | None = None
) -> SourceResult:
    """Build a source result that lists the platform without a fully checked package."""
    return make_source_result(source, *observations, platforms=[LINUX], packages=[] if facts is None else [facts])


def test_locked_listed_hash_is_expected_to_pass() -> None:
    coverage = cell(unchecked(ORIGIN, SUMS), zh("linux"), h1("something"))
    assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, ACCEPTED, None)
    assert (coverage.installability, coverage.completing_h1) == (Installability.OPEN, None)
    assert "not checked" in coverage.reason
    assert "expected to accept" in coverage.reason
    assert "--platform linux_amd64" in coverage.hint


@pytest.mark.parametrize(
    ("observation", "hash_"),
    [
        (PACKAGES, h1("linux")),
        (LISTED, zh("linux")),
        ((zh("linux"), trusted(LINUX)), zh("linux")),
    ],
    ids=["the registry's h1", "a mirror's list", "a trusted mirror's list"],
)
def test_any_published_hash_predicts_acceptance(observation: tuple[Hash, Observation], hash_: Hash) -> None:
    source = ORIGIN if observation is PACKAGES else MIRROR
    assert cell(unchecked(source, observation), hash_).expected is ACCEPTED


@table(
    "observation",
    [
        (zh("linux"), reported(LINUX, refused="its list is not used")),
        (zh("linux"), reported(DARWIN)),
        (zh("linux"), reported(None)),
        (zh("linux"), signed(LINUX)),
        (zh("linux"), computed(LINUX)),
        (MALFORMED_ZH, reported(LINUX)),
    ],
    ids=["refused", "another platform's", "nobody's", "a signature alone", "computed", "malformed"],
)
def test_irrelevant_observation_gives_no_prediction(observation: tuple[Hash, Observation]) -> None:
    assert cell(unchecked(ORIGIN, observation), zh("linux"), zh("other")).expected is None


def test_unlocked_listed_hash_is_expected_to_fail() -> None:
    coverage = cell(unchecked(ORIGIN, SUMS), zh("darwin"))
    assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, REFUSED, None)
    assert "expected to reject" in coverage.reason
    assert "lockwarden lock --platform linux_amd64" in coverage.hint


def test_no_prediction_without_a_listed_h1() -> None:
    coverage = cell(unchecked(ORIGIN, SUMS), zh("darwin"), h1("darwin"))
    assert (coverage.outcome, coverage.expected) == (UNKNOWN, None)
    assert coverage.reason == "the package was not checked"


def test_entry_without_usable_hashes_accepts_unchecked_package() -> None:
    for hashes in ((), (UNKNOWN_SCHEME,)):
        coverage = cell(unchecked(ORIGIN, SUMS), *hashes)
        assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, ANYTHING, None)
        assert "would not verify the package" in coverage.reason
        assert "add its hashes" in coverage.hint


def test_commands_fail_without_an_h1() -> None:
    coverage = cell(unchecked(ORIGIN, SUMS), zh("linux"))
    assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, ACCEPTED, REFUSED)
    assert "valid h1" in coverage.reason
    assert coverage.installability is Installability.OPEN


def test_malformed_hashes_fail_without_download() -> None:
    assert cell(unchecked(ORIGIN), MALFORMED_ZH, MALFORMED_H1).outcome is REFUSED
    assert cell(make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None), MALFORMED_ZH).outcome is REFUSED
    assert cell(unchecked(FOLDER), MALFORMED_ZH, MALFORMED_H1).outcome is REFUSED


def test_no_prediction_for_unchecked_filesystem_mirror() -> None:
    coverage = cell(unchecked(FOLDER), MALFORMED_ZH)
    assert (coverage.outcome, coverage.expected) == (UNKNOWN, None)
    cancelled = package(LINUX, outcome=Outcome.NOT_ASKED, detail="cancelled")
    coverage = cell(unchecked(FOLDER, facts=cancelled), zh("linux"))
    assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, None, REFUSED)
    assert "cancelled" in coverage.reason
    assert "valid h1" in coverage.reason


def test_unlisted_platform_is_unknown() -> None:
    coverage = cell(make_source_result(ORIGIN, platforms=[DARWIN]), zh("linux"), h1("linux"))
    assert coverage.outcome is UNKNOWN
    assert "does not list this platform" in coverage.reason


@pytest.mark.parametrize(
    ("outcome", "expected", "reason", "hint"),
    [
        (
            Outcome.NO_ANSWER,
            CoverageOutcome.NO_ANSWER,
            "the source is unavailable: 503",
            "run the check again when the registry or mirror is reachable",
        ),
        (
            Outcome.NOT_ASKED,
            CoverageOutcome.NOT_ASKED,
            "the source was not queried: 503",
            "add this registry or mirror to the sources to check, then run the check again",
        ),
    ],
)
def test_source_without_response_is_unknown(
    outcome: Outcome, expected: CoverageOutcome, reason: str, hint: str
) -> None:
    for source in (ORIGIN, MIRROR, FOLDER, CACHE):
        coverage = cell(
            make_source_result(source, outcome=outcome, detail="503", platforms=None), zh("linux"), h1("linux")
        )
        assert (coverage.outcome, coverage.reason, coverage.hint) == (expected, reason, hint)
        assert (coverage.installability, coverage.json_value) == (Installability.OPEN, expected.value)


def test_failed_download_predicts_from_listed_hashes() -> None:
    facts = package(LINUX, outcome=Outcome.NO_ANSWER, detail="cut off")
    coverage = cell(unchecked(MIRROR, LISTED, facts=facts), zh("linux"), h1("linux"))
    assert (coverage.outcome, coverage.expected) == (CoverageOutcome.NO_ANSWER, ACCEPTED)
    assert "cut off" in coverage.reason
    assert "has one of the package's published hashes" in coverage.reason
    assert "check again" in coverage.hint


def test_matching_zh_with_unhashed_content_is_unknown() -> None:
    coverage = cell(unchecked(MIRROR, facts=unhashed(zh=zh("linux"))), zh("linux"), h1("linux"))
    assert (coverage.outcome, coverage.expected) == (UNKNOWN, ACCEPTED)
    assert "it is too large" in coverage.reason
    assert "zh hash is in the lock file" in coverage.reason
    assert "manually" in coverage.hint


def test_wrong_zh_fails_only_if_no_h1_could_match() -> None:
    assert cell(unchecked(MIRROR, facts=unhashed(zh=zh("linux"))), zh("other")).outcome is REFUSED
    coverage = cell(unchecked(MIRROR, facts=unhashed(zh=zh("linux"), detail="")), zh("other"), h1("other"))
    assert (coverage.outcome, coverage.expected, coverage.reason) == (UNKNOWN, None, "the package could not be hashed")


def test_computed_hash_overrides_listed_hash() -> None:
    observations = (LISTED, (h1("linux"), listed(LINUX)))
    other = unhashed(zh=zh("other bytes"))
    assert cell(unchecked(MIRROR, *observations, facts=other), zh("linux"), h1("something")).expected is REFUSED
    by_h1 = cell(unchecked(MIRROR, *observations, facts=other), zh("linux"), h1("linux"))
    assert by_h1.expected is ACCEPTED
    assert "has one of the package's published hashes" in by_h1.reason


def test_unhashed_directory_is_unknown() -> None:
    facts = unhashed(basis=Basis.DIRECTORY)
    coverage = cell(unchecked(FOLDER, facts=facts), zh("linux"))
    assert (coverage.outcome, coverage.expected, coverage.runtime) == (UNKNOWN, ANYTHING, REFUSED)
    assert "unpacked" in coverage.reason
    assert cell(unchecked(FOLDER, facts=facts), h1("linux")).expected is None
    assert cell(unchecked(FOLDER, facts=facts), MALFORMED_H1).outcome is REFUSED


def test_oci_digest_can_reject_but_not_confirm() -> None:
    mirror = unchecked(OCI, LISTED)
    assert cell(mirror, zh("other"), h1("linux")).outcome is REFUSED
    coverage = cell(mirror, zh("linux"), h1("linux"))
    assert (coverage.outcome, coverage.expected) == (UNKNOWN, ACCEPTED)
    assert "has one of the package's published hashes" in coverage.reason
    assert cell(unchecked(OCI), zh("linux")).outcome is UNKNOWN


def test_oci_mirror_without_zh_fails_even_if_unreachable() -> None:
    for outcome in (Outcome.ANSWERED, Outcome.NO_ANSWER, Outcome.NOT_ASKED):
        assert cell(make_source_result(OCI, outcome=outcome, platforms=None), h1("linux")).outcome is REFUSED
    assert cell(make_source_result(OCI, outcome=Outcome.NOT_THERE), h1("linux")).outcome is CoverageOutcome.NOT_THERE
