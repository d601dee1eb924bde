"""Example-based tests of the verdicts for locked and unlocked hashes."""

import pytest
from builders.audits import (
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    package,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis, ListShape, Observation
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.hashes import Hash

UNKNOWN_ZH = zh("nobody made this")
UNKNOWN_H1 = h1("nobody made this")
DOWN = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", platforms=None)
GONE = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)


def evaluate(hash_: Hash, *source_answers: SourceResult) -> Evaluation:
    return evaluate_locked_hash(hash_, Evidence(audit(*source_answers), frozenset({LINUX})))


def evaluate_unlocked(hash_: Hash, release: Audit, recorded: str = "") -> Evaluation:
    return evaluate_unlocked_hash(hash_, Evidence(release, frozenset({LINUX})), recorded=recorded)


def join_reasons(evaluation: Evaluation) -> str:
    return "\n".join(reason.text for reason in evaluation.reasons)


def has_reason(evaluation: Evaluation, kind: ReasonKind, *details: str) -> bool:
    """Return whether a reason of this kind mentions all the details."""
    return any(
        reason.kind is kind and all(detail in reason.text for detail in details) for reason in evaluation.reasons
    )


class TestLockedZh:
    def test_signed_hash_is_confirmed(self) -> None:
        result = evaluate(zh("linux_amd64"), origin_with(listed_too=[LINUX]))
        assert result.verdict is Verdict.CONFIRMED
        assert result.reasons[0].tone is Tone.FOR

    def test_hash_missing_from_signed_list_is_disowned(self) -> None:
        result = evaluate(UNKNOWN_ZH, origin_with(LINUX, listed_too=[DARWIN]))
        assert result.verdict is Verdict.DISOWNED
        assert result.reasons[0].kind is ReasonKind.NOT_IN_SIGNED_LIST
        assert "2 signed checksums" in join_reasons(result)
        assert any("signed by 89ABCDEF01234567" in line for line in result.reasons[0].evidence)

    def test_hash_missing_from_unsigned_list_is_unexplained(self) -> None:
        result = evaluate(UNKNOWN_ZH, origin_with(LINUX, authenticated=False))
        assert result.verdict is Verdict.UNEXPLAINED
        assert "unsigned" in join_reasons(result)

    def test_hash_in_unsigned_list_is_confirmed(self) -> None:
        assert evaluate(zh("linux_amd64"), origin_with(LINUX, authenticated=False)).verdict is Verdict.CONFIRMED

    def test_hash_missing_from_incomplete_list_is_unchecked(self) -> None:
        origin = make_source_result(
            ORIGIN, platforms=[LINUX, DARWIN], lists=[zh_list(zh("linux_amd64"), complete=False)]
        )
        result = evaluate(UNKNOWN_ZH, origin)
        assert result.verdict is Verdict.UNCHECKED
        assert "do not cover every platform" in join_reasons(result)

    def test_unusable_checksums_leave_hash_unchecked(self) -> None:
        result = evaluate(
            zh("linux_amd64"), make_source_result(ORIGIN, (zh("linux_amd64"), reported(refused="bad signature")))
        )
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.CHECKSUMS_UNUSABLE)
        assert "but bad signature" in join_reasons(result)

    def test_unreachable_origin_leaves_hash_unchecked(self) -> None:
        result = evaluate(zh("linux_amd64"), DOWN)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_FAILED, "connection refused")
        assert has_reason(result, ReasonKind.HINT, "check again")

    def test_unknown_hash_is_unchecked_without_origin(self) -> None:
        result = evaluate(UNKNOWN_ZH, make_source_result(MIRROR, platforms=[LINUX]))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_NOT_CONFIGURED)
        assert has_reason(result, ReasonKind.HINT, "--with-origin")

    def test_packages_entry_does_not_override_signed_list(self) -> None:
        origin = make_source_result(
            ORIGIN,
            (UNKNOWN_ZH, reported(LINUX, shape=ListShape.PACKAGES)),
            platforms=[LINUX],
            lists=[zh_list(zh("linux_amd64"))],
        )
        assert evaluate(UNKNOWN_ZH, origin).verdict is Verdict.DISOWNED

    def test_trusted_mirror_confirms_hash(self) -> None:
        assert (
            evaluate(UNKNOWN_ZH, make_source_result(MIRROR, (UNKNOWN_ZH, trusted(LINUX)))).verdict is Verdict.CONFIRMED
        )

    def test_mirror_listing_does_not_confirm_hash(self) -> None:
        result = evaluate(UNKNOWN_ZH, origin_with(LINUX), make_source_result(MIRROR, (UNKNOWN_ZH, listed(LINUX))))
        assert result.verdict is Verdict.DISOWNED
        assert "not proof" in join_reasons(result)
        assert has_reason(result, ReasonKind.HINT, "administrator of mirror")


class TestLockedH1:
    def test_downloaded_h1_is_confirmed(self) -> None:
        assert evaluate(h1("linux_amd64"), origin_with(LINUX)).verdict is Verdict.CONFIRMED

    def test_undownloaded_platform_leaves_h1_unchecked(self) -> None:
        result = evaluate(h1("darwin_arm64"), origin_with(LINUX, listed_too=[DARWIN]))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PACKAGE_NOT_DOWNLOADED, "darwin_arm64")
        assert has_reason(result, ReasonKind.HINT, "for darwin_arm64")

    def test_h1_matching_no_package_is_unexplained(self) -> None:
        result = evaluate(UNKNOWN_H1, origin_with(LINUX, DARWIN, WINDOWS))
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.NO_EVIDENCE, "acme/widget 1.2.3")
        assert result.reasons[-1].tone is Tone.ADVICE

    def test_absent_platform_needs_no_download(self) -> None:
        origin = origin_with(LINUX, listed_too=[DARWIN])
        absent = make_source_result(
            ORIGIN,
            *origin.observations,
            platforms=[LINUX, DARWIN],
            lists=origin.lists,
            packages=(*origin.packages, package(DARWIN, outcome=Outcome.NOT_THERE)),
        )
        assert evaluate(UNKNOWN_H1, replace(absent, absent=frozenset({DARWIN}))).verdict is Verdict.UNEXPLAINED

    @pytest.mark.parametrize(
        ("outcome", "kind"),
        [
            (Outcome.NO_ANSWER, ReasonKind.PACKAGE_FAILED),
            (Outcome.NOT_ASKED, ReasonKind.PACKAGE_NOT_DOWNLOADED),
            (Outcome.ANSWERED, ReasonKind.PACKAGE_UNUSABLE),
        ],
    )
    def test_failed_platform_leaves_h1_unchecked(self, outcome: Outcome, kind: ReasonKind) -> None:
        origin = origin_with(LINUX, listed_too=[DARWIN])
        failed = make_source_result(
            ORIGIN,
            *origin.observations,
            platforms=[LINUX, DARWIN],
            lists=origin.lists,
            packages=(*origin.packages, package(DARWIN, outcome=outcome, detail="503")),
        )
        result = evaluate(UNKNOWN_H1, failed)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, kind, "darwin_arm64")
        assert has_reason(result, kind, "503") is (outcome is not Outcome.NOT_ASKED)

    def test_unknown_platforms_leave_h1_unchecked(self) -> None:
        result = evaluate(UNKNOWN_H1, make_source_result(ORIGIN, platforms=None))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PLATFORMS_UNKNOWN)

    def test_unsigned_registry_h1_is_unchecked(self) -> None:
        origin = make_source_result(
            ORIGIN, (h1("d"), reported(DARWIN, shape=ListShape.PACKAGES)), platforms=[LINUX, DARWIN]
        )
        result = evaluate(h1("d"), origin)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.OBSERVATION, "darwin_arm64", "unsigned")
        assert has_reason(result, ReasonKind.HINT, "for darwin_arm64")

    def test_reported_h1_that_mismatches_package_is_unexplained(self) -> None:
        origin = origin_with(LINUX)
        lying = make_source_result(
            ORIGIN,
            *origin.observations,
            (UNKNOWN_H1, reported(LINUX, shape=ListShape.PACKAGES)),
            platforms=[LINUX],
            lists=origin.lists,
            packages=origin.packages,
        )
        result = evaluate(UNKNOWN_H1, lying)
        assert result.verdict is Verdict.UNEXPLAINED
        assert "this h1 does not match" in join_reasons(result)

    def test_package_with_bad_checksum_does_not_confirm_h1(self) -> None:
        origin = make_source_result(
            ORIGIN,
            (h1("x"), computed(LINUX, package_zh=zh("x"), refused="the bytes are not those of SHA256SUMS")),
            platforms=[LINUX],
            packages=[package(LINUX, client_refusal="archive has incorrect checksum")],
        )
        result = evaluate(h1("x"), origin)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PACKAGE_UNUSABLE, "linux_amd64", "archive has incorrect checksum")

    def test_unreachable_origin_leaves_h1_unchecked(self) -> None:
        result = evaluate(h1("linux_amd64"), DOWN)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.HINT, "check again")

    def test_hint_for_wrong_registry_hash_names_no_mirror(self) -> None:
        origin = origin_with(LINUX)
        lie = (UNKNOWN_H1, reported(LINUX, shape=ListShape.PACKAGES))
        lying = make_source_result(ORIGIN, *origin.observations, lie, platforms=[LINUX], lists=origin.lists)
        assert "administrator" not in join_reasons(evaluate(UNKNOWN_H1, lying))


class TestMirrorWithOrigin:
    def test_mismatched_mirror_package_does_not_confirm_h1(self) -> None:
        mirror = make_source_result(
            MIRROR,
            (UNKNOWN_ZH, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)),
            (UNKNOWN_H1, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)),
            platforms=[LINUX],
        )
        assert evaluate(UNKNOWN_ZH, origin_with(LINUX), mirror).verdict is Verdict.DISOWNED
        result = evaluate(UNKNOWN_H1, origin_with(LINUX), mirror)
        assert result.verdict is Verdict.UNEXPLAINED
        assert "serves is not in the checksums" in join_reasons(result)

    def test_mirror_package_with_signed_zh_confirms_h1(self) -> None:
        mirror = make_source_result(
            MIRROR, (h1("linux_amd64"), computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))), platforms=[LINUX]
        )
        assert evaluate(h1("linux_amd64"), origin_with(listed_too=[LINUX]), mirror).verdict is Verdict.CONFIRMED

    def test_unpacked_mirror_does_not_override_origin(self) -> None:
        folder = make_source_result(
            FOLDER, (UNKNOWN_H1, computed(LINUX, source=FOLDER, basis=Basis.DIRECTORY)), platforms=[LINUX]
        )
        assert evaluate(UNKNOWN_H1, origin_with(listed_too=[LINUX]), folder).verdict is Verdict.UNCHECKED
        result = evaluate(UNKNOWN_H1, origin_with(LINUX), folder)
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.OBSERVATION, "linux_amd64 directory", FOLDER.id)

    def test_mirror_cannot_confirm_while_origin_is_down(self) -> None:
        mirror = make_source_result(
            MIRROR, (UNKNOWN_ZH, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)), platforms=[LINUX]
        )
        assert evaluate(UNKNOWN_ZH, DOWN, mirror).verdict is Verdict.UNCHECKED

    def test_mirror_as_only_source_confirms_its_package(self) -> None:
        mirror = make_source_result(
            MIRROR, (UNKNOWN_ZH, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)), platforms=[LINUX]
        )
        assert evaluate(UNKNOWN_ZH, mirror).verdict is Verdict.CONFIRMED

    def test_mirror_confirms_release_missing_from_origin(self) -> None:
        mirror = make_source_result(
            MIRROR, (UNKNOWN_ZH, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)), platforms=[LINUX]
        )
        assert evaluate(UNKNOWN_ZH, GONE, mirror).verdict is Verdict.CONFIRMED

    def test_unmatched_hash_of_mirror_only_release_is_unexplained(self) -> None:
        result = evaluate(
            UNKNOWN_ZH, GONE, make_source_result(MIRROR, (h1("m"), computed(LINUX, source=MIRROR)), platforms=[LINUX])
        )
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.NO_EVIDENCE, "does not have acme/widget 1.2.3")

    def test_unavailable_mirror_leaves_unknown_release_unchecked(self) -> None:
        unreachable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        result = evaluate(UNKNOWN_H1, GONE, unreachable)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_FAILED, "mirror", "timed out")

    def test_undownloaded_mirror_platform_leaves_h1_unchecked(self) -> None:
        result = evaluate(UNKNOWN_H1, GONE, make_source_result(MIRROR, platforms=[LINUX]))
        assert result.verdict is Verdict.UNCHECKED

    def test_release_missing_everywhere_is_unchecked(self) -> None:
        mirror = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, platforms=None)
        assert evaluate(UNKNOWN_H1, GONE, mirror).verdict is Verdict.UNCHECKED


class TestMalformedHashes:
    @table("answers", [(origin_with(LINUX),), ()])
    @table("text", ["zh:" + "A" * 64, "zh:abc", "h1:short", "h1:" + "_" * 43 + "="])
    def test_malformed_hash_is_unexplained(self, text: str, answers: tuple[SourceResult, ...]) -> None:
        result = evaluate(Hash(text), *answers)
        assert result.verdict is Verdict.UNEXPLAINED
        assert result.reasons[0].kind is ReasonKind.MALFORMED_HASH
        assert has_reason(result, ReasonKind.HINT, "remove")
        assert not has_reason(result, ReasonKind.HINT, "newer")

    def test_unknown_scheme_is_unchecked(self) -> None:
        result = evaluate(Hash("h9:abc"), origin_with(LINUX))
        assert result.verdict is Verdict.UNCHECKED
        assert result.reasons[0].kind is ReasonKind.MALFORMED_HASH
        assert has_reason(result, ReasonKind.HINT, "newer")

    def test_unknown_scheme_is_never_new(self) -> None:
        release = audit(make_source_result(MIRROR, (Hash("h9:abc"), listed(LINUX))))
        assert evaluate_unlocked(Hash("h9:abc"), release, recorded="by mistake").verdict is Verdict.OFFERED


class TestUnlocked:
    def test_selected_and_confirmed_hash_is_new(self) -> None:
        result = evaluate_unlocked(zh("linux_amd64"), audit(origin_with(LINUX)), recorded="signed by a key")
        assert result.verdict is Verdict.NEW
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "signed by a key")

    def test_unselected_hash_is_offered(self) -> None:
        release = audit(
            make_source_result(ORIGIN, (h1("d"), reported(DARWIN, shape=ListShape.HASHES)), platforms=[DARWIN])
        )
        result = evaluate_unlocked(h1("d"), release)
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.NOT_SELECTED)

    def test_mismatched_mirror_hash_is_only_offered(self) -> None:
        mirror = make_source_result(MIRROR, (UNKNOWN_H1, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)))
        result = evaluate_unlocked(UNKNOWN_H1, audit(origin_with(LINUX), mirror), recorded="computed from the package")
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "serves is not in the checksums")

    def test_hash_missing_from_signed_list_is_offered(self) -> None:
        origin = make_source_result(
            ORIGIN, (UNKNOWN_ZH, reported(LINUX, shape=ListShape.PACKAGES)), platforms=[LINUX], lists=[zh_list(zh("a"))]
        )
        result = evaluate_unlocked(UNKNOWN_ZH, audit(origin), recorded="reported by the default registry")
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "signed checksums")

    def test_mirror_hash_is_offered_while_origin_is_down(self) -> None:
        mirror = make_source_result(MIRROR, (UNKNOWN_H1, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)))
        assert evaluate_unlocked(UNKNOWN_H1, audit(DOWN, mirror), recorded="computed").verdict is Verdict.OFFERED
        assert evaluate_unlocked(UNKNOWN_H1, audit(mirror), recorded="computed").verdict is Verdict.NEW

    def test_reported_h1_is_new_only_if_checked_reports_match(self) -> None:
        report = (h1("darwin_arm64"), reported(DARWIN, shape=ListShape.PACKAGES))
        correct = (h1("linux_amd64"), reported(LINUX, shape=ListShape.PACKAGES))
        incorrect = (UNKNOWN_H1, reported(LINUX, shape=ListShape.PACKAGES))
        base = origin_with(LINUX, listed_too=[DARWIN])

        def with_reports(*reports: tuple[Hash, Observation]) -> Audit:
            origin = make_source_result(
                ORIGIN, *base.observations, *reports, platforms=[LINUX, DARWIN], lists=base.lists
            )
            return audit(origin, address=DEFAULT_HOST_ADDRESS)

        assert (
            evaluate_unlocked(h1("darwin_arm64"), with_reports(report, correct), recorded="reported").verdict
            is Verdict.NEW
        )
        mismatched = evaluate_unlocked(h1("darwin_arm64"), with_reports(report, incorrect), recorded="reported")
        assert mismatched.verdict is Verdict.OFFERED
        assert "incorrect h1 for linux_amd64" in join_reasons(mismatched)
        no_downloads = audit(make_source_result(ORIGIN, report, correct, platforms=[LINUX, DARWIN], lists=base.lists))
        unverified = evaluate_unlocked(h1("darwin_arm64"), no_downloads, recorded="reported")
        assert unverified.verdict is Verdict.OFFERED
        assert "could not be verified" in join_reasons(unverified)

    def test_listed_zh_does_not_require_download(self) -> None:
        report = (h1("darwin_arm64"), reported(DARWIN, shape=ListShape.PACKAGES))
        release = audit(make_source_result(ORIGIN, report, (zh("l"), reported(LINUX)), platforms=[LINUX, DARWIN]))
        assert evaluate_unlocked(h1("darwin_arm64"), release, recorded="reported").verdict is Verdict.NEW

    def test_hash_with_rejected_signature_is_offered(self) -> None:
        release = audit(make_source_result(ORIGIN, (zh("a"), signed(refused="expired keys are refused"))))
        assert evaluate_unlocked(zh("a"), release).verdict is Verdict.OFFERED
