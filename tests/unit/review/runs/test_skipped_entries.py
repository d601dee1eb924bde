"""Which entries `--changed-only` skips."""

from datetime import timedelta

import pytest
from builders.audits import ADDRESS, DARWIN, LINUX, WINDOWS, h1, zh
from builders.policies import TODAY, approval, base, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.runs.skipped_entries import find_skipped_providers
from lockwarden.core.trust.approvals.model import NO_APPROVALS
from lockwarden.core.values.clients import ClientSettings

HASHES = h1("linux"), zh("linux")
LOCKED = lock_file(entry_text(*HASHES))
SAME = build_context(sides=(base(LOCKED),), today=TODAY)


def compare_with(*blocks: str) -> ReviewContext:
    return build_context(sides=tuple(base(lock_file(block)) for block in blocks))


def approve_for(days: int) -> ReviewContext:
    record = approval(HASHES[0], until=TODAY + timedelta(days=days))
    return build_context(SAME, approvals=replace(NO_APPROVALS, records=(record,)))


SKIPPED = {
    "identical": SAME,
    "reordered": compare_with(entry_text(*reversed(HASHES))),
    "valid approval": approve_for(1),
    "enough hashes": build_context(SAME, policy=policy(requirement(platforms=[LINUX], schemes=["h1"]))),
}
AUTHENTICATED = {
    "no base": ReviewContext(),
    "new file": build_context(sides=(base(None),)),
    "new entry": compare_with(""),
    "moved file": build_context(sides=(replace(base(LOCKED), renamed_from="old/.terraform.lock.hcl"),)),
    "hash added": compare_with(entry_text(HASHES[0])),
    "hash removed": compare_with(entry_text(*HASHES, zh("darwin"))),
    "version changed": compare_with(entry_text(*HASHES, version="1.0.0")),
    "one side of a merge differs": compare_with(entry_text(*HASHES), ""),
    "proposed policy": build_context(SAME, proposed=SAME),
    "expired approval": approve_for(-1),
    "forbidden namespace": build_context(SAME, policy=policy(requirement(namespaces=["other"]))),
    "too few h1": build_context(SAME, policy=policy(requirement(platforms=[LINUX, DARWIN], schemes=["h1"]))),
    "too few hashes": build_context(SAME, policy=policy(requirement(platforms=[LINUX, DARWIN, WINDOWS]))),
}


@pytest.mark.parametrize("case", SKIPPED)
def test_entry_is_skipped(case: str) -> None:
    assert find_skipped_providers(LOCKED, SKIPPED[case], BatchEvaluator(ClientSettings())) == {ADDRESS}


@pytest.mark.parametrize("case", AUTHENTICATED)
def test_entry_is_authenticated(case: str) -> None:
    assert not find_skipped_providers(LOCKED, AUTHENTICATED[case], BatchEvaluator(ClientSettings()))


def test_new_rules_can_leave_an_unchanged_entry_to_the_comparison() -> None:
    def skip(context: ReviewContext):
        proposed = build_context(context, proposed=context)
        return find_skipped_providers(LOCKED, proposed, BatchEvaluator(ClientSettings()), despite_new_rules=True)

    assert skip(SAME) == {ADDRESS}
    assert not skip(AUTHENTICATED["hash added"])
    assert not skip(AUTHENTICATED["expired approval"])
    assert skip(build_context(AUTHENTICATED["expired approval"], edits_only_rules=True)) == {ADDRESS}
