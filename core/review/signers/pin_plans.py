"""Decide what a new pin needs beside it, and how it must be merged. `pin` and the TUI share these rules."""

from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from typing import NamedTuple

from msgspec import Struct

from lockwarden.core.authentication.evidence.open_requests import find_signature_failure
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.official import find_official_key
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.review.changes.signer_rules import find_new_signers, list_signers
from lockwarden.core.review.checks.accepted_signers import can_pin_with_change, is_denied_signer, is_intact
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.policy_signatures import list_missing_keys
from lockwarden.core.values import ProviderAddress, Version


class MergeAdvice(Enum):
    NONE = ""
    """There is no commit, the policy is outside the repository, or the base has the pin."""
    WITH_CHANGE = "Commit the policy together with the lock files. One pull request is enough."
    FIRST = "Merge the policy first, in a pull request of its own. CI accepts this key only once the base has the pin."


class AcceptedRelease(NamedTuple):
    """A release that the base or a long-lived branch locks."""

    entry: LockedProvider
    audit: Audit
    is_at_base: bool


class KeptKey(NamedTuple):
    key: KeySeen
    versions: tuple[Version, ...]
    """The releases that need it."""


class PinNeeds(Struct, frozen=True, kw_only=True):
    address: ProviderAddress
    kept: tuple[KeptKey, ...] = ()
    """The other keys to pin, because a provider's first pin rejects every other key."""
    unchecked: tuple[Version, ...] = ()
    """The releases whose signer an outage or a missing key hides.

    A request that always fails must not block the way out.
    """
    advice: MergeAdvice = MergeAdvice.NONE

    def describe(self) -> Iterator[str]:
        """Yield a sentence about each key that is kept, and about the releases that may need another."""
        for key, versions in self.kept:
            yield f"Key {key.fingerprint} is pinned too, because it signed the committed {_join(versions)}."
        if self.unchecked:
            yield f"Could not check {_join(self.unchecked)}. If another key signed that, it needs a pin too."


def find_pin_needs(
    address: ProviderAddress,
    fingerprint: str,
    releases: Sequence[AcceptedRelease],
    context: ReviewContext,
    base_policy: Policy | None,
    *,
    needs_key_file: bool = False,
) -> PinNeeds:
    """`context` has the policy to edit. `base_policy` is None if no review depends on a committed policy.

    `needs_key_file` says that the registry lacks the key.
    """
    pinned = context.list_pins(address)
    advice = _advise(address, fingerprint, releases, context, base_policy)
    if needs_key_file and base_policy is not None:
        advice = _advise_on_key_file(address, fingerprint, releases, base_policy)

    # 1. Merged pins already say which keys the team needs.
    if pinned and (base_policy is None or base_policy.keys_for(address)):
        return PinNeeds(address=address, advice=advice)

    # 2. The signer of a replaced release may be a stranger, and a denied key must not return.
    versions: dict[str, list[Version]] = {}
    for entry, audit, _ in releases:
        if is_intact(entry, audit, context) and not is_denied_signer(audit, context.policy):
            for signer in sorted(find_new_signers(pinned | {fingerprint}, audit)):
                versions.setdefault(signer, []).append(entry.version)

    keys = {use.key.fingerprint: use.key for use in collect_key_uses(release.audit for release in releases)}
    unchecked = (
        entry.version
        for entry, audit, _ in releases
        if find_signature_failure(audit) or list_missing_keys(audit.origin)
    )
    return PinNeeds(
        address=address,
        kept=tuple(KeptKey(keys[signer], tuple(dict.fromkeys(signed))) for signer, signed in versions.items()),
        unchecked=tuple(dict.fromkeys(unchecked)),
        advice=advice,
    )


def _advise(
    address: ProviderAddress,
    fingerprint: str,
    releases: Sequence[AcceptedRelease],
    context: ReviewContext,
    base_policy: Policy | None,
) -> MergeAdvice:
    """Predict what `judge_signer` says about a change that has both the pin and a release that needs it."""
    if base_policy is None:
        return MergeAdvice.NONE
    if pins := {key.fingerprint for key in base_policy.keys_for(address)}:
        return MergeAdvice.NONE if fingerprint in pins else MergeAdvice.FIRST

    official = find_official_key(address)
    is_official = official is not None and fingerprint == official.fingerprint
    at_base = (audit for entry, audit, is_at_base in releases if is_at_base and is_intact(entry, audit, context))
    is_accepted = any(fingerprint in list_signers(audit) for audit in at_base)
    if is_official or is_accepted or can_pin_with_change(address, base_policy):
        return MergeAdvice.WITH_CHANGE
    return MergeAdvice.FIRST


def _advise_on_key_file(
    address: ProviderAddress, fingerprint: str, releases: Sequence[AcceptedRelease], base_policy: Policy
) -> MergeAdvice:
    """A job uses only the base's key file. Without that, the release is unsigned there."""
    if any(pin.fingerprint == fingerprint and pin.verifier is not None for pin in base_policy.keys_for(address)):
        return MergeAdvice.NONE
    was_signed = any(list_signers(audit.as_served) for _, audit, is_at_base in releases if is_at_base)
    if was_signed or base_policy.requires_signed_hashes(address):
        return MergeAdvice.FIRST
    return MergeAdvice.WITH_CHANGE


def _join(versions: Iterable[Version]) -> str:
    return ", ".join(map(str, versions))
