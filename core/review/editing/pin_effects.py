"""Find the keys that a new pin would lock out. The first pin of a provider rejects all its other signers."""

from collections.abc import Sequence
from typing import NamedTuple

from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.review.editing.policy_effects import AffectedEntry
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses, list_signer_fingerprints
from lockwarden.core.values import ProviderAddress


class KeyInUse(NamedTuple):
    key: KeySeen
    providers: tuple[ProviderAddress, ...]
    paths: tuple[str, ...]
    """The lock files that need the key."""


def list_keys_in_use(failures: Sequence[AffectedEntry], reviews: Sequence[Review]) -> list[KeyInUse]:
    """Return the signers of the entries that pass now and would fail, each with only the providers that need it."""
    by_path = {review.lock_file.path: review for review in reviews}
    found: dict[str, KeyInUse] = {}
    for path, failing in failures:
        current = by_path[path].get_provider(failing.address)
        # The key of an entry that fails already may be denied, revoked or the attacker's.
        if current.has_failed or current.audit is None:
            continue
        # A release that the change brings may have a new key too, which needs its own review.
        earlier = (side.get_previous_entry(current.address) for side in by_path[path].context.sides)
        if any(entry is None or entry.version != current.entry.version for entry in earlier):
            continue
        signers = list_signer_fingerprints(current.audit)
        for key in (use.key for use in collect_key_uses([current.audit]) if use.key.fingerprint in signers):
            known = found.get(key.fingerprint, KeyInUse(key, (), ()))
            providers = tuple(dict.fromkeys((*known.providers, current.address)))
            found[key.fingerprint] = KeyInUse(key, providers, (*known.paths, path))
    return list(found.values())
