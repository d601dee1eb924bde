"""Warn about an approval whose `verdict` no rule understands."""

from collections.abc import Iterator

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.hcl.diagnostics import quote_name
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count


def check_approval_verdicts(address: ProviderAddress, context: ReviewContext) -> Iterator[Problem]:
    """Look at the records of every version, because the approval of one version also guards the upgrade to another."""
    # The change that corrects the word or declares the provider needs no reminder.
    rules = context.proposed or context
    records = [record for record in rules.approvals.with_unknown_verdict if record.address == address]
    # The rules for a declared provider do not depend on the verdict.
    if not records or rules.policy.find_in_house_rule(address):
        return

    first, *others = records
    message = (
        f"the approval in {first} has the unknown verdict {quote_name(first.verdict.text)}. It is valid, but does not "
        "guard against a lost patch or a stranger's release"
    )
    if others:
        message += f". The same applies to {format_count(len(others), 'more approval')} of this provider"
    yield Problem(
        code=ProblemCode.APPROVAL_VERDICT_UNKNOWN,
        severity=Severity.WARNING,
        message=message,
        hint='set `verdict` to "different", "repackaged" or "mirror only"',
    )
