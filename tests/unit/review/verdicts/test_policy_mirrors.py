"""A mirror that the policy trusts can confirm hashes in place of the origin, but only when it is queried."""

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
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    package,
    reported,
    trusted,
    zh,
)
from builders.policies import STRANGER, key, mirror, policy, signed_by
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file, review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape, Observation, ReportedByTrustedMirror
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceRef, SourceResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import build_evidence as under
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.reasons import ReasonKind, Tone
from lockwarden.core.review.verdicts.rules import Evaluation, Verdict, evaluate_locked_hash, evaluate_unlocked_hash
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

TRUSTING = policy(mirror())
UNKNOWN = (zh("nobody"), h1("nobody"))
REBUILT = (zh("rebuilt"), h1("rebuilt"))
DOWN = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="connection refused", platforms=None)
NOT_FOUND = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)


def serve(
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
    return make_source_result(source, *observations, platforms=[*platforms, *listed_too])


def evaluate(hash_: Hash, *sources: SourceResult, rules: Policy = TRUSTING) -> Evaluation:
    return evaluate_locked_hash(hash_, under(apply_policy(rules, audit(*sources)), frozenset({LINUX})))


def get_verdict(hash_: Hash, *sources: SourceResult, rules: Policy = TRUSTING) -> Verdict:
    return evaluate(hash_, *sources, rules=rules).verdict


def explain(hash_: Hash, *sources: SourceResult, rules: Policy = TRUSTING) -> str:
    return "\n".join(reason.text for reason in evaluate(hash_, *sources, rules=rules).reasons)


def run_review(audit_result: Audit, *locked: Hash, rules: Policy = TRUSTING) -> Review:
    return review(locked, audit_result, standards=build_context(policy=rules))


class TestTrustedMirror:
    def test_trusted_package_mismatch_is_a_warning(self) -> None:
        audit_result = audit(origin_with(LINUX), serve(LINUX, seed="rebuilt"))
        assert run_review(audit_result, *REBUILT, rules=NO_POLICY).exit_code is ExitCode.FINDINGS
        result = run_review(audit_result, *REBUILT)
        assert {row.verdict for row in result.providers[0].rows if row.locked} == {Verdict.CONFIRMED}
        (problem,) = result.providers[0].problems
        assert (problem.code, problem.severity) == ("other-bytes", Severity.WARNING)
        assert ".lockwarden.hcl line 6" in problem.message
        assert "registry.example.test" in problem.message
        assert result.exit_code is ExitCode.OK

    @pytest.mark.parametrize("others_first", [True, False])
    def test_sources_with_same_location_are_both_trusted(self, others_first: bool) -> None:
        duplicate = replace(MIRROR, id="mirror-2")
        sources = (serve(LINUX), serve(LINUX, source=duplicate))
        audit_result = audit(*(reversed(sources) if others_first else sources))
        assert set(apply_policy(TRUSTING, audit_result).trusted_mirrors) == {MIRROR.id, duplicate.id}

    def test_reason_cites_the_trusting_rule(self) -> None:
        assert ".lockwarden.hcl line 6 trusts this mirror" in explain(zh("linux_amd64"), serve(LINUX))

    def test_origin_signature_is_still_accepted(self) -> None:
        assert get_verdict(zh("linux_amd64"), origin_with(LINUX), serve(LINUX, seed="rebuilt")) is Verdict.CONFIRMED

    def test_unknown_hash_fails_after_all_packages_are_checked(self) -> None:
        assert get_verdict(UNKNOWN[0], origin_with(LINUX), serve(LINUX, seed="rebuilt")) is Verdict.DISOWNED
        assert get_verdict(UNKNOWN[1], origin_with(LINUX), serve(LINUX, seed="rebuilt")) is Verdict.UNEXPLAINED
        text = explain(UNKNOWN[1], origin_with(LINUX), serve(LINUX, seed="rebuilt"))
        assert "neither mirror nor registry.example.test" in text

    def test_origin_is_optional(self) -> None:
        assert get_verdict(UNKNOWN[0], serve(LINUX)) is Verdict.UNEXPLAINED
        assert "mirror has no package" in explain(UNKNOWN[0], serve(LINUX))
        assert "darwin_arm64" in explain(UNKNOWN[0], serve(LINUX, listed_too=(DARWIN,)))

    @pytest.mark.parametrize("unknown", UNKNOWN)
    def test_undownloaded_package_leaves_hash_unchecked(self, unknown: Hash) -> None:
        sources = (origin_with(LINUX), serve(LINUX, seed="rebuilt", listed_too=(DARWIN,)))
        assert get_verdict(unknown, *sources) is Verdict.UNCHECKED
        reason = evaluate(unknown, *sources).reasons[0]
        assert (reason.kind, reason.platform) == (ReasonKind.PACKAGE_NOT_DOWNLOADED, DARWIN)
        assert "every platform" in explain(unknown, *sources)

    @pytest.mark.parametrize("unknown", UNKNOWN)
    def test_unavailable_mirror_leaves_hash_unchecked(self, unknown: Hash) -> None:
        unavailable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        assert get_verdict(unknown, origin_with(LINUX), unavailable) is Verdict.UNCHECKED
        reason, hint = evaluate(unknown, origin_with(LINUX), unavailable).reasons
        assert (reason.kind, reason.source) == (ReasonKind.SOURCE_FAILED, "mirror")
        assert "timed out" in reason.text
        assert "check again" in hint.text

    def test_unavailable_mirror_leaves_contradicted_hash_unchecked(self) -> None:
        origin = origin_with(LINUX)
        claim = (zh("claimed"), reported(DARWIN, shape=ListShape.PACKAGES))
        source = replace(origin, observations=(*origin.observations, claim))
        unavailable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="timed out", platforms=None)
        assert get_verdict(zh("claimed"), source, rules=NO_POLICY) is Verdict.DISOWNED
        assert get_verdict(zh("claimed"), source, unavailable) is Verdict.UNCHECKED

    @pytest.mark.parametrize("unknown", UNKNOWN)
    def test_unconfigured_mirror_leaves_hash_unchecked(self, unknown: Hash) -> None:
        text = explain(unknown, origin_with(LINUX))
        assert get_verdict(unknown, origin_with(LINUX)) is Verdict.UNCHECKED
        assert MIRROR.location in text
        assert ".lockwarden.hcl line 6" in text
        assert [reason.kind for reason in evaluate(unknown, origin_with(LINUX)).reasons] == [
            ReasonKind.SOURCE_NOT_CONFIGURED,
            ReasonKind.HINT,
        ]

    def test_origin_decides_if_mirror_lacks_release(self) -> None:
        absent = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
        assert get_verdict(UNKNOWN[0], origin_with(LINUX), absent) is Verdict.DISOWNED
        assert get_verdict(UNKNOWN[0], absent) is Verdict.UNCHECKED
        assert "--with-origin" in explain(UNKNOWN[0], absent)
        assert get_verdict(UNKNOWN[0], NOT_FOUND, absent) is Verdict.UNCHECKED

    def test_package_that_mismatches_its_listing_confirms_nothing(self) -> None:
        broken = serve(LINUX, refused="the package matches none of the listed hashes")
        assert get_verdict(zh("linux_amd64"), broken) is Verdict.UNCHECKED

    def test_trust_applies_only_to_matching_providers(self) -> None:
        other = policy(mirror(providers="registry.example.test/other/*"))
        sources = (origin_with(LINUX), serve(LINUX, seed="rebuilt"))
        assert get_verdict(REBUILT[0], *sources, rules=other) is get_verdict(REBUILT[0], *sources, rules=NO_POLICY)
        assert get_verdict(UNKNOWN[0], origin_with(LINUX), rules=other) is Verdict.DISOWNED

    def test_origin_is_not_treated_as_a_mirror(self) -> None:
        assert apply_policy(policy(mirror(ORIGIN.location)), audit(origin_with(LINUX))).trusted_mirrors == {}


class TestListedHashes:
    def make_mirror(
        self, *listings: tuple[Hash, Observation], matches: bool = True, client_refusal: str = ""
    ) -> SourceResult:
        promised = [zh("linux_amd64")] if matches else []
        downloaded = package(LINUX, zh=zh("linux_amd64"), promised=promised, client_refusal=client_refusal)
        observation = computed(LINUX, source=MIRROR, package_zh=zh("linux_amd64"))
        return make_source_result(
            MIRROR,
            (zh("linux_amd64"), observation),
            *listings,
            platforms=[LINUX, DARWIN],
            packages=[downloaded],
        )

    def test_listing_is_accepted_after_a_package_matches(self) -> None:
        source = self.make_mirror((zh("darwin_arm64"), listed(DARWIN)))
        assert get_verdict(zh("darwin_arm64"), source) is Verdict.CONFIRMED
        assert "trusted mirror" in explain(zh("darwin_arm64"), source)
        assert get_verdict(zh("darwin_arm64"), source, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_listed_hash_on_default_host_is_new_only_if_trusted(self) -> None:
        """Policy and command-line trust select the same hashes, and `trusted = false` overrides the command line."""

        def evaluate_claim(claim: Observation, rules: Policy) -> Verdict:
            audit_result = audit(self.make_mirror((zh("darwin_arm64"), claim)), address=DEFAULT_HOST_ADDRESS)
            initial = Review.start(
                lock_file(entry_text(address=str(DEFAULT_HOST_ADDRESS))),
                settings=ClientSettings(),
                platforms=[LINUX],
                context=build_context(policy=rules),
            )
            rows = initial.with_audit(audit_result).providers[0].rows
            return next(row.verdict for row in rows if row.hash == zh("darwin_arm64"))

        assert evaluate_claim(listed(DARWIN), TRUSTING) is Verdict.NEW
        assert evaluate_claim(listed(DARWIN), NO_POLICY) is Verdict.OFFERED
        assert evaluate_claim(trusted(DARWIN), NO_POLICY) is Verdict.NEW
        assert evaluate_claim(trusted(DARWIN), policy(mirror(trusted=False))) is Verdict.OFFERED

    def test_disposition_records_trusted_mirror(self) -> None:
        audit_result = audit(self.make_mirror((zh("darwin_arm64"), listed(DARWIN))))
        row = next(row for row in run_review(audit_result).providers[0].rows if row.hash == zh("darwin_arm64"))
        assert row.disposition.reported_by_trusted_mirror

    @pytest.mark.parametrize(("kept", "client_refusal"), [(False, ""), (True, "the mirror lists “x”, no hash")])
    def test_listing_is_unchecked_until_a_package_matches(self, kept: bool, client_refusal: str) -> None:
        source = self.make_mirror((zh("darwin_arm64"), listed(DARWIN)), matches=kept, client_refusal=client_refusal)
        assert get_verdict(zh("darwin_arm64"), source) is Verdict.UNCHECKED
        assert "trusts this mirror" not in explain(zh("darwin_arm64"), source)
        folder = make_source_result(FOLDER, (h1("x"), computed(DARWIN, source=FOLDER, package_zh=zh("darwin_arm64"))))
        assert get_verdict(h1("x"), source, folder) is Verdict.UNCHECKED

    def test_listing_contradicted_by_its_package_is_not_accepted(self) -> None:
        source = self.make_mirror(
            (h1("lie"), listed(LINUX, refused="the package that the mirror gives out has another"))
        )
        assert get_verdict(h1("lie"), source) is Verdict.UNCHECKED

    @pytest.mark.parametrize("platform", [DARWIN, None])
    def test_hash_listed_only_by_mirror_warns(self, platform: Platform | None) -> None:
        audit_result = audit(origin_with(LINUX, DARWIN), self.make_mirror((zh("planted"), listed(platform))))
        result = run_review(audit_result, zh("planted"))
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
        result = run_review(audit(origin_with(LINUX, DARWIN), self.make_mirror(*lies)), zh("linux_amd64"))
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
    def test_matching_unverifiable_or_rejected_listing_does_not_warn(self, listing: tuple[Hash, Observation]) -> None:
        result = run_review(audit(origin_with(LINUX, DARWIN), self.make_mirror(listing)), zh("linux_amd64"))
        assert result.providers[0].problems == ()

    def test_no_listing_warning_without_origin_checksums(self) -> None:
        source = self.make_mirror((zh("planted"), listed(DARWIN)))
        for origin in (DOWN, NOT_FOUND):
            codes = {problem.code for problem in run_review(audit(origin, source)).providers[0].problems}
            assert "mirror-lists-other" not in codes


class TestDistrustedMirror:
    RULES = policy(mirror(trusted=False))

    def test_policy_overrides_command_line_trust(self) -> None:
        source = make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(zh("a"), source, rules=NO_POLICY) is Verdict.CONFIRMED
        assert get_verdict(zh("a"), source, rules=self.RULES) is Verdict.UNCHECKED
        assert "not proof" in explain(zh("a"), source, rules=self.RULES)

    def test_distrust_applies_with_duplicate_sources(self) -> None:
        duplicate = replace(MIRROR, id="mirror-2")
        source = make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(zh("a"), source, serve(DARWIN, source=duplicate), rules=self.RULES) is Verdict.UNCHECKED

    def test_disposition_omits_distrusted_mirror(self) -> None:
        audit_result = audit(make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX]))
        (row,) = run_review(audit_result, rules=self.RULES).providers[0].rows
        assert not row.disposition.reported_by_trusted_mirror

    def test_computed_hashes_are_still_confirmed(self) -> None:
        assert get_verdict(zh("linux_amd64"), serve(LINUX), rules=self.RULES) is Verdict.CONFIRMED

    def test_distrusted_mirror_need_not_be_queried(self) -> None:
        assert get_verdict(UNKNOWN[0], origin_with(LINUX), rules=self.RULES) is Verdict.DISOWNED

    def test_first_matching_rule_wins(self) -> None:
        source = make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        distrust_first = policy(mirror(trusted=False, line=6), mirror(line=9))
        trust_first = policy(mirror(line=6), mirror(trusted=False, line=9))
        assert get_verdict(zh("a"), source, rules=distrust_first) is Verdict.UNCHECKED
        assert get_verdict(zh("a"), source, rules=trust_first) is Verdict.CONFIRMED
        assert ".lockwarden.hcl line 6 trusts this mirror" in explain(zh("a"), source, rules=trust_first)


class TestUntrustedMirrorWithTrustedMirror:
    """The trusted mirror is authoritative, like the origin registry."""

    OTHER = serve(LINUX, seed="other", source=FOLDER)

    def test_different_package_is_unexplained(self) -> None:
        assert get_verdict(zh("other"), self.OTHER, rules=NO_POLICY) is Verdict.CONFIRMED
        assert get_verdict(zh("other"), serve(LINUX), self.OTHER) is Verdict.UNEXPLAINED

    def test_identical_package_is_confirmed(self) -> None:
        folder = make_source_result(FOLDER, (h1("x"), computed(LINUX, source=FOLDER, package_zh=zh("linux_amd64"))))
        assert get_verdict(h1("x"), serve(LINUX), folder) is Verdict.CONFIRMED

    def test_unpacked_directory_cannot_be_matched_by_archive(self) -> None:
        folder = make_source_result(FOLDER, (h1("x"), computed(LINUX, source=FOLDER)), platforms=[LINUX])
        assert get_verdict(h1("x"), serve(LINUX), folder) is Verdict.UNEXPLAINED

    @pytest.mark.parametrize("outcome", [Outcome.NO_ANSWER, Outcome.NOT_ASKED])
    def test_hash_is_unchecked_if_trusted_mirror_is_unavailable(self, outcome: Outcome) -> None:
        unavailable = make_source_result(MIRROR, outcome=outcome, detail="timed out", platforms=None)
        assert get_verdict(zh("other"), unavailable, self.OTHER) is Verdict.UNCHECKED

    def test_hash_is_unchecked_if_trusted_mirror_is_not_configured(self) -> None:
        assert get_verdict(zh("other"), self.OTHER) is Verdict.UNCHECKED

    def test_other_mirror_confirms_if_trusted_mirror_lacks_release(self) -> None:
        absent = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, platforms=None)
        assert get_verdict(zh("other"), absent, self.OTHER) is Verdict.CONFIRMED

    def test_trusted_mirror_decides_if_origin_lacks_release(self) -> None:
        partial = serve(LINUX, seed="other", source=FOLDER, listed_too=(DARWIN,))
        assert get_verdict(UNKNOWN[1], NOT_FOUND, serve(LINUX), partial) is Verdict.UNEXPLAINED
        assert get_verdict(UNKNOWN[1], NOT_FOUND, partial, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_hashes_from_other_mirrors_are_only_offered(self) -> None:
        def evaluate_unlocked(*sources: SourceResult, rules: Policy = TRUSTING) -> Evaluation:
            evidence = under(apply_policy(rules, audit(*sources)), frozenset({LINUX}))
            return evaluate_unlocked_hash(zh("other"), evidence, recorded="computed")

        assert evaluate_unlocked(self.OTHER, rules=NO_POLICY).verdict is Verdict.NEW
        evaluation = evaluate_unlocked(serve(LINUX), self.OTHER)
        assert evaluation.verdict is Verdict.OFFERED
        assert "not confirmed by mirror" in evaluation.reasons[0].text
        missing = evaluate_unlocked(self.OTHER)
        assert missing.verdict is Verdict.OFFERED
        assert "not confirmed by the trusted mirror" in missing.reasons[0].text


class TestCommandLineTrust:
    """`trust_all_hashes` applies when there is no authoritative source, and never overrides the origin."""

    def test_listing_is_accepted_if_origin_is_unqueried_or_lacks_release(self) -> None:
        source = make_source_result(MIRROR, (h1("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(h1("a"), source, rules=NO_POLICY) is Verdict.CONFIRMED
        assert get_verdict(h1("a"), NOT_FOUND, source, rules=NO_POLICY) is Verdict.CONFIRMED

    @pytest.mark.parametrize("origin", [DOWN, origin_with(listed_too=[LINUX])], ids=["down", "answered"])
    def test_listed_h1_is_unchecked_if_origin_is_queried(self, origin: SourceResult) -> None:
        source = make_source_result(MIRROR, (h1("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(h1("a"), origin, source, rules=NO_POLICY) is Verdict.UNCHECKED

    def test_zh_not_listed_by_origin_is_disowned(self) -> None:
        source = make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(zh("a"), origin_with(LINUX), source, rules=NO_POLICY) is Verdict.DISOWNED

    def test_zh_in_unsigned_origin_list_is_confirmed_by_both(self) -> None:
        source = make_source_result(MIRROR, (zh("linux_amd64"), trusted(LINUX)), platforms=[LINUX])
        reasons = evaluate(zh("linux_amd64"), origin_with(LINUX, authenticated=False), source, rules=NO_POLICY).reasons
        assert [reason.tone for reason in reasons if "listed by" in reason.text] == [Tone.FOR, Tone.FOR]

    def test_mirror_trusted_by_policy_takes_precedence(self) -> None:
        rules = policy(mirror(FOLDER.location))
        source = make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX])
        assert get_verdict(zh("a"), serve(LINUX, source=FOLDER), source, rules=rules) is Verdict.UNEXPLAINED


class TestKeysAndMirrorsTogether:
    RULES = policy(key(), mirror())

    def test_trusted_mirror_needs_no_key(self) -> None:
        sources = (signed_by(FINGERPRINT, downloaded=[LINUX]), serve(LINUX, seed="rebuilt"))
        assert get_verdict(REBUILT[0], *sources, rules=self.RULES) is Verdict.CONFIRMED

    def test_key_change_is_still_reported(self) -> None:
        audit_result = audit(signed_by(STRANGER, downloaded=[LINUX]), serve(LINUX))
        assert apply_policy(self.RULES, audit_result).alarmed

    def test_mirror_only_release_cannot_satisfy_a_pinned_key(self) -> None:
        partial = serve(LINUX, listed_too=(DARWIN,))
        assert get_verdict(zh("linux_amd64"), NOT_FOUND, partial, rules=policy(key())) is Verdict.UNEXPLAINED

    def test_result_without_listings_keeps_its_observations(self) -> None:
        audit_result = audit(serve(LINUX))
        assert apply_policy(TRUSTING, audit_result).audit.observations == audit_result.observations
        assert not any(
            isinstance(seen, ReportedByTrustedMirror)
            for observation in apply_policy(TRUSTING, audit_result).audit.observations.values()
            for seen in observation
        )
