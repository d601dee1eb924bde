"""Verdicts for unsigned hashes that the origin reports outside its checksum lists."""

from __future__ import annotations

from builders.audits import (
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    answer,
    audit,
    computed,
    h1,
    origin_with,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.tables import table

from lockwarden.core.evidence.observations import ListShape, Observation
from lockwarden.core.evidence.source_answers import Audit, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.hashes import Hash

STRANGE_ZH = zh("nobody made this")
STRANGE_H1 = h1("nobody made this")


def judged(hash_: Hash, *source_answers: SourceResult) -> Evaluation:
    return evaluate_locked_hash(hash_, Evidence(audit(*source_answers), frozenset({LINUX})))


def offered(hash_: Hash, known: Audit, recorded: str = "") -> Evaluation:
    return evaluate_unlocked_hash(hash_, Evidence(known, frozenset({LINUX})), recorded=recorded)


def texts(judgement: Evaluation) -> str:
    return "\n".join(reason.text for reason in judgement.reasons)


class TestUnsignedClaims:
    CLAIM = (STRANGE_ZH, reported(WINDOWS, shape=ListShape.PACKAGES))

    def known(
        self, *, complete: bool = True, authenticated: bool = True, claim: Observation | None = None
    ) -> SourceResult:
        origin = origin_with(LINUX, listed_too=[DARWIN], authenticated=authenticated)
        lists = [zh_list(zh("linux_amd64"), zh("darwin_arm64"), complete=complete, authenticated=authenticated)]
        observations = (*origin.observations, (STRANGE_ZH, claim) if claim else self.CLAIM)
        return answer(ORIGIN, *observations, platforms=[LINUX, DARWIN], lists=lists, packages=origin.packages)

    @table(
        ("complete", "authenticated", "verdict"),
        [
            (True, True, Verdict.DISOWNED),
            (False, True, Verdict.UNCHECKED),
            (True, False, Verdict.UNEXPLAINED),
            (False, False, Verdict.UNCHECKED),
        ],
    )
    def test_a_zh_that_no_list_has_is_never_confirmed(
        self, complete: bool, authenticated: bool, verdict: Verdict
    ) -> None:
        assert judged(STRANGE_ZH, self.known(complete=complete, authenticated=authenticated)).verdict is verdict

    def test_unlisted_zh_is_only_offered(self) -> None:
        result = offered(STRANGE_ZH, audit(self.known(complete=False)), recorded="reported by the registry")
        assert result.verdict is Verdict.OFFERED
        assert "not in any checksum list" in texts(result)

    def test_without_any_list_they_confirm_nothing(self) -> None:
        assert judged(STRANGE_ZH, answer(ORIGIN, self.CLAIM, platforms=[LINUX])).verdict is Verdict.UNCHECKED

    def test_a_package_that_the_origin_gives_out_and_its_signed_lists_lack_confirms_nothing(self) -> None:
        served = computed(WINDOWS, package_zh=STRANGE_ZH)
        origin = self.known(claim=served, complete=False)
        result = answer(
            ORIGIN,
            *origin.observations,
            (STRANGE_H1, served),
            platforms=[LINUX, DARWIN, WINDOWS],
            lists=origin.lists,
        )
        assert judged(STRANGE_ZH, result).verdict is Verdict.UNCHECKED
        assert judged(STRANGE_H1, result).verdict is Verdict.UNCHECKED

    def test_an_archive_that_the_list_names_and_refuses_is_no_authority_for_a_mirrors(self) -> None:
        """SHA256SUMS has two lines for one file. The malicious line is listed but not accepted."""
        twice = (STRANGE_ZH, signed(LINUX, refused="the registry lists several hashes"))
        origin = answer(ORIGIN, twice, platforms=[LINUX], lists=[zh_list(STRANGE_ZH)])
        mirror = answer(MIRROR, (STRANGE_H1, computed(LINUX, source=MIRROR, package_zh=STRANGE_ZH)), platforms=[LINUX])
        assert judged(STRANGE_H1, origin, mirror).verdict is not Verdict.CONFIRMED
