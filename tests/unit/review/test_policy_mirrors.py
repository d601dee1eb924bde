"""A mirror that the policy trusts can confirm hashes in place of the origin, but only when it is queried."""

from __future__ import annotations

import pytest
from builders.audits import (
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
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
    trusted,
    zh,
)
from builders.policies import STRANGER, key, mirror, policy, signed_by
from builders.reviews import entry_text, lock_file, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.evidence.observations import ListShape, Observation, ReportedByTrustedMirror
from lockwarden.core.evidence.source_answers import Audit, Outcome, SourceRef, SourceResult
from lockwarden.core.policy.applied_policy import apply_policy
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.context import build_evidence as under
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

TRUSTING = policy(mirror())
STRANGE = (zh("nobody"), h1("nobody"))
REBUILT = (zh("rebuilt"), h1("rebuilt"))
DOWN = answer(ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", platforms=None)
GONE = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)


def giving(
    *platforms: Platform,
    seed: str = "",
    source: SourceRef = MIRROR,
    listed_too: tuple[Platform, ...] = (),
    refused: str = "",
) -> SourceResult:
    """Build a mirror result that serves the origin's packages, or different ones if `seed` is set."""
    observations = [
        (
            make(seed or str(platform)),
            computed(platform, source=source, package_zh=zh(seed or str(platform)), refused=refused),
        )
        for platform in platforms
        for make in (zh, h1)
    ]
    return answer(source, *observations, platforms=[*platforms, *listed_too])


def judged(hash_: Hash, *source_answers: SourceResult, rules: Policy = TRUSTING) -> Evaluation:
    return evaluate_locked_hash(hash_, under(apply_policy(rules, audit(*source_answers)), frozenset({LINUX})))


def verdict(hash_: Hash, *source_answers: SourceResult, rules: Policy = TRUSTING) -> Verdict:
    return judged(hash_, *source_answers, rules=rules).verdict


def why(hash_: Hash, *source_answers: SourceResult, rules: Policy = TRUSTING) -> str:
    return "\n".join(reason.text for reason in judged(hash_, *source_answers, rules=rules).reasons)


def held(known: Audit, *locked: Hash, rules: Policy = TRUSTING) -> Review:
    return review(locked, known, standards=ReviewContext(policy=rules))


class TestAMirrorInTheOriginsPlace:
    def test_trusted_package_mismatch_is_a_warning(self) -> None:
        audit_result = audit(origin_with(LINUX), giving(LINUX, seed="rebuilt"))
        assert held(audit_result, *REBUILT, rules=NO_POLICY).exit_code is ExitCode.FINDINGS
        result = held(audit_result, *REBUILT)
        assert {row.verdict for row in result.providers[0].rows if row.locked} == {Verdict.CONFIRMED}
        (problem,) = result.providers[0].problems
        assert (problem.code, problem.severity) == ("other-bytes", Severity.WARNING)
        assert ".lockwarden.hcl line 6" in problem.message
        assert "registry.example.test" in problem.message
        assert result.exit_code is ExitCode.OK

    @pytest.mark.parametrize("others_first", [True, False])
    def test_each_of_two_sources_that_lead_to_one_place_has_the_trust_of_that_place(self, others_first: bool) -> None:
        duplicate = replace(MIRROR, id="mirror-2")
        sources = (giving(LINUX), giving(LINUX, source=duplicate))
        audit_result = audit(*(reversed(sources) if others_first else sources))
        assert set(apply_policy(TRUSTING, audit_result).trusted_mirrors) == {MIRROR.id, duplicate.id}

    def test_the_rule_that_trusts_it_is_named(self) -> None:
        assert ".lockwarden.hcl line 6 trusts this mirror" in why(zh("linux_amd64"), giving(LINUX))

    def test_what_the_origin_signs_counts_beside_it(self) -> None:
        assert verdict(zh("linux_amd64"), origin_with(LINUX), giving(LINUX, seed="rebuilt")) is Verdict.CONFIRMED

    def test_unknown_hash_fails_after_all_packages_are_checked(self) -> None:
        assert verdict(STRANGE[0], origin_with(LINUX), giving(LINUX, seed="rebuilt")) is Verdict.DISOWNED
        assert verdict(STRANGE[1], origin_with(LINUX), giving(LINUX, seed="rebuilt")) is Verdict.UNEXPLAINED
        text = why(STRANGE[1], origin_with(LINUX), giving(LINUX, seed="rebuilt"))
        assert "neither mirror nor registry.example.test" in text

    def test_origin_is_optional(self) -> None:
        assert verdict(STRANGE[0], giving(LINUX)) is Verdict.UNEXPLAINED
        assert "mirror has no package" in why(STRANGE[0], giving(LINUX))
        assert "darwin_arm64" in why(STRANGE[0], giving(LINUX, listed_too=(DARWIN,)))

    @pytest.mark.parametrize("unknown", STRANGE)
    def test_undownloaded_package_leaves_hash_unchecked(self, unknown: Hash) -> None:
        sources = (origin_with(LINUX), giving(LINUX, seed="rebuilt", listed_too=(DARWIN,)))
        assert verdict(unknown, *sources) is Verdict.UNCHECKED
        reason = judged(unknown, *sources).reasons[0]
        assert (reason.kind, reason.platform) == (ReasonKind.PACKAGE_NOT_DOWNLOADED, DARWIN)
        assert "every platform" in why(unknown, *sources)

    @pytest.mark.parametrize("unknown", STRANGE)
    def test_unavailable_mirror_leaves_hash_unchecked(self, unknown: Hash) -> None:
        unavailable = answer(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        assert verdict(unknown, origin_with(LINUX), unavailable) is Verdict.UNCHECKED
        reason, hint = judged(unknown, origin_with(LINUX), unavailable).reasons
        assert (reason.kind, reason.source) == (ReasonKind.SOURCE_FAILED, "mirror")
        assert "timed out" in reason.text
        assert "check again" in hint.text

    def test_its_silence_lends_no_weight_to_what_the_origin_contradicts_itself(self) -> None:
        origin = origin_with(LINUX)
        claim = (zh("claimed"), reported(DARWIN, shape=ListShape.PACKAGES))
        source = replace(origin, observations=(*origin.observations, claim))
        unavailable = answer(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        assert verdict(zh("claimed"), source, rules=NO_POLICY) is Verdict.DISOWNED
        assert verdict(zh("claimed"), source, unavailable) is Verdict.UNCHECKED

    @pytest.mark.parametrize("unknown", STRANGE)
    def test_unconfigured_mirror_leaves_hash_unchecked(self, unknown: Hash) -> None:
        text = why(unknown, origin_with(LINUX))
        assert verdict(unknown, origin_with(LINUX)) is Verdict.UNCHECKED
        assert MIRROR.location in text
        assert ".lockwarden.hcl line 6" in text
        assert [reason.kind for reason in judged(unknown, origin_with(LINUX)).reasons] == [
            ReasonKind.SOURCE_NOT_CONFIGURED,
            ReasonKind.HINT,
        ]

    def test_origin_decides_if_mirror_lacks_release(self) -> None:
        absent = answer(MIRROR, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
        assert verdict(STRANGE[0], origin_with(LINUX), absent) is Verdict.DISOWNED
        assert verdict(STRANGE[0], absent) is Verdict.UNCHECKED
        assert "--with-origin" in why(STRANGE[0], absent)
        assert verdict(STRANGE[0], GONE, absent) is Verdict.UNCHECKED

    def test_packages_that_break_its_own_promise_vouch_for_nothing(self) -> None:
        broken = giving(LINUX, refused="the package matches none of the listed hashes")
        assert verdict(zh("linux_amd64"), broken) is Verdict.UNCHECKED

    def test_it_vouches_for_the_providers_of_its_rule_and_no_others(self) -> None:
        other = policy(mirror(providers="registry.example.test/other/*"))
        sources = (origin_with(LINUX), giving(LINUX, seed="rebuilt"))
        assert verdict(REBUILT[0], *sources, rules=other) is verdict(REBUILT[0], *sources, rules=NO_POLICY)
        assert verdict(STRANGE[0], origin_with(LINUX), rules=other) is Verdict.DISOWNED

    def test_the_origin_itself_is_no_mirror(self) -> None:
        assert apply_policy(policy(mirror(ORIGIN.location)), audit(origin_with(LINUX))).trusted_mirrors == {}


class TestWhatItLists:
    def promising(
        self, *listings: tuple[Hash, Observation], kept: bool = True, client_refusal: str = ""
    ) -> SourceResult:
        promised = [zh("linux_amd64")] if kept else []
        downloaded = package(LINUX, zh=zh("linux_amd64"), promised=promised, client_refusal=client_refusal)
        observation = computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))
        return answer(
            MIRROR,
            (zh("linux_amd64"), observation),
            *listings,
            platforms=[LINUX, DARWIN],
            packages=[downloaded],
        )

    def test_listing_is_accepted_after_a_package_matches(self) -> None:
        source = self.promising((zh("darwin_arm64"), listed(DARWIN)))
        assert verdict(zh("darwin_arm64"), source) is Verdict.CONFIRMED
        assert "trusted mirror" in why(zh("darwin_arm64"), source)
        assert verdict(zh("darwin_arm64"), source, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_on_the_default_host_a_listed_hash_is_new_where_the_mirror_is_trusted_and_only_there(self) -> None:
        """Policy and command-line trust select the same hashes, and `trusted = false` overrides the command line."""

        def evaluate_claim(claim: Observation, rules: Policy) -> Verdict:
            audit_result = audit(self.promising((zh("darwin_arm64"), claim)), address=DEFAULT_HOST_ADDRESS)
            initial = Review.start(
                lock_file(entry_text(address=str(DEFAULT_HOST_ADDRESS))),
                settings=ClientSettings(),
                platforms=[LINUX],
                context=ReviewContext(policy=rules),
            )
            rows = initial.with_audit(audit_result).providers[0].rows
            return next(row.verdict for row in rows if row.hash == zh("darwin_arm64"))

        assert evaluate_claim(listed(DARWIN), TRUSTING) is Verdict.NEW
        assert evaluate_claim(listed(DARWIN), NO_POLICY) is Verdict.OFFERED
        assert evaluate_claim(trusted(DARWIN), NO_POLICY) is Verdict.NEW
        assert evaluate_claim(trusted(DARWIN), policy(mirror(trusted=False))) is Verdict.OFFERED

    def test_it_is_reported_by_a_trusted_mirror_in_the_disposition_too(self) -> None:
        audit_result = audit(self.promising((zh("darwin_arm64"), listed(DARWIN))))
        row = next(row for row in held(audit_result).providers[0].rows if row.hash == zh("darwin_arm64"))
        assert row.disposition.reported_by_trusted_mirror

    @pytest.mark.parametrize(("kept", "client_refusal"), [(False, ""), (True, "the mirror lists “x”, no hash")])
    def test_it_stays_a_claim_while_no_package_keeps_a_promise(self, kept: bool, client_refusal: str) -> None:
        source = self.promising((zh("darwin_arm64"), listed(DARWIN)), kept=kept, client_refusal=client_refusal)
        assert verdict(zh("darwin_arm64"), source) is Verdict.UNCHECKED
        assert "trusts this mirror" not in why(zh("darwin_arm64"), source)
        folder = answer(FOLDER, (h1("x"), computed(DARWIN, source=FOLDER, package_zh=zh("darwin_arm64"))))
        assert verdict(h1("x"), source, folder) is Verdict.UNCHECKED

    def test_a_listed_hash_that_its_own_package_does_not_have_never_counts(self) -> None:
        source = self.promising((h1("lie"), listed(LINUX, refused="the package that the mirror gives out has another")))
        assert verdict(h1("lie"), source) is Verdict.UNCHECKED

    @pytest.mark.parametrize("platform", [DARWIN, None])
    def test_hash_listed_only_by_mirror_warns(self, platform: Platform | None) -> None:
        audit_result = audit(origin_with(LINUX, DARWIN), self.promising((zh("planted"), listed(platform))))
        result = held(audit_result, zh("planted"))
        assert result.exit_code is ExitCode.OK
        (problem,) = result.providers[0].problems
        assert (problem.code, problem.severity) == ("mirror-lists-other", Severity.WARNING)
        assert str(zh("planted")) in problem.message
        assert (str(DARWIN) in problem.message) is (platform is not None)
        assert ("--platform" in problem.hint) is (platform is not None)
        assert ".lockwarden.hcl line 6" in problem.message
        assert "registry.example.test" in problem.message

    def test_many_mirror_only_hashes_are_summarized(self) -> None:
        lies = [(h1(f"planted {number}"), listed(DARWIN)) for number in range(5)]
        result = held(audit(origin_with(LINUX, DARWIN), self.promising(*lies)), zh("linux_amd64"))
        assert [problem.code for problem in result.providers[0].problems] == ["mirror-lists-other"]
        assert "and 2 more" in result.providers[0].problems[0].message
        assert "darwin_arm64" in result.providers[0].problems[0].message

    @table(
        "listing",
        [
            (zh("darwin_arm64"), listed(DARWIN)),
            (h1("darwin_arm64"), listed(DARWIN)),
            (h1("of a package that the origin was not asked for"), listed(WINDOWS)),
            (zh("planted"), listed(LINUX, refused="the package that the mirror gives out has another")),
        ],
    )
    def test_what_the_origin_has_cannot_have_or_what_does_not_count_is_no_difference(
        self, listing: tuple[Hash, Observation]
    ) -> None:
        result = held(audit(origin_with(LINUX, DARWIN), self.promising(listing)), zh("linux_amd64"))
        assert result.providers[0].problems == ()

    def test_without_the_origins_list_there_is_nothing_to_differ_from(self) -> None:
        source = self.promising((zh("planted"), listed(DARWIN)))
        for origin in (DOWN, GONE):
            codes = {problem.code for problem in held(audit(origin, source)).providers[0].problems}
            assert "mirror-lists-other" not in codes


class TestTrustTakenBack:
    RULES = policy(mirror(trusted=False))

    def test_policy_overrides_command_line_trust(self) -> None:
        source = answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(zh("a"), source, rules=NO_POLICY) is Verdict.CONFIRMED
        assert verdict(zh("a"), source, rules=self.RULES) is Verdict.UNCHECKED
        assert "not proof" in why(zh("a"), source, rules=self.RULES)

    def test_it_is_taken_back_from_each_of_two_sources_that_lead_there(self) -> None:
        duplicate = replace(MIRROR, id="mirror-2")
        source = answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(zh("a"), source, giving(DARWIN, source=duplicate), rules=self.RULES) is Verdict.UNCHECKED

    def test_the_disposition_forgets_it_too(self) -> None:
        audit_result = audit(answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX]))
        (row,) = held(audit_result, rules=self.RULES).providers[0].rows
        assert not row.disposition.reported_by_trusted_mirror

    def test_what_was_computed_from_its_packages_stays(self) -> None:
        assert verdict(zh("linux_amd64"), giving(LINUX), rules=self.RULES) is Verdict.CONFIRMED

    def test_it_is_no_mirror_that_has_to_be_asked(self) -> None:
        assert verdict(STRANGE[0], origin_with(LINUX), rules=self.RULES) is Verdict.DISOWNED

    def test_the_first_rule_for_a_mirror_counts(self) -> None:
        source = answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        distrust_first = policy(mirror(trusted=False, line=6), mirror(line=9))
        trust_first = policy(mirror(line=6), mirror(trusted=False, line=9))
        assert verdict(zh("a"), source, rules=distrust_first) is Verdict.UNCHECKED
        assert verdict(zh("a"), source, rules=trust_first) is Verdict.CONFIRMED
        assert ".lockwarden.hcl line 6 trusts this mirror" in why(zh("a"), source, rules=trust_first)


class TestOtherMirrorsBesideATrustedOne:
    """The trusted mirror is authoritative, like the origin registry."""

    OTHER = giving(LINUX, seed="other", source=FOLDER)

    def test_other_bytes_of_another_mirror_confirm_nothing(self) -> None:
        assert verdict(zh("other"), self.OTHER, rules=NO_POLICY) is Verdict.CONFIRMED
        assert verdict(zh("other"), giving(LINUX), self.OTHER) is Verdict.UNEXPLAINED

    def test_the_same_bytes_do(self) -> None:
        folder = answer(FOLDER, (h1("x"), computed(LINUX, source=FOLDER, package_zh=zh("linux_amd64"))))
        assert verdict(h1("x"), giving(LINUX), folder) is Verdict.CONFIRMED

    def test_a_directory_has_no_archive_to_compare(self) -> None:
        folder = answer(FOLDER, (h1("x"), computed(LINUX, source=FOLDER)), platforms=[LINUX])
        assert verdict(h1("x"), giving(LINUX), folder) is Verdict.UNEXPLAINED

    @pytest.mark.parametrize("outcome", [Outcome.NO_ANSWER, Outcome.NOT_ASKED])
    def test_while_the_trusted_one_is_silent_they_confirm_nothing(self, outcome: Outcome) -> None:
        unavailable = answer(MIRROR, outcome=outcome, detail="timed out", platforms=None)
        assert verdict(zh("other"), unavailable, self.OTHER) is Verdict.UNCHECKED

    def test_nor_while_it_is_not_among_the_sources(self) -> None:
        assert verdict(zh("other"), self.OTHER) is Verdict.UNCHECKED

    def test_when_it_does_not_have_the_release_they_speak_for_themselves(self) -> None:
        absent = answer(MIRROR, outcome=Outcome.NOT_THERE, platforms=None)
        assert verdict(zh("other"), absent, self.OTHER) is Verdict.CONFIRMED

    def test_when_the_origin_does_not_know_the_release_only_the_trusted_one_is_an_open_question(self) -> None:
        partial = giving(LINUX, seed="other", source=FOLDER, listed_too=(DARWIN,))
        assert verdict(STRANGE[1], GONE, giving(LINUX), partial) is Verdict.UNEXPLAINED
        assert verdict(STRANGE[1], GONE, partial, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_hashes_from_other_mirrors_are_only_offered(self) -> None:
        def evaluate_unlocked(*sources: SourceResult, rules: Policy = TRUSTING) -> Evaluation:
            evidence = under(apply_policy(rules, audit(*sources)), frozenset({LINUX}))
            return evaluate_unlocked_hash(zh("other"), evidence, recorded="computed")

        assert evaluate_unlocked(self.OTHER, rules=NO_POLICY).verdict is Verdict.NEW
        evaluation = evaluate_unlocked(giving(LINUX), self.OTHER)
        assert evaluation.verdict is Verdict.OFFERED
        assert "not confirmed by mirror" in evaluation.reasons[0].text
        missing = evaluate_unlocked(self.OTHER)
        assert missing.verdict is Verdict.OFFERED
        assert "not confirmed by the trusted mirror" in missing.reasons[0].text


class TestTrustOfTheCommandLine:
    """`trust_all_hashes` applies when there is no authoritative source, and never overrides the origin."""

    def test_it_counts_while_the_origin_is_not_asked_or_does_not_know_the_release(self) -> None:
        source = answer(MIRROR, (h1("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(h1("a"), source, rules=NO_POLICY) is Verdict.CONFIRMED
        assert verdict(h1("a"), GONE, source, rules=NO_POLICY) is Verdict.CONFIRMED

    @pytest.mark.parametrize("origin", [DOWN, origin_with(listed_too=[LINUX])], ids=["down", "answered"])
    def test_where_the_origin_is_asked_its_h1_is_a_promise_like_any_other(self, origin: SourceResult) -> None:
        source = answer(MIRROR, (h1("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(h1("a"), origin, source, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_a_zh_that_the_origin_does_not_list_is_disowned_all_the_same(self) -> None:
        source = answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(zh("a"), origin_with(LINUX), source, rules=NO_POLICY) is Verdict.DISOWNED

    def test_a_zh_that_the_origins_unsigned_list_has_is_confirmed_by_both(self) -> None:
        source = answer(MIRROR, (zh("linux_amd64"), trusted(LINUX)), platforms=[LINUX])
        reasons = judged(zh("linux_amd64"), origin_with(LINUX, authenticated=False), source, rules=NO_POLICY).reasons
        assert [reason.tone for reason in reasons if "listed by" in reason.text] == [Tone.FOR, Tone.FOR]

    def test_it_never_counts_against_a_mirror_that_the_policy_trusts(self) -> None:
        rules = policy(mirror(FOLDER.location))
        source = answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert verdict(zh("a"), giving(LINUX, source=FOLDER), source, rules=rules) is Verdict.UNEXPLAINED


class TestKeysAndMirrorsTogether:
    RULES = policy(key(), mirror())

    def test_the_trusted_mirror_needs_no_key(self) -> None:
        sources = (signed_by(FINGERPRINT, downloaded=[LINUX]), giving(LINUX, seed="rebuilt"))
        assert verdict(REBUILT[0], *sources, rules=self.RULES) is Verdict.CONFIRMED

    def test_the_alarm_is_raised_all_the_same(self) -> None:
        audit_result = audit(signed_by(STRANGER, downloaded=[LINUX]), giving(LINUX))
        assert apply_policy(self.RULES, audit_result).alarmed

    def test_a_release_that_the_origin_does_not_know_cannot_be_signed_by_a_pinned_key(self) -> None:
        partial = giving(LINUX, listed_too=(DARWIN,))
        assert verdict(zh("linux_amd64"), GONE, partial, rules=policy(key())) is Verdict.UNEXPLAINED

    def test_a_finding_without_mirrors_keeps_its_observations(self) -> None:
        audit_result = audit(giving(LINUX))
        assert apply_policy(TRUSTING, audit_result).audit.observations == audit_result.observations
        assert not any(
            isinstance(seen, ReportedByTrustedMirror)
            for observation in apply_policy(TRUSTING, audit_result).audit.observations.values()
            for seen in observation
        )
