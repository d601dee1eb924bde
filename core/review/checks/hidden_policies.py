"""Warn if a nearer policy or `--policy` hides blocks that would protect a locked provider."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from lockwarden.core.review.checks.denials import suggest_copying
from lockwarden.core.review.model.ignores import Ignores
from lockwarden.core.trust.policy.comparison.lost_blocks import LostBlocks, find_lost_blocks
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem


def check_hidden_policies(policy: Policy, locked: Sequence[ProviderAddress], ignores: Ignores) -> Iterator[Problem]:
    """Yield one warning for each pair of policies. It is the same in every root, so that reports show it once."""
    # A superseded policy no longer applies once the branch is updated.
    current = [layer for layer in policy.layers if not layer.superseded_on]
    for applied in current:
        for hidden in applied.hidden:
            # A root that has moved must pass the policies of both its paths.
            if any((layer.file_name, layer.data) == (hidden.file_name, hidden.data) for layer in current):
                continue
            lost = find_lost_blocks(hidden, applied)
            if affected := list(filter(lost.affects, locked)):
                yield _mark_ignored(_report(lost, hidden, applied), affected, ignores)


def _mark_ignored(problem: Problem, affected: Sequence[ProviderAddress], ignores: Ignores) -> Problem:
    """The warning must be ignored for every affected provider. Each may have an `ignore` block of its own."""
    marked = [ignores.mark(problem, [address]) for address in affected]
    return next((item for item in marked if item.ignored_by is None), marked[0])


def _report(lost: LostBlocks, hidden: Policy, applied: Policy) -> Problem:
    cause = f"the nearer policy {applied.file_name} hides {hidden.file_name}"
    if applied.chosen_by:
        cause = f"`{applied.chosen_by}` replaces {hidden.file_name} with {applied.file_name}"
    return Problem(
        code=ProblemCode.POLICY_HIDDEN,
        severity=Severity.WARNING,
        message=f"{cause}, so these blocks do not apply: {', '.join(_iter_block_names(lost))}",
        hint=suggest_copying(f"these blocks from {hidden.file_name}", applied, ProblemCode.POLICY_HIDDEN),
        subject=hidden.file_name,
        facts=(hidden.file_name, applied.file_name),
    )


def _iter_block_names(lost: LostBlocks) -> Iterator[str]:
    lines_by_kind: defaultdict[str, list[str]] = defaultdict(list)
    for block in lost.blocks:
        lines_by_kind[block.kind].append(str(block.line))
    for kind, lines in lines_by_kind.items():
        noun = "lines"
        if len(lines) == 1:
            noun = "line"
        yield f"`{kind}` ({noun} {', '.join(lines)})"
    if lost.loses_approvals:
        yield "`approvals`"
