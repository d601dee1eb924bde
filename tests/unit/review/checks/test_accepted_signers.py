"""The rule about a new release's signer, and what a pin for it needs."""

from pathlib import Path

import pytest
from builders.audits import ADDRESS, FINGERPRINT, LINUX, MIRROR, ORIGIN, audit, make_source_result, zh
from builders.policies import STRANGER, key, policy, signed_by
from builders.review_contexts import TODAY, build_context
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.left_out_origin import LeftOutOrigin
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.official import HASHICORP, OPENTOFU
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.review.changes.precedents import Precedents, select_other_versions
from lockwarden.core.review.changes.signer_rules import has_other_signer
from lockwarden.core.review.checks.accepted_signers import find_stand_in, judge_signer
from lockwarden.core.review.signers.pin_plans import AcceptedRelease, MergeAdvice, find_pin_needs
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.trust.policy.model import NO_POLICY
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.hints import find_remedy
from lockwarden.core.values.remedies import LockVersion, PinKey

AWS, WIDGET, TOFU_AWS, TOFU_OCI, TOFU_WIDGET = (
    ProviderAddress.parse(f"registry.{host}/{name}")
    for host, name in (
        ("terraform.io", "hashicorp/aws"),
        ("terraform.io", "acme/widget"),
        ("opentofu.org", "hashicorp/aws"),
        ("opentofu.org", "hashicorp/oci"),
        ("opentofu.org", "acme/widget"),
    )
)
ALPHA_TEST = "BBE383D22E80698D2C395C890DC64ED093B3E9FF"
OURS, THEIRS, UNSIGNED = (signed_by(*signers, listed_too=[LINUX]) for signers in ([FINGERPRINT], [STRANGER], []))
DELETED = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404", platforms=None)
NOT_ASKED = make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED, platforms=None)
NOT_IN_BUNDLE = replace(NOT_ASKED, outcome=Outcome.NO_ANSWER, cause=Cause(code=ProblemCode.NOT_IN_EVIDENCE))
MIRRORED = make_source_result(MIRROR, platforms=[LINUX])
FAILS, WARNS, NOTED = (
    (ChangeKind.NEW_SIGNER, severity) for severity in (Severity.ERROR, Severity.WARNING, Severity.NOTE)
)
UNCHECKED = ChangeKind.SIGNER_UNCHECKED, Severity.WARNING
IGNORING = parse_generated_policy(b'ignore {\ncodes = ["change-new-signer"]\nreason = "Rotates"\n}\n')
BOTH_PINS = policy(key(providers=str(ADDRESS)), key(STRANGER, providers=str(ADDRESS)))


def release(version: str, origin, address=ADDRESS, *, is_replaced: bool = False):
    locked = entry(zh("original" if is_replaced else str(LINUX)), address=str(address), version=version)
    return locked, audit(origin, address=address, version=Version.parse(version))


def precedents(own=None, others=(), stand_in=None, **fields) -> Precedents:
    audits = tuple(item[1] for item in (own, *others, stand_in) if item)
    others = tuple(other[0] for other in others)
    return Precedents(own=own and own[0], others=others, stand_in=stand_in and stand_in[0], audits=audits, **fields)


def find_change(origin, known: Precedents, address=ADDRESS, *, rules=NO_POLICY, proposed=None):
    context = build_context(policy=rules, proposed=proposed and build_context(policy=proposed), real_path=Path("/a/b"))
    return judge_signer(release("2.0.0", origin, address)[1], known, context)


def judge(*arguments, **options):
    change = find_change(*arguments, **options)
    return change and (change.kind, change.severity)


@pytest.mark.parametrize(
    ("known", "expected"),
    [
        (precedents(), None),
        (precedents(release("1.0.0", THEIRS)), None),
        (precedents(release("1.0.0", OURS)), FAILS),
        (precedents(release("1.0.0", OURS), [release("1.5.0", THEIRS)]), NOTED),
        (precedents(others=[release("2.0.0", THEIRS)]), None),
        (precedents(others=[release("2.0.0", THEIRS, is_replaced=True)]), FAILS),
        (precedents(release("1.0.0", THEIRS, is_replaced=True)), FAILS),
        (precedents(release("1.0.0", DELETED)), FAILS),
        (precedents(release("1.0.0", DELETED), stand_in=release("0.9.0", THEIRS)), None),
        (precedents(release("1.0.0", DELETED), stand_in=release("0.9.0", THEIRS, is_replaced=True)), FAILS),
        (precedents(release("1.0.0", DELETED), stand_in=release("0.9.0", NOT_ASKED)), UNCHECKED),
        (precedents(release("1.0.0", DELETED), [release("1.1.0", OURS)], release("0.9.0", THEIRS)), FAILS),
        (precedents(release("1.0.0", OURS), [release("1.1.0", NOT_ASKED)]), UNCHECKED),
        (precedents(release("1.0.0", THEIRS), [release("1.1.0", NOT_ASKED)]), None),
        (precedents(release("3.0.0", OURS), restored=release("2.0.0", THEIRS)[0]), NOTED),
        (precedents(release("3.0.0", OURS), restored=release("2.0.0", THEIRS, is_replaced=True)[0]), FAILS),
        (precedents(release("3.0.0", OURS), is_history_cut=True), UNCHECKED),
        (precedents(release("1.0.0", OURS), is_history_cut=True), FAILS),
        (precedents(release("1.0.0", DELETED), is_history_cut=True), UNCHECKED),
        (precedents(release("1.0.0", DELETED), stand_in=release("0.9.0", OURS), is_history_cut=True), FAILS),
        (precedents(has_unread_roots=True), UNCHECKED),
        (precedents(release("1.0.0", OURS), has_unread_roots=True), UNCHECKED),
        (precedents(release("1.0.0", THEIRS), has_unread_roots=True), None),
        (precedents(release("1.0.0", UNSIGNED)), (ChangeKind.SIGNER_UNKNOWN, Severity.WARNING)),
        (precedents(others=[release("1.0.0", MIRRORED)]), None),
        (Precedents(own=release("1.0.0", OURS)[0]), None),
    ],
)
def test_key_needs_an_intact_precedent(known: Precedents, expected) -> None:
    assert judge(THEIRS, known) == expected


@pytest.mark.parametrize(
    ("known", "expected"),
    [
        (precedents(), None),
        (precedents(release("1.0.0", OURS)), (ChangeKind.PROTECTION_REMOVED, Severity.ERROR)),
        (precedents(release("3.0.0", OURS), restored=release("2.0.0", UNSIGNED)[0]), None),
        (precedents(others=[release("1.0.0", OURS)]), FAILS),
        (precedents(release("1.0.0", NOT_ASKED)), UNCHECKED),
        (precedents(release("1.0.0", OURS, WIDGET)), None),
        (precedents(has_unread_roots=True), UNCHECKED),
        (precedents(release("1.0.0", UNSIGNED), has_unread_roots=True), None),
    ],
)
def test_release_must_not_lack_a_signature_that_others_have(known: Precedents, expected) -> None:
    assert judge(UNSIGNED, known) == expected
    assert judge(MIRRORED, known) is None


@pytest.mark.parametrize(
    ("address", "signer", "expected"),
    [
        (AWS, HASHICORP.fingerprint, None),
        (AWS, STRANGER, FAILS),
        (AWS, ALPHA_TEST, FAILS),
        (TOFU_AWS, OPENTOFU.fingerprint, None),
        (TOFU_AWS, ALPHA_TEST, FAILS),
        (TOFU_OCI, STRANGER, None),
    ],
)
def test_official_provider_has_no_first_signer(address, signer: str, expected) -> None:
    assert judge(signed_by(signer, listed_too=[LINUX]), precedents(), address) == expected


def test_move_between_registries() -> None:
    official = precedents(release("2.0.0", signed_by(HASHICORP.fingerprint, listed_too=[LINUX]), AWS))
    assert judge(signed_by(OPENTOFU.fingerprint, listed_too=[LINUX]), official, TOFU_AWS) is None
    assert judge(THEIRS, precedents(release("2.0.0", DELETED, WIDGET)), TOFU_WIDGET) is None

    moved = precedents(release("2.0.0", OURS, WIDGET))
    assert judge(THEIRS, moved, TOFU_WIDGET) == FAILS
    assert find_remedy(find_change(THEIRS, moved, TOFU_WIDGET).hint, LockVersion) is None
    old_pin, new_pin = key(providers=str(WIDGET)), key(STRANGER, providers=str(TOFU_WIDGET))
    assert judge(THEIRS, moved, TOFU_WIDGET, rules=policy(old_pin), proposed=policy(old_pin, new_pin)) == FAILS
    assert judge(THEIRS, moved, TOFU_WIDGET, rules=policy(old_pin, key(STRANGER, providers=str(WIDGET)))) == NOTED


@pytest.mark.parametrize(
    ("old", "proposed", "expected"),
    [
        (OURS, BOTH_PINS, WARNS),
        (NOT_ASKED, BOTH_PINS, WARNS),
        (OURS, policy(key(STRANGER, providers=str(ADDRESS))), FAILS),
        (OURS, policy(key(), key(STRANGER)), FAILS),
        (OURS, IGNORING, FAILS),
    ],
)
def test_first_pins_are_exact_and_keep_the_old_signer(old, proposed, expected) -> None:
    assert judge(THEIRS, precedents(release("1.0.0", old)), proposed=proposed) == expected


def test_release_that_a_bundle_lacks_is_not_deleted() -> None:
    change = find_change(THEIRS, precedents(release("1.0.0", NOT_IN_BUNDLE), stand_in=release("0.9.0", THEIRS)))
    assert (change.kind, change.severity) == UNCHECKED
    assert find_remedy(change.hint, PinKey) is None


def test_ignore_block_lifts_the_rule_but_not_a_lost_signature() -> None:
    assert judge(THEIRS, precedents(release("1.0.0", OURS)), rules=IGNORING) == WARNS
    assert judge(THEIRS, precedents(release("1.0.0", NOT_ASKED)), rules=IGNORING) is None
    assert judge(UNSIGNED, precedents(others=[release("1.0.0", OURS)]), rules=IGNORING) is None
    assert judge(UNSIGNED, precedents(release("1.0.0", OURS)), rules=IGNORING)[1] is Severity.ERROR


@pytest.mark.parametrize(("old", "way_back"), [(OURS, LockVersion(ADDRESS, Version.parse("1.0.0"))), (DELETED, None)])
def test_hint_offers_the_pin_and_an_intact_way_back(old, way_back) -> None:
    hint = find_change(THEIRS, precedents(release("1.0.0", old))).hint
    assert find_remedy(hint, PinKey) == PinKey(STRANGER, ADDRESS, NO_POLICY.file_name, is_first=True)
    assert find_remedy(hint, LockVersion) == way_back


@pytest.mark.parametrize(("old", "is_needed"), [(DELETED, True), (OURS, False), (UNSIGNED, False), (NOT_ASKED, False)])
def test_stand_in_is_requested_only_for_a_lost_release(old, is_needed: bool) -> None:
    known = precedents(release("1.0.0", old), stand_in=release("0.9.0", OURS))
    assert (find_stand_in(known, build_context()) is not None) is is_needed


def leave_out(version: str, response, reason=LeftOutOrigin.ZIPPED_AGAIN):
    locked, mirrored = release(version, MIRRORED)
    return locked, replace(mirrored, left_out_origin=reason, left_out_response=response)


BLOCKED = leave_out("1.0.0", None, LeftOutOrigin.REQUEST_FAILED)
BUSY = BLOCKED[0], replace(BLOCKED[1], busy_host=Cause(code=ProblemCode.HTTP_STATUS, status=429))
UNKNOWN = ChangeKind.SIGNER_UNKNOWN, Severity.WARNING


@pytest.mark.parametrize(
    ("new", "known", "expected"),
    [
        (THEIRS, precedents(release("1.0.0", OURS)), FAILS),
        (THEIRS, precedents(leave_out("1.0.0", OURS)), FAILS),
        (OURS, precedents(leave_out("1.0.0", OURS)), None),
        (OURS, precedents(leave_out("1.0.0", DELETED), stand_in=leave_out("0.9.0", OURS)), None),
        (THEIRS, precedents(leave_out("1.0.0", DELETED), stand_in=leave_out("0.9.0", OURS)), FAILS),
        (UNSIGNED, precedents(release("1.0.0", OURS)), (ChangeKind.PROTECTION_REMOVED, Severity.ERROR)),
        (THEIRS, precedents(BLOCKED), UNKNOWN),
        (UNSIGNED, precedents(BLOCKED), UNKNOWN),
        (THEIRS, precedents(BUSY), UNCHECKED),
        (UNSIGNED, precedents(BUSY), UNCHECKED),
        (THEIRS, precedents(BLOCKED, [release("0.9.0", OURS)]), UNCHECKED),
        (OURS, precedents(BLOCKED, [release("0.9.0", OURS)]), None),
        (THEIRS, precedents(None, [BLOCKED]), UNKNOWN),
        (OURS, precedents(release("1.1.0", OURS), [BLOCKED]), None),
        (THEIRS, precedents(release("1.1.0", OURS), [BLOCKED]), UNCHECKED),
        (THEIRS, precedents(None, [release("1.1.0", OURS), BLOCKED]), UNCHECKED),
    ],
)
def test_mirror_hides_no_signer_and_its_blocked_registry_stops_nothing(new, known, expected) -> None:
    compared = replace(release("2.0.0", new)[1], has_implied_origin=True)
    for implied in (compared, leave_out("2.0.0", new)[1]):
        change = judge_signer(implied, known, build_context())
        assert (change and (change.kind, change.severity)) == expected
        # A check that leaves the registry out could not verify a pin.
        if expected == FAILS:
            assert (find_remedy(change.hint, PinKey) is not None) is (implied is compared)


@pytest.mark.parametrize("is_implied", [True, False])
def test_lost_signature_offers_to_spare_only_a_registry_that_nobody_asked_for(is_implied: bool) -> None:
    new = replace(release("2.0.0", UNSIGNED)[1], has_implied_origin=is_implied)
    change = judge_signer(new, precedents(release("1.0.0", OURS)), build_context())
    assert ("`with_origin = false`" in change.hint) is is_implied


def test_ignore_block_also_covers_a_blocked_registry() -> None:
    assert judge(THEIRS, precedents(BLOCKED), rules=IGNORING) is None


def test_nearest_versions_are_compared() -> None:
    versions = [Version.parse(f"{major}.0.0") for major in range(1, 21)]
    new = versions.pop(9)
    assert [item.major for item in select_other_versions(new, versions, has_own_entry=True)] == [9, 11, 8]
    assert len(select_other_versions(new, versions, has_own_entry=False)) == 10
    assert select_other_versions(new, [*versions, new], has_own_entry=False) == [new]


@pytest.mark.parametrize(
    ("address", "signer", "at_base", "expected"),
    [
        (ADDRESS, STRANGER, None, MergeAdvice.NONE),
        (ADDRESS, STRANGER, NO_POLICY, MergeAdvice.WITH_CHANGE),
        (ADDRESS, STRANGER, policy(key()), MergeAdvice.FIRST),
        (ADDRESS, STRANGER, BOTH_PINS, MergeAdvice.NONE),
        (AWS, STRANGER, NO_POLICY, MergeAdvice.FIRST),
        (AWS, HASHICORP.fingerprint, NO_POLICY, MergeAdvice.WITH_CHANGE),
        (AWS, FINGERPRINT, NO_POLICY, MergeAdvice.WITH_CHANGE),
    ],
)
def test_advice_on_merging_a_pin(address, signer: str, at_base, expected: MergeAdvice) -> None:
    accepted = [AcceptedRelease(*release("1.0.0", OURS, address), is_at_base=True)]
    context = build_context(policy=policy(key()), today=TODAY)
    assert find_pin_needs(address, signer, accepted, context, at_base).advice is expected


@pytest.mark.parametrize(("earlier", "expected"), [(OURS, True), (THEIRS, False), (MIRRORED, False)])
def test_only_a_known_signer_can_differ(earlier, expected: bool) -> None:
    assert has_other_signer(audit(earlier), audit(THEIRS)) is expected
