"""Applying pinned keys to an audit. Signatures by other keys do not confirm hashes."""

import pytest
from builders.audits import (
    DARWIN,
    DEFAULT_HOST_ADDRESS,
    FINGERPRINT,
    LINUX,
    MIRROR,
    ORIGIN,
    SUMS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.policies import LINUX_SUMS, STRANGER, key, policy, signed_by, two_documents
from builders.review_contexts import build_context
from builders.review_errors import find_top_error
from builders.reviews import review
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import Audit, DocumentSignature, Outcome, SourceResult
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind, SignatureState
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import build_evidence as under
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict, evaluate_locked_hash
from lockwarden.core.trust.policy.applied_policy import AppliedPolicy, apply_policy
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem

PINNED = policy(key())
LOCKED = (zh("linux_amd64"), h1("linux_amd64"), zh("darwin_arm64"), h1("darwin_arm64"))


def verdict(hash_: Hash, release: Audit, rules: Policy = PINNED) -> Verdict:
    return evaluate_locked_hash(hash_, under(apply_policy(rules, release), frozenset({LINUX}))).verdict


def explain(hash_: Hash, release: Audit, rules: Policy = PINNED) -> str:
    reasons = evaluate_locked_hash(hash_, under(apply_policy(rules, release), frozenset({LINUX}))).reasons
    return "\n".join(reason.text for reason in reasons)


def problems(release: Audit, rules: Policy = PINNED) -> tuple[Problem, ...]:
    return apply_policy(rules, release).problems


def review_with_policy(release: Audit, *locked: Hash, rules: Policy = PINNED) -> Review:
    return review(locked, release, platforms=[LINUX, DARWIN], standards=build_context(policy=rules))


class TestNoPolicy:
    def test_audit_is_unchanged(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert apply_policy(NO_POLICY, release) == AppliedPolicy(before_policy=release, audit=release)

    def test_rules_for_other_providers_do_not_apply(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        other = policy(key(providers="registry.example.test/other/*"))
        assert apply_policy(other, release) == AppliedPolicy(before_policy=release, audit=release)


class TestPinnedKey:
    def test_signed_hashes_are_confirmed_and_cite_rule(self) -> None:
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX], listed_too=[DARWIN]))
        assert {verdict(hash_, release) for hash_ in LOCKED[:3]} == {Verdict.CONFIRMED}
        assert problems(release) == ()
        assert ".lockwarden.hcl line 1 trusts this key" in explain(zh("linux_amd64"), release)

    def test_unlisted_hashes_keep_their_verdicts(self) -> None:
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert verdict(zh("nobody"), release) is Verdict.DISOWNED
        assert verdict(h1("nobody"), release) is Verdict.UNEXPLAINED

    def test_subkey_signature_matches_primary_key_pin(self) -> None:
        by_subkey = signed(LINUX, signing_fingerprint=STRANGER)
        release = audit(make_source_result(ORIGIN, (zh("linux_amd64"), by_subkey), platforms=[LINUX]))
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED
        assert problems(release) == ()

    def test_pinning_subkey_does_not_pin_primary_key(self) -> None:
        by_subkey = signed(LINUX, signing_fingerprint=STRANGER)
        release = audit(make_source_result(ORIGIN, (zh("linux_amd64"), by_subkey), platforms=[LINUX]))
        assert apply_policy(policy(key(STRANGER)), release).alarmed

    def test_one_pinned_signer_is_enough(self) -> None:
        release = audit(signed_by(STRANGER, FINGERPRINT, downloaded=[LINUX]))
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.CONFIRMED}
        assert problems(release) == ()
        assert "not pinned" in explain(zh("linux_amd64"), release)

    def test_any_pinned_key_is_sufficient(self) -> None:
        rules = policy(key(STRANGER, line=1), key(line=6))
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert verdict(zh("linux_amd64"), release, rules) is Verdict.CONFIRMED
        assert ".lockwarden.hcl line 6 trusts this key" in explain(zh("linux_amd64"), release, rules)

    def test_first_rule_for_key_is_cited(self) -> None:
        rules = policy(key(line=2), key(line=9))
        release = audit(signed_by(FINGERPRINT, downloaded=[LINUX]))
        assert apply_policy(rules, release).trusted_keys[FINGERPRINT].line == 2

    @pytest.mark.parametrize("state", [SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE])
    def test_expiry_after_signing_is_accepted(self, state: SignatureState) -> None:
        release = audit(make_source_result(ORIGIN, (zh("linux_amd64"), signed(LINUX, state=state)), platforms=[LINUX]))
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED
        assert problems(release) == ()


class TestUnpinnedKey:
    """A1: the registry consistently re-signs the release with a different key that has the same user ID."""

    def test_key_change_is_top_error_and_fails_review(self) -> None:
        result = review_with_policy(audit(signed_by(STRANGER, downloaded=[LINUX, DARWIN])), *LOCKED)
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

    def test_ownerless_rules_are_listed_by_fingerprint_and_line(self) -> None:
        rules = policy(
            key("A" * 40, line=1, owner=""), key("B" * 40, line=5, owner=""), key("C" * 40, line=9, owner="")
        )
        (alarm,) = problems(audit(signed_by(STRANGER, downloaded=[LINUX])), rules)
        assert "lines 1, 5 and 9" in alarm.message
        assert " or ".join(letter * 40 for letter in "ABC") in alarm.message

    def test_each_refused_hash_names_the_rule(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert "not pinned for the provider in the policy (.lockwarden.hcl line 1)" in explain(LOCKED[0], release)
        assert "not signed by a pinned key (.lockwarden.hcl line 1)" in explain(LOCKED[1], release)

    def test_key_id_collision_does_not_match_pin(self) -> None:
        """A17: keys are matched by full fingerprint."""
        twin = "F" * 24 + FINGERPRINT[-16:]
        release = audit(signed_by(twin, downloaded=[LINUX]))
        assert apply_policy(PINNED, release).alarmed
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNEXPLAINED}

    def test_revoked_pinned_signature_does_not_hide_key_change(self) -> None:
        origin = signed_by(STRANGER, downloaded=[LINUX])
        revoked = (zh("linux_amd64"), signed(LINUX, state=SignatureState.REVOKED, document=LINUX_SUMS))
        release = audit(replace(origin, observations=(*origin.observations, revoked)))
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNEXPLAINED}
        assert apply_policy(PINNED, release).alarmed

    def test_unsigned_archive_for_signed_platform_is_unchecked(self) -> None:
        signature = (zh("linux_amd64"), signed(LINUX))
        other = (zh("other"), reported(LINUX))
        release = audit(make_source_result(ORIGIN, signature, other, platforms=[LINUX]))
        assert verdict(zh("other"), release, NO_POLICY) is Verdict.CONFIRMED
        assert verdict(zh("other"), release) is Verdict.UNCHECKED

    def test_h1_without_pinned_signature_is_unexplained(self) -> None:
        assert verdict(h1("linux_amd64"), audit(signed_by(STRANGER, listed_too=[LINUX]))) is Verdict.UNCHECKED
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert verdict(h1("linux_amd64"), release) is Verdict.UNEXPLAINED
        assert "pinned key" in explain(h1("linux_amd64"), release)

    def test_unsigned_release_without_pin_is_unchecked(self) -> None:
        assert verdict(h1("linux_amd64"), audit(signed_by(listed_too=[LINUX])), NO_POLICY) is Verdict.UNCHECKED

    def test_h1_is_unexplained_after_download_is_rejected(self) -> None:
        signature = (zh("odd"), signed(None, fingerprint=STRANGER))
        download = (h1("odd"), computed(LINUX, package_zh=zh("odd")))
        release = audit(make_source_result(ORIGIN, signature, download, platforms=[LINUX], lists=[zh_list(zh("odd"))]))
        assert verdict(h1("another"), release) is Verdict.UNEXPLAINED

    @pytest.mark.parametrize("report", [(h1("linux_amd64"), ListShape.PACKAGES), (zh("odd"), ListShape.PACKAGES)])
    def test_signed_archive_without_platform_leaves_h1_unchecked(self, report: tuple[Hash, ListShape]) -> None:
        reports = (report[0], reported(LINUX, shape=report[1]))
        release = audit(
            make_source_result(
                ORIGIN, (zh("odd"), signed(None)), reports, platforms=[LINUX], lists=[zh_list(zh("odd"))]
            )
        )
        assert verdict(h1("linux_amd64"), release) is Verdict.UNCHECKED

    def test_disposition_shows_signer_regardless_of_policy(self) -> None:
        row = review_with_policy(audit(signed_by(STRANGER, downloaded=[LINUX])), LOCKED[0]).providers[0].rows[0]
        assert row.disposition.signed_by_fingerprints == {STRANGER}
        assert row.disposition.verified_locally

    def test_unlisted_hash_mentions_the_pinned_key(self) -> None:
        release = audit(signed_by(STRANGER, downloaded=[LINUX]))
        assert verdict(zh("nobody"), release) is Verdict.UNEXPLAINED
        assert "pinned key" in explain(zh("nobody"), release)

    def test_rejected_package_offers_no_new_hash(self) -> None:
        result = review_with_policy(audit(signed_by(STRANGER, downloaded=[LINUX]), address=DEFAULT_HOST_ADDRESS))
        assert result.counts.get(Verdict.NEW) is None

    def test_mirror_hash_is_unchecked_without_origin(self) -> None:
        from_mirror = computed(LINUX, source=MIRROR, package_zh=zh("a"))
        release = audit(make_source_result(MIRROR, (zh("a"), from_mirror), (h1("a"), from_mirror), platforms=[LINUX]))
        evidence = under(apply_policy(PINNED, release), frozenset({LINUX}))
        assert not evidence.confirms(h1("a"))
        assert verdict(h1("a"), release) is Verdict.UNCHECKED
        assert problems(release) == ()

    def test_command_line_mirror_trust_does_not_override_pin(self) -> None:
        release = audit(make_source_result(MIRROR, (zh("a"), trusted(LINUX)), platforms=[LINUX]))
        assert verdict(zh("a"), release) is Verdict.UNCHECKED
        assert "does not trust this mirror" in explain(zh("a"), release)

    def test_key_change_disables_bulk_approval(self) -> None:
        release = audit(two_documents([FINGERPRINT], [STRANGER], LINUX))
        result = review_with_policy(release, zh("linux_amd64"))
        assert result.counts[Verdict.NEW] == 1
        assert result.list_suggestions(result.providers) == ()


class TestChecksumList:
    def test_disowned_hash_cites_only_pinned_signer(self) -> None:
        release = audit(signed_by(FINGERPRINT, STRANGER, downloaded=[LINUX]))
        evidence = under(apply_policy(PINNED, release), frozenset({LINUX}))
        lines = evaluate_locked_hash(zh("nobody"), evidence).reasons[0].evidence
        assert [line for line in lines if line.startswith("signed by")] == [f"signed by {FINGERPRINT[-16:]}"]

    def test_pin_does_not_authenticate_unauthenticated_list(self) -> None:
        lists = [zh_list(zh("linux_amd64"), authenticated=False)]
        release = audit(make_source_result(ORIGIN, (zh("linux_amd64"), signed(LINUX)), platforms=[LINUX], lists=lists))
        assert verdict(zh("nobody"), release) is Verdict.UNEXPLAINED


class TestTwoDocuments:
    """A registry with one SHA256SUMS for each platform."""

    RELEASE = audit(two_documents([FINGERPRINT], [STRANGER], LINUX, DARWIN))

    def test_only_document_signed_by_pinned_key_confirms(self) -> None:
        assert [verdict(hash_, self.RELEASE) for hash_ in LOCKED] == [
            Verdict.CONFIRMED,
            Verdict.CONFIRMED,
            Verdict.UNEXPLAINED,
            Verdict.UNEXPLAINED,
        ]

    def test_one_unpinned_signer_is_a_key_change(self) -> None:
        (alarm,) = problems(self.RELEASE)
        assert alarm.code == "key-changed"

    def test_partly_trusted_list_does_not_disown_hashes(self) -> None:
        assert verdict(zh("nobody"), self.RELEASE, NO_POLICY) is Verdict.DISOWNED
        assert verdict(zh("nobody"), self.RELEASE) is Verdict.UNEXPLAINED

    def test_unsigned_document_neither_confirms_nor_alarms(self) -> None:
        release = audit(two_documents([FINGERPRINT], [], LINUX, DARWIN))
        assert problems(release) == ()
        assert verdict(zh("darwin_arm64"), release) is Verdict.UNEXPLAINED
        assert verdict(zh("linux_amd64"), release) is Verdict.CONFIRMED

    def test_list_without_documents_does_not_disown_hashes(self) -> None:
        origin = make_source_result(
            ORIGIN, (zh("a"), signed(LINUX)), platforms=[LINUX], lists=[zh_list(zh("a"), documents=())]
        )
        assert verdict(zh("nobody"), audit(origin)) is Verdict.UNEXPLAINED

    def test_reported_h1_requires_pinned_signature_for_platform(self) -> None:
        origin = two_documents([FINGERPRINT], [STRANGER])
        reports = [(h1(str(platform)), reported(platform, shape=ListShape.PACKAGES)) for platform in (LINUX, DARWIN)]
        release = audit(replace(origin, observations=(*origin.observations, *reports)))
        observations = apply_policy(PINNED, release).audit.observations
        assert [observation.vouches for observation in observations[h1("linux_amd64")]] == [True]
        assert [observation.vouches for observation in observations[h1("darwin_arm64")]] == [False]

    def test_reported_h1_without_platform_is_not_trusted(self) -> None:
        origin = two_documents([FINGERPRINT], [FINGERPRINT])
        flat = (h1("linux_amd64"), reported(None, shape=ListShape.HASHES))
        release = audit(replace(origin, observations=(*origin.observations, flat)))
        assert [obs.vouches for obs in apply_policy(PINNED, release).audit.observations[h1("linux_amd64")]] == [False]

    def test_mirror_archive_requires_pinned_signature(self) -> None:
        downloads = [
            (h1(str(platform)), computed(platform, source=MIRROR, package_zh=zh(str(platform))))
            for platform in (LINUX, DARWIN)
        ]
        release = audit(
            two_documents([FINGERPRINT], [STRANGER]), make_source_result(MIRROR, *downloads, platforms=[LINUX, DARWIN])
        )
        assert verdict(h1("linux_amd64"), release) is Verdict.CONFIRMED
        assert verdict(h1("darwin_arm64"), release) is Verdict.UNEXPLAINED

    def test_unpacked_package_does_not_confirm_h1(self) -> None:
        release = audit(make_source_result(MIRROR, (h1("a"), computed(LINUX, source=MIRROR)), platforms=[LINUX]))
        assert not under(apply_policy(PINNED, release), frozenset()).confirms(h1("a"))


class TestNoValidSignature:
    def test_missing_pinned_key_is_an_error(self) -> None:
        release = audit(signed_by(downloaded=[LINUX]), address=DEFAULT_HOST_ADDRESS)
        (problem,) = problems(release)
        assert problem.code == "pinned-key-missing"
        assert FINGERPRINT in problem.message
        assert ".lockwarden.hcl line 1" in problem.message
        assert {verdict(hash_, release) for hash_ in LOCKED[:2]} == {Verdict.UNCHECKED}
        assert verdict(zh("planted"), release) is Verdict.UNEXPLAINED
        assert not apply_policy(PINNED, release).alarmed

    def test_bad_signature_by_other_key_reports_missing_pin(self) -> None:
        bad = signed(LINUX, state=SignatureState.BAD, fingerprint=STRANGER)
        (problem,) = problems(audit(make_source_result(ORIGIN, (zh("linux_amd64"), bad), platforms=[LINUX])))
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
        release = audit(make_source_result(ORIGIN, (zh("linux_amd64"), observation), platforms=[LINUX]))  # type: ignore[arg-type]
        (problem,) = problems(release)
        assert problem.code == "pinned-key-missing"
        assert FINGERPRINT in problem.message
        assert message in problem.message
        assert verdict(zh("linux_amd64"), release) is not Verdict.CONFIRMED
        assert ("trusts this key" in explain(zh("linux_amd64"), release)) is not message.startswith("it names")

    @table(
        "origin",
        [
            make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="503", platforms=None),
            make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None),
            make_source_result(ORIGIN, (h1("a"), reported(LINUX, shape=ListShape.PACKAGES)), platforms=[LINUX]),
            make_source_result(ORIGIN, platforms=[LINUX]),
        ],
        ids=["down", "gone", "list not had", "nothing had"],
    )
    def test_unavailable_checksums_are_not_a_missing_key(self, origin: SourceResult) -> None:
        assert problems(audit(origin)) == ()

    def test_empty_checksum_list_is_a_missing_key(self) -> None:
        assert [problem.code for problem in problems(audit(make_source_result(ORIGIN, lists=[zh_list()])))] == [
            "pinned-key-missing"
        ]

    def test_rejected_document_signature_is_a_missing_key(self) -> None:
        signature = DocumentSignature(
            document=SUMS, judgements=(), issuers=(), conclusion=Conclusion(kind=ConclusionKind.REFUSED)
        )
        release = audit(replace(make_source_result(ORIGIN), signatures=(signature,)))
        assert [problem.code for problem in problems(release)] == ["pinned-key-missing"]

    def test_mirror_listing_is_unchanged(self) -> None:
        release = audit(make_source_result(MIRROR, (zh("a"), listed(LINUX)), platforms=[LINUX]))
        assert apply_policy(PINNED, release).audit.observations == release.observations

    def test_earlier_rejection_reason_is_preserved(self) -> None:
        observation = computed(LINUX, package_zh=zh("a"), refused="its bytes are not what SHA256SUMS lists")
        release = audit(make_source_result(ORIGIN, (zh("a"), observation), platforms=[LINUX]))
        assert apply_policy(PINNED, release).audit.observations[zh("a")] == (observation,)


def test_pin_ends_the_trust_in_unsigned_registry_hashes() -> None:
    trusting = replace(audit(signed_by(FINGERPRINT)), trusts_registry_hashes=True)
    assert apply_policy(NO_POLICY, trusting).audit.trusts_registry_hashes
    assert not apply_policy(policy(key(FINGERPRINT)), trusting).audit.trusts_registry_hashes
