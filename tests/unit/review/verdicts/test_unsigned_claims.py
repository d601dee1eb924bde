"""Verdicts for unsigned hashes that the origin reports outside its checksum lists."""

from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.tables import table

from lockwarden.core.authentication.evidence.observations import ListShape, Observation
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.hashes import Hash

UNKNOWN_ZH = zh("nobody made this")
UNKNOWN_H1 = h1("nobody made this")


def evaluate(hash_: Hash, *source_answers: SourceResult) -> Evaluation:
    return evaluate_locked_hash(hash_, Evidence(audit(*source_answers), frozenset({LINUX})))


def evaluate_unlocked(hash_: Hash, release: Audit, recorded: str = "") -> Evaluation:
    return evaluate_unlocked_hash(hash_, Evidence(release, frozenset({LINUX})), recorded=recorded)


def join_reasons(evaluation: Evaluation) -> str:
    return "\n".join(reason.text for reason in evaluation.reasons)


class TestUnsignedClaims:
    CLAIM = (UNKNOWN_ZH, reported(WINDOWS, shape=ListShape.PACKAGES))

    def make_origin(
        self, *, complete: bool = True, authenticated: bool = True, claim: Observation | None = None
    ) -> SourceResult:
        origin = origin_with(LINUX, listed_too=[DARWIN], authenticated=authenticated)
        lists = [zh_list(zh("linux_amd64"), zh("darwin_arm64"), complete=complete, authenticated=authenticated)]
        observations = (*origin.observations, (UNKNOWN_ZH, claim) if claim else self.CLAIM)
        return make_source_result(
            ORIGIN, *observations, platforms=[LINUX, DARWIN], lists=lists, packages=origin.packages
        )

    @table(
        ("complete", "authenticated", "verdict"),
        [
            (True, True, Verdict.DISOWNED),
            (False, True, Verdict.UNCHECKED),
            (True, False, Verdict.UNEXPLAINED),
            (False, False, Verdict.UNCHECKED),
        ],
    )
    def test_unlisted_zh_is_never_confirmed(self, complete: bool, authenticated: bool, verdict: Verdict) -> None:
        assert evaluate(UNKNOWN_ZH, self.make_origin(complete=complete, authenticated=authenticated)).verdict is verdict

    def test_unlisted_zh_is_only_offered(self) -> None:
        result = evaluate_unlocked(
            UNKNOWN_ZH, audit(self.make_origin(complete=False)), recorded="reported by the registry"
        )
        assert result.verdict is Verdict.OFFERED
        assert "not in any checksum list" in join_reasons(result)

    def test_claim_without_checksum_list_is_unchecked(self) -> None:
        assert (
            evaluate(UNKNOWN_ZH, make_source_result(ORIGIN, self.CLAIM, platforms=[LINUX])).verdict is Verdict.UNCHECKED
        )

    def test_served_but_unlisted_package_is_unchecked(self) -> None:
        served = computed(WINDOWS, package_zh=UNKNOWN_ZH)
        origin = self.make_origin(claim=served, complete=False)
        result = make_source_result(
            ORIGIN,
            *origin.observations,
            (UNKNOWN_H1, served),
            platforms=[LINUX, DARWIN, WINDOWS],
            lists=origin.lists,
        )
        assert evaluate(UNKNOWN_ZH, result).verdict is Verdict.UNCHECKED
        assert evaluate(UNKNOWN_H1, result).verdict is Verdict.UNCHECKED

    def test_rejected_checksum_does_not_confirm_mirror_package(self) -> None:
        """SHA256SUMS has two lines for one file. The malicious line is listed but not accepted."""
        twice = (UNKNOWN_ZH, signed(LINUX, refused="the registry lists several hashes"))
        origin = make_source_result(ORIGIN, twice, platforms=[LINUX], lists=[zh_list(UNKNOWN_ZH)])
        mirror = make_source_result(
            MIRROR, (UNKNOWN_H1, computed(LINUX, source=MIRROR, package_zh=UNKNOWN_ZH)), platforms=[LINUX]
        )
        assert evaluate(UNKNOWN_H1, origin, mirror).verdict is not Verdict.CONFIRMED
