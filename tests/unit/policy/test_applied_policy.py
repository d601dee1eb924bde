"""Applying pinned keys to an audit. Signatures by other keys do not confirm hashes."""

from __future__ import annotations

import pytest
from builders.audits import (
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    SUMS,
    answer,
    audit,
    computed,
    h1,
    listed,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import (
    LINUX_SUMS,
    STRANGER,
    key,
    policy,
    signed_by,
    two_documents,
)
from builders.review_errors import find_top_error
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.evidence.observations import ListShape
from lockwarden.core.evidence.source_answers import Audit, DocumentSignature, Outcome, Problem, SourceResult
from lockwarden.core.policy.applied_policy import AppliedPolicy, apply_policy
from lockwarden.core.policy.model import NO_POLICY, Policy
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.review.context import build_evidence as under
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.signing_keys import Conclusion, ConclusionKind, SignatureState

PINNED = policy(key())
LOCKED = (zh("linux_amd64"), h1("linux_amd64"), zh("darwin_arm64"), h1("darwin_arm64"))


def verdict(hash_: Hash, known: Audit, rules: Policy = PINNED) -> Verdict:
    return evaluate_locked_hash(hash_, under(apply_policy(rules, known), frozenset({LINUX}))).verdict


def why(hash_: Hash, known: Audit, rules: Policy = PINNED) -> str:
    reasons = evaluate_locked_hash(hash_, under(apply_policy(rules, known), frozenset({LINUX}))).reasons
    return "\n".join(reason.text for reason in reasons)


def problems(known: Audit, rules: Policy = PINNED) -> tuple[Problem, ...]:
    return apply_policy(rules, known).problems


def held(known: Audit, *locked: Hash, rules: Policy = PINNED) -> Review:
    return review(locked, known, platforms=[LINUX, DARWIN], standards=ReviewContext(policy=rules))


class TestWithoutAPolicy:
    def test_nothing_changes(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert apply_policy(NO_POLICY, release) == AppliedPolicy(before_policy=release, audit=release)

    def test_rules_for_other_providers_change_nothing_either(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        other = policy(key(providers="registry.example.test/other/*"))
        assert apply_policy(other, release) == AppliedPolicy(before_policy=release, audit=release)


class TestTheKeyThatIsNamed:
    def test_what_it_signed_counts_and_the_rule_is_named(self) -> None:
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX], listed_too=[DARWIN]))
        assert {verdict(hash_, release) for hash_ in LOCKED[:3]} == {Verdict.CONFIRMED}
        assert problems(release) == ()
        assert ".lockwarden.hcl line 1 trusts this key" in why(zh("linux_amd64"), release)

    def test_a_strange_hash_is_disowned_as_without_the_policy(self) -> None:
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert verdict(zh("nobody"), release) is Verdict.DISOWNED
        assert verdict(h1("nobody"), release) is Verdict.UNEXPLAINED

    def test_a_subkeys_signature_is_its_primary_keys(self) -> None:
        by_subkey = signed(LINUX, signing_fingerprint=STRANGER)
        release = audit(answer(ORIGIN, (zh("linux_amd64"), by_subkey), platforms=[LINUX]))
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED
        assert problems(release) == ()

    def test_naming_the_subkey_does_not_name_the_key(self) -> None:
        by_subkey = signed(LINUX, signing_fingerprint=STRANGER)
        release = audit(answer(ORIGIN, (zh("linux_amd64"), by_subkey), platforms=[LINUX]))
        assert apply_policy(policy(key(STRANGER)), release).alarmed

    def test_one_pinned_signer_is_enough(self) -> None:
        release = audit(signed_by(STRANGER, FINGERPRINT, downloaded=[LINUX]))
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.CONFIRMED}
        assert problems(release) == ()
        assert "not pinned" in why(zh("linux_amd64"), release)

    def test_any_of_several_named_keys_will_do(self) -> None:
        rules = policy(key(STRANGER, line=1), key(line=6))
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert verdict(zh("linux_amd64"), release, rules) is Verdict.CONFIRMED
        assert ".lockwarden.hcl line 6 trusts this key" in why(zh("linux_amd64"), release, rules)

    def test_a_key_that_two_rules_name_is_trusted_by_the_first(self) -> None:
        rules = policy(key(line=2), key(line=9))
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert apply_policy(rules, release).trusted_keys[FINGERPRINT].line == 2

    @pytest.mark.parametrize("state", [SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE])
    def test_expired_since_it_signed_still_counts(self, state: SignatureState) -> None:
        release = audit(answer(ORIGIN, (zh("linux_amd64"), signed(LINUX, state=state)), platforms=[LINUX]))
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED
        assert problems(release) == ()


class TestAnotherKey:
    """A1: the registry consistently re-signs the release with a different key that has the same user ID."""

    def test_nothing_is_green_the_alarm_is_on_top_and_the_exit_code_is_one(self) -> None:
        result = held(audit(signed_by(STRANGER, downloaded=[LINUX, DARWIN])), *LOCKED)
        (provider,) = result.providers
        assert {row.verdict for row in provider.rows} == {Verdict.UNEXPLAINED}
        assert provider.problems[0].code == "key-changed"
        assert provider.key_changed
        assert provider.sort_key[0] == 0
        assert find_top_error(result) == (provider, provider.problems[0])
        assert result.exit_code is ExitCode.FINDINGS

    def test_key_change_names_fingerprints_owner_and_rule(self) -> None:
        (alarm,) = problems(audit(signed_by(STRANGER, downloaded=[LINUX])))
        assert STRANGER in alarm.message
        assert ".lockwarden.hcl line 1" in alarm.message
        assert f"{FINGERPRINT} (Example Releases)" in alarm.message
        assert alarm.code == "key-changed"
        assert "publisher" in alarm.hint

    def test_rules_without_an_owner_are_named_by_their_keys_and_lines(self) -> None:
        rules = policy(
            key("A" * 40, line=1, owner=""), key("B" * 40, line=5, owner=""), key("C" * 40, line=9, owner="")
        )
        (alarm,) = problems(audit(signed_by(STRANGER, downloaded=[LINUX])), rules)
        assert "lines 1, 5 and 9" in alarm.message
        assert " or ".join(letter * 40 for letter in "ABC") in alarm.message

    def test_each_refused_hash_names_the_rule(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert "not pinned for the provider in the policy (.lockwarden.hcl line 1)" in why(LOCKED[0], release)
        assert "not signed by a pinned key (.lockwarden.hcl line 1)" in why(LOCKED[1], release)

    def test_a_key_with_the_same_id_is_another_key(self) -> None:
        """A17: keys are matched by full fingerprint."""
        twin = "F" * 24 + FINGERPRINT[-16:]
        release = audit(signed_by(twin, downloaded=[LINUX]))
        assert apply_policy(PINNED, release).alarmed
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNEXPLAINED}

    def test_a_signature_of_the_named_key_that_does_not_count_lends_nothing_to_the_strangers(self) -> None:
        origin = signed_by(STRANGER, downloaded=[LINUX])
        revoked = (zh("linux_amd64"), signed(LINUX, state=SignatureState.REVOKED, document=LINUX_SUMS))
        release = audit(replace(origin, observations=(*origin.observations, revoked)))
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNEXPLAINED}
        assert apply_policy(PINNED, release).alarmed

    def test_an_unsigned_archive_of_a_platform_whose_other_archive_is_signed_does_not_count(self) -> None:
        signature = (zh("linux_amd64"), signed(LINUX))
        other = (zh("other"), reported(LINUX))
        release = audit(answer(ORIGIN, signature, other, platforms=[LINUX]))
        assert verdict(zh("other"), release, NO_POLICY) is Verdict.CONFIRMED
        assert verdict(zh("other"), release) is Verdict.UNCHECKED

    def test_h1_without_pinned_signature_is_unexplained(self) -> None:
        release = audit(signed_by(STRANGER, listed_too=[LINUX]))
        assert verdict(h1("linux_amd64"), release) is Verdict.UNEXPLAINED
        assert "pinned key" in why(h1("linux_amd64"), release)

    def test_without_a_pinned_key_an_unsigned_release_is_open_until_it_is_downloaded(self) -> None:
        assert verdict(h1("linux_amd64"), audit(signed_by(listed_too=[LINUX])), NO_POLICY) is Verdict.UNCHECKED

    def test_what_was_downloaded_and_refused_is_not_open_though_no_file_name_tells_its_platform(self) -> None:
        signature = (zh("odd"), signed(None, fingerprint=STRANGER))
        download = (h1("odd"), computed(LINUX, package_zh=zh("odd")))
        release = audit(answer(ORIGIN, signature, download, platforms=[LINUX], lists=[zh_list(zh("odd"))]))
        assert verdict(h1("another"), release) is Verdict.UNEXPLAINED

    @pytest.mark.parametrize("report", [(h1("linux_amd64"), ListShape.PACKAGES), (zh("odd"), ListShape.PACKAGES)])
    def test_a_signed_archive_whose_file_name_tells_no_platform_may_be_of_any(
        self, report: tuple[Hash, ListShape]
    ) -> None:
        reports = (report[0], reported(LINUX, shape=report[1]))
        release = audit(
            answer(ORIGIN, (zh("odd"), signed(None)), reports, platforms=[LINUX], lists=[zh_list(zh("odd"))])
        )
        assert verdict(h1("linux_amd64"), release) is Verdict.UNCHECKED

    def test_the_disposition_tells_who_signed_whatever_the_policy_makes_of_it(self) -> None:
        row = held(audit(signed_by(STRANGER, downloaded=[LINUX])), LOCKED[0]).providers[0].rows[0]
        assert row.disposition.signed_by_fingerprints == {STRANGER}
        assert row.disposition.verified_locally

    def test_unlisted_hash_mentions_the_pinned_key(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert verdict(zh("nobody"), release) is Verdict.UNEXPLAINED
        assert "pinned key" in why(zh("nobody"), release)

    def test_a_package_that_the_pins_refuse_gives_no_new_hash(self) -> None:
        result = held(audit(signed_by(STRANGER, downloaded=[LINUX]), address=DEFAULT_HOST_ADDRESS))
        assert result.counts.get(Verdict.NEW) is None

    def test_a_mirrors_package_gives_no_new_hash_when_the_origin_is_not_asked(self) -> None:
        from_mirror = computed(LINUX, source=MIRROR, package_zh=zh("a"))
        release = audit(answer(MIRROR, (zh("a"), from_mirror), (h1("a"), from_mirror), platforms=[LINUX]))
        evidence = under(apply_policy(PINNED, release), frozenset({LINUX}))
        assert not evidence.confirms(h1("a"))
        assert verdict(h1("a"), release) is Verdict.UNCHECKED
        assert problems(release) == ()

    def test_a_mirror_that_the_command_line_trusts_does_not_replace_the_key(self) -> None:
        release = audit(answer(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX]))
        assert verdict(zh("a"), release) is Verdict.UNCHECKED
        assert "does not trust this mirror" in why(zh("a"), release)

    def test_nothing_of_it_is_approved_in_bulk(self) -> None:
        release = audit(two_documents([FINGERPRINT], [STRANGER], LINUX))
        result = held(release, zh("linux_amd64"))
        assert result.counts[Verdict.NEW] == 1
        assert result.list_suggestions(result.providers) == ()


class TestTheList:
    def test_only_the_named_key_is_told_as_the_signer_of_what_disowns_a_hash(self) -> None:
        release = audit(signed_by(FINGERPRINT, STRANGER, downloaded=[LINUX]))
        evidence = under(apply_policy(PINNED, release), frozenset({LINUX}))
        lines = evaluate_locked_hash(zh("nobody"), evidence).reasons[0].evidence
        assert [line for line in lines if line.startswith("signed by")] == [f"signed by {FINGERPRINT[-16:]}"]

    def test_a_list_that_was_not_authenticated_never_becomes_so(self) -> None:
        lists = [zh_list(zh("linux_amd64"), authenticated=False)]
        release = audit(answer(ORIGIN, (zh("linux_amd64"), signed(LINUX)), platforms=[LINUX], lists=lists))
        assert verdict(zh("nobody"), release) is Verdict.UNEXPLAINED


class TestTwoDocuments:
    """A registry with one SHA256SUMS for each platform."""

    KNOWN = audit(two_documents([FINGERPRINT], [STRANGER], LINUX, DARWIN))

    def test_what_the_pinned_key_signed_counts_and_the_rest_does_not(self) -> None:
        assert [verdict(hash_, self.KNOWN) for hash_ in LOCKED] == [
            Verdict.CONFIRMED,
            Verdict.CONFIRMED,
            Verdict.UNEXPLAINED,
            Verdict.UNEXPLAINED,
        ]

    def test_one_document_by_a_stranger_is_the_alarm(self) -> None:
        (alarm,) = problems(self.KNOWN)
        assert alarm.code == "key-changed"

    def test_the_list_is_not_said_to_be_signed_as_a_whole_so_it_disowns_nothing(self) -> None:
        assert verdict(zh("nobody"), self.KNOWN, NO_POLICY) is Verdict.DISOWNED
        assert verdict(zh("nobody"), self.KNOWN) is Verdict.UNEXPLAINED

    def test_an_unsigned_second_document_is_no_alarm_and_counts_for_nothing(self) -> None:
        release = audit(two_documents([FINGERPRINT], [], LINUX, DARWIN))
        assert problems(release) == ()
        assert verdict(zh("darwin_arm64"), release) is Verdict.UNEXPLAINED
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED

    def test_a_list_that_names_no_document_is_not_covered(self) -> None:
        origin = answer(ORIGIN, (zh("a"), signed(LINUX)), platforms=[LINUX], lists=[zh_list(zh("a"), documents=())])
        assert verdict(zh("nobody"), audit(origin)) is Verdict.UNEXPLAINED

    def test_a_registry_report_counts_for_platforms_whose_archive_a_pinned_key_signed(self) -> None:
        origin = two_documents([FINGERPRINT], [STRANGER])
        reports = [(h1(str(platform)), reported(platform, shape=ListShape.PACKAGES)) for platform in (LINUX, DARWIN)]
        release = audit(replace(origin, observations=(*origin.observations, *reports)))
        observations = apply_policy(PINNED, release).audit.observations
        assert [observation.vouches for observation in observations[h1("linux_amd64")]] == [True]
        assert [observation.vouches for observation in observations[h1("darwin_arm64")]] == [False]

    def test_a_report_without_a_platform_is_held_against_nothing_and_does_not_count(self) -> None:
        origin = two_documents([FINGERPRINT], [FINGERPRINT])
        flat = (h1("linux_amd64"), reported(None, shape=ListShape.HASHES))
        release = audit(replace(origin, observations=(*origin.observations, flat)))
        assert [obs.vouches for obs in apply_policy(PINNED, release).audit.observations[h1("linux_amd64")]] == [False]

    def test_an_archive_of_a_mirror_counts_only_when_a_pinned_key_signed_it(self) -> None:
        downloads = [
            (h1(str(platform)), computed(platform, source=MIRROR, package_zh=zh(str(platform))))
            for platform in (LINUX, DARWIN)
        ]
        release = audit(two_documents([FINGERPRINT], [STRANGER]), answer(MIRROR, *downloads, platforms=[LINUX, DARWIN]))
        assert verdict(h1("linux_amd64"), release) is Verdict.CONFIRMED
        assert verdict(h1("darwin_arm64"), release) is Verdict.UNCHECKED  # it could belong to the other platform

    def test_a_folder_without_archives_never_counts(self) -> None:
        release = audit(answer(MIRROR, (h1("a"), computed(LINUX, source=MIRROR)), platforms=[LINUX]))
        assert not under(apply_policy(PINNED, release), frozenset()).confirms(h1("a"))


class TestNoSignatureThatCounts:
    def test_missing_pinned_key_is_an_error(self) -> None:
        release = audit(signed_by(downloaded=[LINUX]), address=DEFAULT_HOST_ADDRESS)
        (problem,) = problems(release)
        assert problem.code == "pinned-key-missing"
        assert FINGERPRINT in problem.message
        assert ".lockwarden.hcl line 1" in problem.message
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNEXPLAINED}
        assert not apply_policy(PINNED, release).alarmed

    def test_bad_signature_by_other_key_reports_missing_pin(self) -> None:
        bad = signed(LINUX, state=SignatureState.BAD, fingerprint=STRANGER)
        (problem,) = problems(audit(answer(ORIGIN, (zh("linux_amd64"), bad), platforms=[LINUX])))
        assert problem.code == "pinned-key-missing"
        assert "not signed" in problem.message

    @table(
        ("observation", "message"),
        [
            (signed(LINUX, state=SignatureState.REVOKED), "revoked key"),
            (signed(LINUX, state=SignatureState.BAD), "bad signature"),
            (signed(LINUX, state=SignatureState.EXPIRED_KEY, valid_when_signed=False), "expired key"),
            (signed(LINUX, refused="it names files of other providers only"), "it names files of other providers only"),
        ],
    )
    def test_invalid_signature_by_pinned_key_gives_the_reason(self, observation: object, message: str) -> None:
        release = audit(answer(ORIGIN, (zh("linux_amd64"), observation), platforms=[LINUX]))  # type: ignore[arg-type]
        (problem,) = problems(release)
        assert problem.code == "pinned-key-missing"
        assert FINGERPRINT in problem.message
        assert message in problem.message
        assert verdict(zh("linux_amd64"), release) is not Verdict.CONFIRMED
        assert ("trusts this key" in why(zh("linux_amd64"), release)) is not message.startswith("it names")

    @table(
        "origin",
        [
            answer(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None),
            answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None),
            answer(ORIGIN, (h1("a"), reported(LINUX, shape=ListShape.PACKAGES)), platforms=[LINUX]),
            answer(ORIGIN, platforms=[LINUX]),
        ],
        ids=["down", "gone", "list not had", "nothing had"],
    )
    def test_a_list_that_could_not_be_had_is_no_missing_key(self, origin: SourceResult) -> None:
        assert problems(audit(origin)) == ()

    def test_a_list_that_is_empty_was_had(self) -> None:
        assert [problem.code for problem in problems(audit(answer(ORIGIN, lists=[zh_list()])))] == [
            "pinned-key-missing"
        ]

    def test_a_document_whose_signature_was_judged_was_had(self) -> None:
        signature = DocumentSignature(
            document=SUMS, judgements=(), issuers=(), conclusion=Conclusion(kind=ConclusionKind.REFUSED)
        )
        release = audit(replace(answer(ORIGIN), signatures=(signature,)))
        assert [problem.code for problem in problems(release)] == ["pinned-key-missing"]

    def test_a_claim_of_a_mirror_stays_a_claim(self) -> None:
        release = audit(answer(MIRROR, (zh("a"), listed(LINUX)), platforms=[LINUX]))
        assert apply_policy(PINNED, release).audit.observations == release.observations

    def test_what_was_refused_before_keeps_its_own_reason(self) -> None:
        observation = computed(LINUX, package_zh=zh("a"), refused="its bytes are not what SHA256SUMS lists")
        release = audit(answer(ORIGIN, (zh("a"), observation), platforms=[LINUX]))
        assert apply_policy(PINNED, release).audit.observations[zh("a")] == (observation,)
