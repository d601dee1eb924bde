"""Add the missing pins, and the platforms that the user names, to an existing policy."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.commands.init.omissions import warn_about_missing_platforms
from lockwarden.core.commands.init.starter_policy import (
    find_undecided_signers,
    iter_approved_packages,
    list_chosen_audits,
    omit_missing_host,
    require_passing,
    select_platforms,
)
from lockwarden.core.commands.steps import Warn
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.review.signers.platform_proposal import PartialRequirement, propose_platforms
from lockwarden.core.review.signers.policy_evidence import summarize_entries
from lockwarden.core.review.signers.policy_proposal import build_patterns_without, propose_policy
from lockwarden.core.trust.policy.edit import add_pin, add_required_platforms, parse_generated_policy, with_sources
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import Platform, ProviderAddress
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.provider_patterns import ProviderPattern


def extend_policy(
    policy: Policy, reviews: Sequence[Review], options: AuditOptions, runtime: Runtime, warn: Warn
) -> Policy:
    """Return the policy with its new blocks. `reviews` are those of the roots that it governs."""
    audits, lock_files = list_chosen_audits(reviews), [review.lock_file for review in reviews]
    approved, undecided = set(iter_approved_packages(reviews)), find_undecided_signers(reviews)
    today = reviews[0].context.today
    proposed = propose_policy(audits, lock_files, today=today, approved=approved, undecided=undecided)
    edited = _add_named_platforms(policy, reviews, options, warn)
    edited = _add_missing_pins(edited, parse_generated_policy(proposed), reviews)

    # The new pins need the origin registry's signatures, so later checks must query it as this run did.
    proxied = runtime.list_proxied_hosts(file.client for file in lock_files)
    pinned = (pattern for key in edited.keys[len(policy.keys) :] for pattern in key.providers)
    if options.with_origin and (patterns := [item for item in dict.fromkeys(pinned) if item.hostname not in proxied]):
        return replace(edited, data=with_sources(edited, [], patterns, with_origin=True))
    return edited


def _add_named_platforms(policy: Policy, reviews: Sequence[Review], options: AuditOptions, warn: Warn) -> Policy:
    """Require what a starter policy would require of the platforms. Raises InputError if an entry would then fail."""
    audits, lock_files = (
        list(map(omit_missing_host, list_chosen_audits(reviews))),
        [review.lock_file for review in reviews],
    )
    named = select_platforms(options, audits)
    if not named:
        return policy
    entries = summarize_entries(audits, lock_files, set(iter_approved_packages(reviews)))
    proposal = propose_platforms(entries, named)
    # Terraform locks the `zh` of every platform, so only an `h1` shows that one was locked on purpose.
    schemes = [scheme for scheme in proposal.schemes if scheme == H1]

    edited = policy
    for platforms, left_out in (PartialRequirement(proposal.common, frozenset()), *proposal.partial):
        addresses = {entry.entry.address for entry in entries} - left_out
        if new := [name for name in platforms if not _is_required(Platform.parse(name), addresses, policy)]:
            edited = add_required_platforms(edited, build_patterns_without(left_out, entries), new, schemes)
    require_passing(edited, reviews)
    warn_about_missing_platforms(proposal, lock_files, options, warn)
    return edited


def _is_required(platform: Platform, addresses: Iterable[ProviderAddress], policy: Policy) -> bool:
    return all(any(platform in rule.platforms for rule in policy.requirements_for(address)) for address in addresses)


def _add_missing_pins(policy: Policy, proposed: Policy, reviews: Sequence[Review]) -> Policy:
    """Take the pins of the starter policy, each for exactly the providers that need it."""
    providers = [provider for review in reviews for provider in review.providers]
    # Only the user can say whether the signer of a provider that fails is to be trusted.
    failing = {provider.address for provider in providers if provider.has_failed}
    addresses: defaultdict[str, list[ProviderPattern]] = defaultdict(list)
    for address in list_unpinned(policy, reviews):
        if address not in failing:
            for key in proposed.keys_for(address):
                addresses[key.fingerprint].append(ProviderPattern.parse(str(address)))

    for use in collect_key_uses(provider.audit for provider in providers if provider.audit is not None):
        if patterns := addresses.get(use.key.fingerprint):
            policy = add_pin(policy, use.key, patterns)
    return policy


def list_unpinned(policy: Policy, reviews: Iterable[Review]) -> list[ProviderAddress]:
    addresses = {provider.address for review in reviews for provider in review.providers}
    return sorted((address for address in addresses if not policy.keys_for(address)), key=str)
