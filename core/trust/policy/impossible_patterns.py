"""Warn about patterns that no provider can match. Earlier releases accepted them, so they are not errors."""

from collections.abc import Iterator
from typing import Final

from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

_REPOSITORY_PREFIXES: Final = ("terraform-provider-", "opentofu-provider-", "terraform-")


def find_impossible_patterns(policy: Policy) -> Iterator[Problem]:
    """Advisories often name a provider's repository, whose prefix the clients reject in an address."""
    # A pattern without a host appears once for each default registry.
    patterns = {(rule, pattern.text): pattern for rule, pattern in policy.iter_patterns()}
    for (rule, text), pattern in patterns.items():
        prefix = next(filter(pattern.type.startswith, _REPOSITORY_PREFIXES), None)
        if prefix is None:
            continue
        intended = f"{text.rpartition('/')[0]}/{pattern.type.removeprefix(prefix)}"
        yield Problem(
            code=ProblemCode.PATTERN_MATCHES_NOTHING,
            severity=Severity.WARNING,
            message=f'"{text}" in {rule} matches no provider, because provider names do not start with "{prefix}"',
            hint=f'use the name from the provider\'s `source`, such as "{intended}"',
            subject=text,
        )
