"""Tests for how the conflict screen explains a provider that cannot be resolved."""

import pytest
from builders.audits import DARWIN, LINUX, audit, h1, zh
from builders.conflicts import conflict_markers, make_conflict
from builders.policies import policy, requirement, signed_by
from builders.review_contexts import build_context
from builders.reviews import HEADER, entry_text
from fakes.other_roots import without_other_roots

from lockwarden.core.extras.conflicts.merge import MergeChoices
from lockwarden.core.extras.conflicts.resolution import ResolvedFile, resolve_conflict
from lockwarden.core.review.review import Review
from lockwarden.core.values import Hash
from lockwarden.core.values.clients import ClientSettings
from lockwarden.tui.conflicts.render import render_conflict_row, render_conflict_summary
from lockwarden.tui.state.resolving import ConflictState

UNSIGNED = audit(signed_by(downloaded=[LINUX, DARWIN]))
REQUIRE_SIGNED = build_context(policy=policy(requirement(signed=True)))


def build_state(ours: Hash, theirs: Hash) -> ConflictState:
    """Resolve a conflict in an unsigned release under a policy that requires a signature."""
    conflict = make_conflict(HEADER + conflict_markers(entry_text(ours), entry_text(theirs)))
    reviews = tuple(
        Review.start(side.lock_file, settings=ClientSettings(), platforms=[LINUX], context=REQUIRE_SIGNED).with_audit(
            UNSIGNED
        )
        for side in conflict.sides
    )
    resolution = resolve_conflict(conflict, list(map(without_other_roots, reviews)), MergeChoices())
    return ConflictState(conflict=conflict, resolved_file=ResolvedFile(resolution=resolution, after=None, review=None))


@pytest.mark.parametrize(
    ("ours", "theirs", "withheld", "expected"),
    [
        (zh("linux_amd64"), zh("darwin_arm64"), True, "no acceptable hashes"),
        (h1("planted"), h1("also planted"), False, "no confirmed hashes"),
    ],
    ids=["withheld", "unconfirmed"],
)
def test_screen_distinguishes_withheld_from_unconfirmed_hashes(
    ours: Hash, theirs: Hash, withheld: bool, expected: str
) -> None:
    state = build_state(ours, theirs)
    (provider,) = state.providers
    assert provider.has_withheld_hashes is withheld
    assert f"{expected}, 2 omitted" in render_conflict_row(provider, 120).plain
    assert f"acme/widget would have {expected}" in render_conflict_summary(state, 120).plain
