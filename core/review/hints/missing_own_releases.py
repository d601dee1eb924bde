"""Explain why no source of this run has the locked release of a declared provider."""

from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

_VENDORED_HINT: Final = (
    "`--base` skips terraform.d/plugins, because the change under review can modify it. Put the packages on a mirror, "
    "or copy the directory outside the checkout. Then "
) + Hint("pass `--source direct`, and a second `--source` for that mirror or copy", Action.ADD_IN_HOUSE_MIRROR)


def explain_skipped_directory(provider: ProviderReview, context: ReviewContext) -> str:
    """Return a hint if only the vendored directory may have the release. `--source` would reject that directory."""
    audit = provider.audit
    if audit is None or not audit.is_in_house or provider.address not in context.hints.vendored_providers:
        return ""
    if any(result.outcome is not Outcome.NOT_THERE for result in audit.source_answers):
        return ""
    return _VENDORED_HINT


def warn_about_stranger(provider: ProviderReview, context: ReviewContext) -> str:
    """Return the start of a hint if `init` or a bot may have taken the locked version from a public registry."""
    audit, address, version = provider.audit, provider.address, provider.entry.version
    is_public = address.hostname.ascii in DEFAULT_REGISTRIES
    if audit is None or not is_public or context.policy.find_in_house_rule(address) is None:
        return ""

    # An entry without hashes is a draft or an edit by hand, so no package was installed.
    if not provider.entry.protects:
        return ""

    # Even an expired approval shows that the team has built this version.
    if context.approvals.list_for(address, version):
        return ""

    # A mirror that failed or was skipped may have the version.
    outcomes = {result.outcome for result in audit.source_answers if result.source.kind.traits.is_mirror}
    has_skipped_mirror = any(problem.code is ProblemCode.SAVED_SOURCE_SKIPPED for problem in audit.problems)
    if outcomes != {Outcome.NOT_THERE} or has_skipped_mirror:
        return ""
    return (
        f"version {version} may be a stranger's release from {address.hostname.display}, because no mirror in use "
        "has it. Restore the entry from Git, and delete `.terraform/providers`"
    )
