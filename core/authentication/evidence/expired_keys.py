"""The warning for an accepted signature whose key, or the signature itself, has expired."""

from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation, SignatureState
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


def describe_expiry(judgement: KeyEvaluation) -> str:
    """Say what expired. The text names no release, because one key usually signs many."""
    return f"signing key {judgement.key_id}: {judgement.detail or judgement.state.label}"


def build_expiry_warning(judgement: KeyEvaluation, *, source: str) -> Problem:
    """Build the warning, which is the same for every release that the key signed."""
    hint = "ask the publisher to sign the release again"
    if judgement.state is SignatureState.EXPIRED_KEY:
        hint = (
            "if the publisher has renewed the key, save the renewed key to a file. Then set `public_key` to "
            f"that file in the policy's `signing_key` block for {judgement.fingerprint}"
        )
    return Problem(
        code=ProblemCode.SIGNING_KEY_EXPIRED,
        severity=Severity.WARNING,
        message=f"{describe_expiry(judgement)}. The signature is otherwise valid",
        hint=hint,
        source=source,
        cause=Cause(code=ProblemCode.SIGNING_KEY_EXPIRED, subject=judgement.fingerprint),
    )
