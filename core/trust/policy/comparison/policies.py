"""The entry point of the comparison."""

from collections.abc import Iterator

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.comparison.denials import compare_denials
from lockwarden.core.trust.policy.comparison.ignores import compare_ignores
from lockwarden.core.trust.policy.comparison.requirements import compare_age_exemptions, compare_requirements
from lockwarden.core.trust.policy.comparison.scopes import compare_each_scope
from lockwarden.core.trust.policy.comparison.signers import (
    compare_approval_settings,
    compare_other_signers,
    compare_pins,
)
from lockwarden.core.trust.policy.comparison.sources import compare_mirrors, compare_sources
from lockwarden.core.trust.policy.model import Policy


def compare_policies(old: Policy, new: Policy) -> tuple[RuleChange, ...]:
    """Return what the new policy does differently. Each argument is one file, so its `also` is not read."""
    if old.rules == new.rules:
        return ()
    changes = (
        *compare_each_scope(old, new, _compare_scope),
        *compare_age_exemptions(old, new),
        *compare_approval_settings(old, new),
        *compare_ignores(old, new),
    )
    # A pattern without a host is a scope for each default registry.
    return tuple(dict.fromkeys(changes))


def _compare_scope(old: Policy, new: Policy) -> Iterator[RuleChange]:
    yield from compare_pins(old, new)
    yield from compare_other_signers(old, new)
    yield from compare_denials(old, new)
    yield from compare_requirements(old, new)
    yield from compare_mirrors(old, new)
    yield from compare_sources(old, new)
