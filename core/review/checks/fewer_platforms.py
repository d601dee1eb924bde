"""Note a new provider that has fewer `h1` hashes than the others in its lock file.

`init` records only this machine's `h1`, so teammates on other platforms would then modify the file. An `h1` does not
name its platform, and finding out would take downloads. The rule therefore only counts.
"""

from collections.abc import Iterator

from lockwarden.core.review.changes.protection_rules import count_h1, suggest_lock_command
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count


def check_fewer_platforms(entry: LockedProvider, evidence: Evidence, context: ReviewContext) -> Iterator[Problem]:
    is_new = context.has_base and all(side.get_previous_entry(entry.address) is None for side in context.sides)
    if not is_new or _has_named_platforms(entry, context):
        return
    committed = context.sides[0].lock_file
    neighbours = [count_h1(other) for other in committed.providers] if committed is not None else []
    if not neighbours:
        return

    # Take the median, because one provider with unusually many or few hashes says nothing about the team.
    own, usual = count_h1(entry), sorted(neighbours)[(len(neighbours) - 1) // 2]
    published = evidence.origin.platforms if evidence.origin is not None else None
    has_every_platform = published is not None and own >= len(published)
    # An entry without any `h1` has a finding of its own.
    if 0 < own < usual and not has_every_platform:
        yield Problem(
            code=ProblemCode.FEWER_PLATFORMS,
            severity=Severity.NOTE,
            message=f"this new provider has {format_count(own, 'h1 hash', 'h1 hashes')}, but the others in the lock "
            f"file usually have {usual}. `init` may fail or modify the lock file on the other platforms",
            hint=suggest_lock_command((), None),
        )


def _has_named_platforms(entry: LockedProvider, context: ReviewContext) -> bool:
    """Other rules check those platforms exactly. A command that has no `required_platforms` predicts no `init`."""
    required = context.required_platforms
    if required is None or required.named or required.all_published:
        return True
    return any(rule.platforms for rule in context.policy.requirements_for(entry.address))
