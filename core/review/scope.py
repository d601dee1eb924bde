"""The model of a change: what each entry is compared with, whose rules apply to it, and whether it is verified.

`decide_scope` has every rule. Its callers differ only in the sides that they pass:

| Caller                      | Sides                                                                   |
| --------------------------- | ----------------------------------------------------------------------- |
| CI, `fix --affected-only`   | The merge base with `--base`                                            |
| The commit hook, the TUI    | HEAD. In a merge, also the merged commits, marked as `is_merged`        |
| `resolve`                   | The same as the commit hook                                             |
| The push hook               | The newest commit that the branch shares with another remote branch     |
"""

from collections.abc import Callable, Iterable
from enum import Enum, auto

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.policy.model import combine_policies
from lockwarden.core.review.applied_rules import Rules
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import BaseSide


class Treatment(Enum):
    VERIFY = auto()
    VERIFY_IF_REACHABLE = auto()
    """Skip it, and say so, if a source does not respond or needs a token."""
    SKIP = auto()


class Reason(Enum):
    NO_BASE = auto()
    ONLY_RULES_EDITED = auto()
    UNCHANGED = auto()
    UNCHANGED_BUT_FAULTY = auto()
    FROM_MERGE = auto()
    CHANGED = auto()


class Scope(Struct, frozen=True):
    treatment: Treatment
    reason: Reason
    rules_from: BaseSide | None = None
    """None if the working tree's rules apply."""
    compared_with: tuple[BaseSide, ...] = ()
    """The sides against which its changes are reported. Empty if a side has it already."""


def decide_scope(
    entry: LockedProvider | None, change: Comparison, is_faulty: Callable[[], bool] = lambda: False
) -> Scope:
    """Decide on a lock file's entry or, without `entry`, on a root that has no lock file.

    `is_faulty` says whether it breaks a rule that needs no source.
    """
    if not change.sides:
        return Scope(Treatment.VERIFY, Reason.NO_BASE)
    base = change.sides[0]
    merged = [side for side in change.sides if side.is_merged]

    # 1. The comparison of the old and the new rules checks these. Their old faults must not block a repair.
    if change.edits_only_rules:
        return Scope(Treatment.SKIP, Reason.ONLY_RULES_EDITED, base)

    # 2. The base has checked what it has, unless the file has moved or another client or registry now serves it.
    own_sides = (side for side in change.sides if not side.is_merged)
    if all(side.has(entry) and not side.is_relocated and not side.has_other_registry for side in own_sides):
        # A merge may bring the very rule that the entry needs, so only CI can tell whether it is faulty.
        if not merged and is_faulty():
            return Scope(Treatment.VERIFY, Reason.UNCHANGED_BUT_FAULTY, base)
        return Scope(Treatment.SKIP, Reason.UNCHANGED, base)

    # 3. What a merge brings was written under its own commit's rules, by someone who may have other tokens.
    for side in merged:
        if side.has(entry):
            return Scope(Treatment.VERIFY_IF_REACHABLE, Reason.FROM_MERGE, side)

    # 4. Everything else is the author's own work. A resolved conflict may lock the release of a merged commit.
    rules_from = next((side for side in merged if side.locks_release(entry)), base)
    return Scope(Treatment.VERIFY, Reason.CHANGED, rules_from, change.sides)


def list_rule_sides(lock_file: LockFile, change: Comparison) -> list[BaseSide]:
    """Return the sides whose rules a lock file must satisfy. Its entries share their sources, so they share these."""
    scopes = [decide_scope(entry, change) for entry in lock_file.entries or (None,)]
    sides = (scope.rules_from for scope in scopes if scope.treatment is not Treatment.SKIP)
    return list({side.commit: side for side in sides if side is not None}.values())


def apply_merged_rules(head: Rules, applying: Iterable[Rules]) -> Rules:
    """Return the rules for a lock file that a merge changes. `applying` has those of each of `list_rule_sides`."""
    first, *others = applying
    layers = [layer for rules in (first, *others) for layer in rules.policy.layers]
    # A branch that was started before a pin or a requirement must not evade it. The merged policy has those.
    layers.append(head.editable_policy)
    policy = combine_policies(layers)

    # A ban in HEAD holds even if the merge lifts it.
    known_bans = {ban.without_location() for layer in policy.layers for ban in layer.denials}
    lifted = [ban for layer in head.policy.layers for ban in layer.denials if ban.without_location() not in known_bans]
    policy = replace(policy, denials=(*policy.denials, *lifted))

    # An approval counts only for the entries of its own commit, so entries from several commits get HEAD's.
    if others:
        first = replace(first, approvals=head.approvals, approval_files=head.approval_files)
    return replace(first, policy=policy, before_merge=head)
