"""Find the key in a file that signed a release whose registry has no key."""

from pathlib import Path

from lockwarden.core.authentication.evidence.open_requests import find_signature_failure
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.trust.policy.model import NO_POLICY
from lockwarden.core.trust.policy.policy_signatures import verify_with_policy_keys, with_trial_key
from lockwarden.core.values.errors import InputError, ToolError
from lockwarden.tui.screens.pin_fields import SuppliedKey
from lockwarden.tui.state.ports import ContextStore


def load_signing_key(store: ContextStore, review: Review, audit: Audit, path: Path) -> SuppliedKey:
    """Verify the release with each key as it would be exported, as `pin` does. Blocks. Raises LockwardenError."""
    keys = store.read_public_keys(path)
    trial = NO_POLICY
    for fingerprint in keys:
        policy = review.context.rules.editable_policy
        export = store.prepare_key_export(review.lock_file, keys, fingerprint, policy=policy)
        trial = with_trial_key(trial, audit.address, fingerprint, export.key_file)

    verified = verify_with_policy_keys(trial, audit)
    if failure := find_signature_failure(verified):
        raise ToolError(failure.text, hint=failure.hint)
    uses = collect_key_uses([verified])
    if not uses:
        raise InputError("no key in this file signed the release")
    use = next((use for use in uses if use.signed_hashes), None)
    if use is None:
        raise InputError(f"the signature by this key is not accepted ({uses[0].signings[0].state.label})")
    if denial := review.context.policy.find_key_denial(audit.address, use.key.fingerprint):
        raise InputError(f"{denial.rule} denies this key, and a pin does not override that")
    return SuppliedKey(use, keys)
