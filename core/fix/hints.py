"""The hint for a release that `fix` refuses because of its signer."""

from collections.abc import Collection

from lockwarden.core.fix.releases import Releases
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.policy.model import Policy
from lockwarden.core.values import Action, Hint, ProviderAddress, Version
from lockwarden.core.values.hints import Remedy, quote_command
from lockwarden.core.values.remedies import PinKey


class InspectRelease(Remedy, frozen=True):
    address: ProviderAddress
    version: Version

    def describe(self) -> str:
        release = f"{self.address}={self.version}"
        return Hint(
            "run " + quote_command("keys", "--release", release) + " to see the new key",
            Action.INSPECT_RELEASE,
            release=release,
        )


def suggest_key_review(entry: LockedProvider, signers: Collection[str], policy: Policy, releases: Releases) -> str:
    """Return the hint for a release that is signed by a new key. `signers` made its accepted signatures."""
    if not signers:
        return "ask the publisher why the release has no accepted signature"
    inspect = InspectRelease(entry.address, entry.version).offer()
    pin: str = PinKey(min(signers), entry.address, policy.file_name).offer()
    # A pin makes every check against a mirror alone incomplete.
    if releases.is_behind_mirror(entry.address) and not policy.adds_origin(entry.address):
        block = f'sources {{ providers = ["{entry.address}"] with_origin = true }}'
        pin += f". Add `{block}` with it, because your mirror serves no signatures"
    hint = inspect + ". If the publisher confirms it, " + pin + ". Then update this branch, and try again"
    if policy.keys_for(entry.address):
        return hint
    return hint + ". A provider that has a pin accepts only pinned keys, so check the other roots that use it"
