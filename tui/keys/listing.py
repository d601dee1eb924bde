"""Choose and order the items of the Key tab, so that the first one is always about the selected release."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.tui.keys.items import (
    UNRELATED,
    KeyItem,
    ListedKey,
    collect_key_items,
    concerns_provider,
    rank_for_release,
)
from lockwarden.tui.keys.missing_signer import MissingSigner, explain_missing_signer
from lockwarden.tui.keys.rotation import has_new_key
from lockwarden.tui.keys.unused_pins import UnusedPin
from lockwarden.tui.state.early_facts import find_early_audit
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.session import Session
from lockwarden.tui.state.view import View

_MISSING_SIGNER_ID: Final = "missing signer"


class KeyListing(Struct, frozen=True, kw_only=True, eq=False):
    """Items by ID, in display order. A key's ID is its fingerprint."""

    own: Mapping[str, KeyItem | MissingSigner] = {}
    """The items about the selected release, starting with its signer."""
    others: Mapping[str, KeyItem] = {}
    others_heading: str = ""
    """Says which items `others` has, because it does not always have all the rest."""
    all_keys: tuple[ListedKey, ...] = ()
    """Includes the keys that are not listed, since one of them may be a look-alike."""
    pins: frozenset[str] = frozenset()
    """The fingerprints that a policy in the working tree pins, for any provider."""
    is_early: bool = False
    """Whether `own` comes from an unfinished audit."""

    def find(self, item_id: str | None) -> KeyItem | MissingSigner | None:
        if item_id is None:
            return None
        return self.own.get(item_id) or self.others.get(item_id)


class KeyListingBuilder:
    """Returns the same listing until a result or the selection changes."""

    def __init__(self) -> None:
        self._sessions: Mapping[Path, Session] | None = None
        self._early_audit: Audit | None = None
        self._items: dict[str, KeyItem] = {}
        self._pins: frozenset[str] = frozenset()
        self._view: View | None = None
        self._listing = KeyListing()

    def build(self, view: View) -> KeyListing:
        review, provider = view.review, view.provider
        early_audit = None
        if review is not None and provider is not None:
            early_audit = find_early_audit(review, provider, view.session.progress)
        has_same_results = self._sessions is view.files.sessions and self._early_audit is early_audit
        before, self._view = self._view, view
        if has_same_results and before is not None and before.entry is view.entry and before.overview is view.overview:
            return self._listing

        # The signature is verified before the downloads, and the hash table names its key from then on.
        early_reviews = []
        if review is not None and provider is not None and early_audit is not None:
            provider = replace(provider, audit=early_audit)
            early_reviews.append(replace(review, providers=(provider,)))
        if not has_same_results:
            self._sessions, self._early_audit = view.files.sessions, early_audit
            self._items = collect_key_items([*iter_reviews(view.files), *early_reviews])
            policies = (other.context.rules.editable_policy for other in iter_reviews(view.files))
            self._pins = frozenset(key.fingerprint for policy in policies for key in policy.keys)
        self._listing = replace(
            _arrange(self._items, view, provider), pins=self._pins, is_early=early_audit is not None
        )
        return self._listing


def _arrange(items: Mapping[str, KeyItem], view: View, provider: ProviderReview | None) -> KeyListing:
    ranks = {item_id: rank_for_release(item, provider) for item_id, item in items.items()}
    own: dict[str, KeyItem | MissingSigner] = {}
    others: dict[str, KeyItem] = {}
    for item_id in sorted(items, key=lambda item_id: ranks[item_id]):
        if ranks[item_id] == UNRELATED:
            others[item_id] = items[item_id]
        else:
            own[item_id] = items[item_id]

    heading = "Other keys in this review"
    if not own and view.entry is not None:
        release = f"{view.overview.name_provider(view.entry.key.address)} {view.entry.key.version}"
        own[_MISSING_SIGNER_ID] = explain_missing_signer(view, release)
        # Any other key would be taken for the signer. An unused pin stays, because no release leads to it.
        others = {item_id: item for item_id, item in others.items() if isinstance(item, UnusedPin)}
        heading = "Unused pins"
    elif view.review is not None and provider is not None and has_new_key(view.review, provider):
        others = {item_id: item for item_id, item in others.items() if concerns_provider(item, provider)}
        heading = f"Other keys for {view.overview.name_provider(provider.address)}"
    elif not own:
        heading = "All keys in this review"
    all_keys = tuple(item for item in items.values() if isinstance(item, ListedKey))
    return KeyListing(own=own, others=others, others_heading=heading, all_keys=all_keys)
