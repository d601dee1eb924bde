"""Collect the signing keys and signatures that the Key tab lists."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.copies import select_current_copies
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import (
    KeyUse,
    UnknownIssuer,
    collect_key_uses,
    explain_missing_key,
    find_unknown_issuers,
)
from lockwarden.core.review.signers.other_signatures import OtherSigning, collect_run_signings
from lockwarden.core.review.signers.trusted_keys import KeyKind, get_key_standing, is_distrusted
from lockwarden.core.trust.policy.model import Policy
from lockwarden.tui.keys.other_signatures import is_severe_signature
from lockwarden.tui.keys.render import KeylessRelease, PolicyScope
from lockwarden.tui.keys.unused_pins import UnusedPin, list_unused_pins
from lockwarden.tui.render.reasons import format_provider_name

UNRELATED: Final = 4


class ListedKey(Struct, frozen=True, kw_only=True):
    """A key with everything that it signed. One policy may pin it while another does not."""

    use: KeyUse
    scopes: tuple[PolicyScope, ...]

    @property
    def is_denied(self) -> bool:
        """Whether the key is denied wherever it is used."""
        uses = ((scope.policy, signing.address) for scope in self.scopes for signing in scope.use.signings)
        return all(policy.find_key_denial(address, self.use.key.fingerprint) for policy, address in uses)

    @property
    def is_pinned(self) -> bool:
        """Whether the key is pinned, or will be once the change is merged, for every release that offers it."""
        fingerprint = self.use.key.fingerprint
        kinds = {
            get_key_standing(scope.policy, signing.address, fingerprint, scope.proposed).kind
            for scope in self.scopes
            for signing in scope.use.signings
        }
        return kinds <= {KeyKind.PINNED, KeyKind.PROPOSED}

    @property
    def branch_to_update_from(self) -> str:
        """The branch that already has every pin that the key lacks here, if there is one."""
        branches = {
            scope.name_branch_with_pin(signing.address)
            for scope in self.scopes
            for signing in scope.use.signings
            if get_key_standing(scope.policy, signing.address, self.use.key.fingerprint, scope.proposed).kind
            not in {KeyKind.PINNED, KeyKind.PROPOSED}
        }
        return min(branches, default="")  # This is empty if any pin is on no branch.

    @property
    def is_distrusted(self) -> bool:
        return any(scope.has_denial or is_distrusted(scope.policy, scope.use) for scope in self.scopes)


KeyItem = ListedKey | UnknownIssuer | OtherSigning | KeylessRelease | UnusedPin


def collect_key_items(reviews: Sequence[Review]) -> dict[str, KeyItem]:
    """Return the items by ID: alarming items first, then keys sorted by owner. Each key is listed once."""
    audits = _list_audits(reviews)
    items: dict[str, KeyItem] = {}
    for issuer in find_unknown_issuers(audits):
        items[f"unknown {issuer.address} {issuer.version} {issuer.source} {issuer.document}"] = issuer
    for key in sorted(_collect_keys(reviews), key=_rank_key):
        items[key.use.key.fingerprint] = key

    signings = sorted(
        collect_run_signings(reviews),
        key=lambda item: (not is_severe_signature(item), not item.signature.counts, item.address.sort_key),
    )
    items |= {f"other {index}": signing for index, signing in enumerate(signings)}

    for audit in audits:
        name = _name_release(audit)
        for result in audit.source_answers:
            if result.source.is_origin and not result.keys:
                reason = explain_missing_key(result)
                items[name] = KeylessRelease(name=name, reason=reason, outcome=result.outcome, hint=result.hint)
    return items | {pin.fingerprint: pin for pin in list_unused_pins(reviews, items)}


def _name_release(audit: Audit) -> str:
    return f"{format_provider_name(audit.address)} {audit.version}"


def _list_audits(reviews: Iterable[Review]) -> list[Audit]:
    by_identity = {id(provider.audit): provider.audit for review in reviews for provider in review.providers}
    return [audit for audit in by_identity.values() if audit is not None]


def _collect_keys(reviews: Sequence[Review]) -> list[ListedKey]:
    by_policy: defaultdict[tuple[Policy, Policy | None], list[Review]] = defaultdict(list)
    for review in reviews:
        by_policy[review.context.policy, review.context.proposed_policy].append(review)
    scopes: defaultdict[str, list[PolicyScope]] = defaultdict(list)
    for (policy, proposed), governed in by_policy.items():
        entries = tuple(entry for review in governed for entry in review.lock_file.entries)
        contexts = tuple(review.context for review in governed)
        for use in collect_key_uses(map(governed[0].context.merge_keys, _list_audits(governed))):
            scopes[use.key.fingerprint].append(PolicyScope(policy, use, proposed, entries, contexts))

    keys = []
    for key_scopes in scopes.values():
        (newest_copy,) = select_current_copies([scope.use.key for scope in key_scopes])
        signings = dict.fromkeys(signing for scope in key_scopes for signing in scope.use.signings)
        keys.append(ListedKey(use=KeyUse(key=newest_copy, signings=tuple(signings)), scopes=tuple(key_scopes)))
    return keys


def _rank_key(key: ListedKey) -> tuple[object, ...]:
    has_signed = any(signing.is_issuer for signing in key.use.signings)
    return not key.is_distrusted, not has_signed, key.use.key.user_ids[:1], key.use.key.fingerprint


def concerns_provider(item: KeyItem, provider: ProviderReview) -> bool:
    """Return whether an item is about this release, or is a key that signed or is pinned for its provider."""
    if isinstance(item, UnusedPin):
        return any(pattern.matches(provider.address) for block in item.blocks for pattern in block.providers)
    if isinstance(item, ListedKey):
        pins = (pin for scope in item.scopes for pin in scope.policy.keys_for(provider.address))
        is_pinned = any(pin.fingerprint == item.use.key.fingerprint for pin in pins)
        return is_pinned or any(signing.address == provider.address for signing in item.use.signings)
    return rank_for_release(item, provider) != UNRELATED


def rank_for_release(item: KeyItem, provider: ProviderReview | None) -> int:
    """Rank an item by how much it says about a release. Its signer ranks first, and an unrelated item last."""
    if provider is None or provider.audit is None:
        return UNRELATED
    release = (provider.address, provider.entry.version)
    match item:
        case ListedKey():
            signings = [signing for signing in item.use.signings if (signing.address, signing.version) == release]
            if signings:
                return 0 if any(signing.is_issuer for signing in signings) else 2
        case UnknownIssuer() if (item.address, item.version) == release:
            return 1
        case OtherSigning() if (item.address, item.version) == release:
            return 0 if item.signature.counts else 2
        case KeylessRelease() if item.name == _name_release(provider.audit):
            return 3
    return UNRELATED
