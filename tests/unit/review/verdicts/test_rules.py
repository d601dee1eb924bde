"""Example-based tests of the verdicts for locked and unlocked hashes."""

from __future__ import annotations

import pytest
from builders.audits import (
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    answer,
    audit,
    computed,
    h1,
    listed,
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

from lockwarden.core.evidence.observations import Basis, ListShape, Observation
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.hashes import Hash

STRANGE_ZH = zh("nobody made this")
STRANGE_H1 = h1("nobody made this")
DOWN = answer(ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", platforms=None)
GONE = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)


def judged(hash_: Hash, *source_answers: SourceResult) -> Evaluation:
    return evaluate_locked_hash(hash_, Evidence(audit(*source_answers), frozenset({LINUX})))


def offered(hash_: Hash, known: Audit, recorded: str = "") -> Evaluation:
    return evaluate_unlocked_hash(hash_, Evidence(known, frozenset({LINUX})), recorded=recorded)


def texts(judgement: Evaluation) -> str:
    return "\n".join(reason.text for reason in judgement.reasons)


def has_reason(evaluation: Evaluation, kind: ReasonKind, *details: str) -> bool:
    """Return whether a reason of this kind mentions all the details."""
    return any(
        reason.kind is kind and all(detail in reason.text for detail in details) for reason in evaluation.reasons
    )


class TestLockedZh:
    def test_a_signed_hash_is_confirmed(self) -> None:
        result = judged(zh("linux_amd64"), origin_with(listed_too=[LINUX]))
        assert result.verdict is Verdict.CONFIRMED
        assert result.reasons[0].tone is Tone.FOR

    def test_a_hash_missing_from_the_signed_complete_list_is_disowned(self) -> None:
        result = judged(STRANGE_ZH, origin_with(LINUX, listed_too=[DARWIN]))
        assert result.verdict is Verdict.DISOWNED
        assert result.reasons[0].kind is ReasonKind.NOT_IN_SIGNED_LIST
        assert "2 signed checksums" in texts(result)
        assert any("signed by 89ABCDEF01234567" in line for line in result.reasons[0].evidence)

    def test_a_hash_missing_from_a_list_that_is_not_signed_is_unexplained(self) -> None:
        result = judged(STRANGE_ZH, origin_with(LINUX, authenticated=False))
        assert result.verdict is Verdict.UNEXPLAINED
        assert "unsigned" in texts(result)

    def test_a_hash_that_an_unsigned_list_holds_is_confirmed_by_the_registrys_word(self) -> None:
        assert judged(zh("linux_amd64"), origin_with(LINUX, authenticated=False)).verdict is Verdict.CONFIRMED

    def test_a_hash_missing_from_an_incomplete_list_is_unchecked(self) -> None:
        origin = answer(ORIGIN, platforms=[LINUX, DARWIN], lists=[zh_list(zh("linux_amd64"), complete=False)])
        result = judged(STRANGE_ZH, origin)
        assert result.verdict is Verdict.UNCHECKED
        assert "do not cover every platform" in texts(result)

    def test_an_origin_whose_list_cannot_be_used_leaves_it_unchecked(self) -> None:
        result = judged(zh("linux_amd64"), answer(ORIGIN, (zh("linux_amd64"), reported(refused="bad signature"))))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.CHECKSUMS_UNUSABLE)
        assert "but bad signature" in texts(result)

    def test_an_origin_that_is_down_leaves_it_unchecked_and_says_so(self) -> None:
        result = judged(zh("linux_amd64"), DOWN)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_FAILED, "connection refused")
        assert has_reason(result, ReasonKind.HINT, "check again")

    def test_without_the_origin_among_the_sources_a_strange_hash_is_unchecked(self) -> None:
        result = judged(STRANGE_ZH, answer(MIRROR, platforms=[LINUX]))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_NOT_CONFIGURED)
        assert has_reason(result, ReasonKind.HINT, "--with-origin")

    def test_a_registry_packages_entry_does_not_save_a_hash_that_the_signed_list_lacks(self) -> None:
        origin = answer(
            ORIGIN,
            (STRANGE_ZH, reported(LINUX, shape=ListShape.PACKAGES)),
            platforms=[LINUX],
            lists=[zh_list(zh("linux_amd64"))],
        )
        assert judged(STRANGE_ZH, origin).verdict is Verdict.DISOWNED

    def test_a_trusted_mirror_vouches(self) -> None:
        assert judged(STRANGE_ZH, answer(MIRROR, (STRANGE_ZH, trusted(LINUX)))).verdict is Verdict.CONFIRMED

    def test_a_mirrors_claim_alone_never_vouches(self) -> None:
        result = judged(STRANGE_ZH, origin_with(LINUX), answer(MIRROR, (STRANGE_ZH, listed(LINUX))))
        assert result.verdict is Verdict.DISOWNED
        assert "not proof" in texts(result)
        assert has_reason(result, ReasonKind.HINT, "administrator of mirror")


class TestLockedH1:
    def test_the_h1_of_a_downloaded_package_is_confirmed(self) -> None:
        assert judged(h1("linux_amd64"), origin_with(LINUX)).verdict is Verdict.CONFIRMED

    def test_the_h1_of_a_platform_that_was_not_downloaded_is_unchecked_and_says_which(self) -> None:
        result = judged(h1("darwin_arm64"), origin_with(LINUX, listed_too=[DARWIN]))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PACKAGE_NOT_DOWNLOADED, "darwin_arm64")
        assert has_reason(result, ReasonKind.HINT, "for darwin_arm64")

    def test_an_h1_that_no_package_of_the_release_has_is_unexplained(self) -> None:
        result = judged(STRANGE_H1, origin_with(LINUX, DARWIN, WINDOWS))
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.NO_EVIDENCE, "acme/widget 1.2.3")
        assert result.reasons[-1].tone is Tone.ADVICE

    def test_a_platform_known_to_be_absent_leaves_nothing_open(self) -> None:
        origin = origin_with(LINUX, listed_too=[DARWIN])
        absent = answer(
            ORIGIN,
            *origin.observations,
            platforms=[LINUX, DARWIN],
            lists=origin.lists,
            packages=(*origin.packages, package(DARWIN, outcome=Outcome.NOT_THERE)),
        )
        assert judged(STRANGE_H1, replace(absent, absent=frozenset({DARWIN}))).verdict is Verdict.UNEXPLAINED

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
        failed = answer(
            ORIGIN,
            *origin.observations,
            platforms=[LINUX, DARWIN],
            lists=origin.lists,
            packages=(*origin.packages, package(DARWIN, outcome=outcome, detail="503")),
        )
        result = judged(STRANGE_H1, failed)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, kind, "darwin_arm64")
        assert has_reason(result, kind, "503") is (outcome is not Outcome.NOT_ASKED)

    def test_unknown_platforms_leave_h1_unchecked(self) -> None:
        result = judged(STRANGE_H1, answer(ORIGIN, platforms=None))
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PLATFORMS_UNKNOWN)

    def test_unsigned_registry_h1_is_unchecked(self) -> None:
        origin = answer(ORIGIN, (h1("d"), reported(DARWIN, shape=ListShape.PACKAGES)), platforms=[LINUX, DARWIN])
        result = judged(h1("d"), origin)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.OBSERVATION, "darwin_arm64", "unsigned")
        assert has_reason(result, ReasonKind.HINT, "for darwin_arm64")

    def test_a_report_that_the_package_contradicts_is_not_believed(self) -> None:
        origin = origin_with(LINUX)
        lying = answer(
            ORIGIN,
            *origin.observations,
            (STRANGE_H1, reported(LINUX, shape=ListShape.PACKAGES)),
            platforms=[LINUX],
            lists=origin.lists,
            packages=origin.packages,
        )
        result = judged(STRANGE_H1, lying)
        assert result.verdict is Verdict.UNEXPLAINED
        assert "this h1 does not match" in texts(result)

    def test_a_package_that_failed_its_own_sources_check_does_not_vouch(self) -> None:
        origin = answer(
            ORIGIN,
            (h1("x"), computed(LINUX, package_zh=zh("x"), refused="the bytes are not those of SHA256SUMS")),
            platforms=[LINUX],
            packages=[package(LINUX, client_refusal="archive has incorrect checksum")],
        )
        result = judged(h1("x"), origin)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.PACKAGE_UNUSABLE, "linux_amd64", "archive has incorrect checksum")

    def test_an_origin_that_is_down_leaves_an_h1_unchecked_until_it_answers(self) -> None:
        result = judged(h1("linux_amd64"), DOWN)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.HINT, "check again")

    def test_hint_for_wrong_registry_hash_names_no_mirror(self) -> None:
        origin = origin_with(LINUX)
        lie = (STRANGE_H1, reported(LINUX, shape=ListShape.PACKAGES))
        lying = answer(ORIGIN, *origin.observations, lie, platforms=[LINUX], lists=origin.lists)
        assert "administrator" not in texts(judged(STRANGE_H1, lying))


class TestMirrorBesideTheOrigin:
    def test_mismatched_mirror_package_does_not_confirm_h1(self) -> None:
        mirror = answer(
            MIRROR,
            (STRANGE_ZH, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)),
            (STRANGE_H1, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)),
            platforms=[LINUX],
        )
        assert judged(STRANGE_ZH, origin_with(LINUX), mirror).verdict is Verdict.DISOWNED
        result = judged(STRANGE_H1, origin_with(LINUX), mirror)
        assert result.verdict is Verdict.UNEXPLAINED
        assert "serves is not in the checksums" in texts(result)

    def test_a_mirror_with_the_origins_own_bytes_confirms_an_h1_without_the_origins_package(self) -> None:
        mirror = answer(
            MIRROR, (h1("linux_amd64"), computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))), platforms=[LINUX]
        )
        assert judged(h1("linux_amd64"), origin_with(listed_too=[LINUX]), mirror).verdict is Verdict.CONFIRMED

    def test_unpacked_mirror_does_not_override_origin(self) -> None:
        folder = answer(FOLDER, (STRANGE_H1, computed(LINUX, source=FOLDER, basis=Basis.DIRECTORY)), platforms=[LINUX])
        assert judged(STRANGE_H1, origin_with(listed_too=[LINUX]), folder).verdict is Verdict.UNCHECKED
        result = judged(STRANGE_H1, origin_with(LINUX), folder)
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.OBSERVATION, "linux_amd64 directory", FOLDER.id)

    def test_an_origin_that_is_down_does_not_let_the_mirror_confirm(self) -> None:
        mirror = answer(MIRROR, (STRANGE_ZH, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)), platforms=[LINUX])
        assert judged(STRANGE_ZH, DOWN, mirror).verdict is Verdict.UNCHECKED

    def test_a_mirror_alone_confirms_what_it_gives_out(self) -> None:
        mirror = answer(MIRROR, (STRANGE_ZH, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)), platforms=[LINUX])
        assert judged(STRANGE_ZH, mirror).verdict is Verdict.CONFIRMED

    def test_a_release_that_the_origin_does_not_know_is_the_mirrors_to_confirm(self) -> None:
        mirror = answer(MIRROR, (STRANGE_ZH, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)), platforms=[LINUX])
        assert judged(STRANGE_ZH, GONE, mirror).verdict is Verdict.CONFIRMED

    def test_unmatched_hash_of_mirror_only_release_is_unexplained(self) -> None:
        result = judged(STRANGE_ZH, GONE, answer(MIRROR, (h1("m"), computed(LINUX, source=MIRROR)), platforms=[LINUX]))
        assert result.verdict is Verdict.UNEXPLAINED
        assert has_reason(result, ReasonKind.NO_EVIDENCE, "does not have acme/widget 1.2.3")

    def test_unavailable_mirror_leaves_unknown_release_unchecked(self) -> None:
        unreachable = answer(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        result = judged(STRANGE_H1, GONE, unreachable)
        assert result.verdict is Verdict.UNCHECKED
        assert has_reason(result, ReasonKind.SOURCE_FAILED, "mirror", "timed out")

    def test_a_mirrors_platform_that_was_not_downloaded_keeps_it_open_too(self) -> None:
        result = judged(STRANGE_H1, GONE, answer(MIRROR, platforms=[LINUX]))
        assert result.verdict is Verdict.UNCHECKED

    def test_a_mirror_that_has_nothing_either_speaks_against_nothing(self) -> None:
        mirror = answer(MIRROR, outcome=Outcome.NOT_THERE, platforms=None)
        assert judged(STRANGE_H1, GONE, mirror).verdict is Verdict.UNCHECKED


class TestHashesThatCanNeverMatch:
    @table("answers", [(origin_with(LINUX),), ()])
    @table("text", ["zh:" + "A" * 64, "zh:abc", "h1:short", "h1:" + "_" * 43 + "="])
    def test_malformed_hash_is_unexplained(self, text: str, answers: tuple[SourceResult, ...]) -> None:
        result = judged(Hash(text), *answers)
        assert result.verdict is Verdict.UNEXPLAINED
        assert result.reasons[0].kind is ReasonKind.MALFORMED_HASH
        assert has_reason(result, ReasonKind.HINT, "remove")
        assert not has_reason(result, ReasonKind.HINT, "newer")

    def test_unknown_scheme_is_unchecked(self) -> None:
        result = judged(Hash("h9:abc"), origin_with(LINUX))
        assert result.verdict is Verdict.UNCHECKED
        assert result.reasons[0].kind is ReasonKind.MALFORMED_HASH
        assert has_reason(result, ReasonKind.HINT, "newer")

    def test_it_is_never_new(self) -> None:
        release = audit(answer(MIRROR, (Hash("h9:abc"), listed(LINUX))))
        assert offered(Hash("h9:abc"), release, recorded="by mistake").verdict is Verdict.OFFERED


class TestUnlocked:
    def test_selected_and_confirmed_hash_is_new(self) -> None:
        result = offered(zh("linux_amd64"), audit(origin_with(LINUX)), recorded="signed by a key")
        assert result.verdict is Verdict.NEW
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "signed by a key")

    def test_unselected_hash_is_offered(self) -> None:
        release = audit(answer(ORIGIN, (h1("d"), reported(DARWIN, shape=ListShape.HASHES)), platforms=[DARWIN]))
        result = offered(h1("d"), release)
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.NOT_SELECTED)

    def test_mismatched_mirror_hash_is_only_offered(self) -> None:
        mirror = answer(MIRROR, (STRANGE_H1, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)))
        result = offered(STRANGE_H1, audit(origin_with(LINUX), mirror), recorded="computed from the package")
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "serves is not in the checksums")

    def test_a_hash_that_the_signed_list_lacks_is_offered(self) -> None:
        origin = answer(
            ORIGIN, (STRANGE_ZH, reported(LINUX, shape=ListShape.PACKAGES)), platforms=[LINUX], lists=[zh_list(zh("a"))]
        )
        result = offered(STRANGE_ZH, audit(origin), recorded="reported by the default registry")
        assert result.verdict is Verdict.OFFERED
        assert has_reason(result, ReasonKind.CLIENT_WOULD_RECORD, "signed checksums")

    def test_an_unverified_mirror_hash_is_offered_while_the_origin_is_down(self) -> None:
        mirror = answer(MIRROR, (STRANGE_H1, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)))
        assert offered(STRANGE_H1, audit(DOWN, mirror), recorded="computed").verdict is Verdict.OFFERED
        assert offered(STRANGE_H1, audit(mirror), recorded="computed").verdict is Verdict.NEW

    def test_reported_h1_is_new_only_if_checked_reports_match(self) -> None:
        report = (h1("darwin_arm64"), reported(DARWIN, shape=ListShape.PACKAGES))
        correct = (h1("linux_amd64"), reported(LINUX, shape=ListShape.PACKAGES))
        incorrect = (STRANGE_H1, reported(LINUX, shape=ListShape.PACKAGES))
        base = origin_with(LINUX, listed_too=[DARWIN])

        def with_reports(*reports: tuple[Hash, Observation]) -> Audit:
            origin = answer(ORIGIN, *base.observations, *reports, platforms=[LINUX, DARWIN], lists=base.lists)
            return audit(origin, address=DEFAULT_HOST_ADDRESS)

        assert offered(h1("darwin_arm64"), with_reports(report, correct), recorded="reported").verdict is Verdict.NEW
        mismatched = offered(h1("darwin_arm64"), with_reports(report, incorrect), recorded="reported")
        assert mismatched.verdict is Verdict.OFFERED
        assert "incorrect h1 for linux_amd64" in texts(mismatched)
        no_downloads = audit(answer(ORIGIN, report, correct, platforms=[LINUX, DARWIN], lists=base.lists))
        unverified = offered(h1("darwin_arm64"), no_downloads, recorded="reported")
        assert unverified.verdict is Verdict.OFFERED
        assert "could not be verified" in texts(unverified)

    def test_a_listed_zh_is_no_report_that_has_to_be_held_against_a_package(self) -> None:
        report = (h1("darwin_arm64"), reported(DARWIN, shape=ListShape.PACKAGES))
        release = audit(answer(ORIGIN, report, (zh("l"), reported(LINUX)), platforms=[LINUX, DARWIN]))
        assert offered(h1("darwin_arm64"), release, recorded="reported").verdict is Verdict.NEW

    def test_a_refused_signature_does_not_make_a_hash_new(self) -> None:
        release = audit(answer(ORIGIN, (zh("a"), signed(refused="expired keys are refused"))))
        assert offered(zh("a"), release).verdict is Verdict.OFFERED
