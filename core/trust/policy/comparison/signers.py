"""Compare whose signatures two policies accept."""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import DOCUMENT_SCHEMES
from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.model import OtherKey, Policy, TrustedKey

_CONFIRM_KEY_HINT: Final = "confirm each new fingerprint with its owner, through a channel other than this change"


def compare_pins(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """Compare the GPG pins of one scope."""
    old_keys = {key.fingerprint: key for key in reversed(old.keys)}
    new_keys = {key.fingerprint: key for key in reversed(new.keys)}

    # 1. Without any pin, every key is accepted, including the one that the author may have meant to ban.
    if old_keys and not new_keys:
        hint = "to deny the key instead, add a `deny` block"
        if old_keys.keys() <= {rule.signing_key for rule in new.denials}:
            hint = "pin the publisher's new key"
        text = "no key is pinned any more, so any key is accepted"
        yield RuleChange(text=text, is_weaker=True, hint=hint, old_rule=old.keys[0].rule)
        return

    # 2. While another pin remains, removing one accepts less.
    for fingerprint, key in old_keys.items():
        if fingerprint not in new_keys:
            yield RuleChange(text=f"key {fingerprint} is no longer accepted", old_rule=key.rule)

    # 3. Only the reviewer can tell whether a new pin is the publisher's key.
    for fingerprint, key in new_keys.items():
        if fingerprint in old_keys:
            yield from _compare_key_copies(old_keys[fingerprint], key)
        else:
            yield RuleChange(text=f"pins key {fingerprint}", is_new_pin=True, hint=_CONFIRM_KEY_HINT, new_rule=key.rule)


def _compare_key_copies(old: TrustedKey, new: TrustedKey) -> Iterator[RuleChange]:
    """The copy in `public_key` can renew or revoke a key."""
    if old.validity == new.validity:
        return
    old_revoked = {part.fingerprint for part in old.validity if part.revoked}
    new_revoked = {part.fingerprint for part in new.validity if part.revoked}
    if old_revoked <= new_revoked:
        yield RuleChange(text=f"uses another copy of key {new.fingerprint}", new_rule=new.rule)
    else:
        text = f"the revocation in the copy of key {new.fingerprint} is removed"
        yield RuleChange(text=text, is_weaker=True, new_rule=new.rule)


def compare_other_signers(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """Compare the non-GPG signers of one scope. They exclude no other signer, so each new one accepts more."""
    for key in new.other_keys:
        if not any(_accepts_as_much(before, key) for before in old.other_keys):
            text = f"trusts more signatures by the {key.scheme} key {key.fingerprint}"
            yield RuleChange(text=text, is_weaker=True, hint=_CONFIRM_KEY_HINT, new_rule=key.rule)
    for key in old.other_keys:
        if not any(_accepts_as_much(after, key) for after in new.other_keys):
            text = f"trusts fewer signatures by the {key.scheme} key {key.fingerprint}"
            yield RuleChange(text=text, old_rule=key.rule)

    for identity in new.identities:
        relocated = (
            replace(before, rule=identity.rule, name=identity.name, providers=identity.providers)
            for before in old.identities
        )
        if identity not in relocated:
            text = f"trusts a new or edited identity: {identity.subject} from {identity.issuer}"
            yield RuleChange(text=text, is_weaker=True, new_rule=identity.rule)

    if pins_index_signer(old) and not pins_index_signer(new):
        text = "no cosign key or identity is pinned any more, so an unsigned OCI index is not reported"
        yield RuleChange(text=text, is_weaker=True)


def _accepts_as_much(key: OtherKey, other: OtherKey) -> bool:
    if (key.scheme, key.fingerprint) != (other.scheme, other.fingerprint):
        return False
    if key.not_after is None:
        return True
    return other.not_after is not None and other.not_after <= key.not_after


def pins_index_signer(policy: Policy) -> bool:
    return bool(policy.identities) or any(key.scheme not in DOCUMENT_SCHEMES for key in policy.other_keys)


def compare_approval_settings(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """Compare the `approvals` blocks, which apply to every provider."""
    if new.approvals_from_change and not old.approvals_from_change:
        yield RuleChange(text="a change can now approve its own hashes (`from_change`)", is_weaker=True)
    if old.approvals_signed and not new.approvals_signed:
        yield RuleChange(text="approvals no longer have to be signed", is_weaker=True)
    for fingerprint in sorted(old.revoked_signers - new.revoked_signers):
        yield RuleChange(text=f"the approver's key {fingerprint} is no longer revoked", is_weaker=True)

    old_signers = {replace(signer, line=0) for signer in old.allowed_signers.signers}
    for signer in new.allowed_signers.signers:
        if replace(signer, line=0) not in old_signers:
            location = f"{new.allowed_signers.path} line {signer.line}"
            text = f"{location} lets the key {signer.key.fingerprint} sign approvals"
            yield RuleChange(text=text, is_weaker=True, hint=_CONFIRM_KEY_HINT)
