"""Read the GPG public key files that a policy names."""

from functools import lru_cache

from lockwarden.core.system.environment import get_environ, get_utc_now
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.signing_keys import KeyValidity


@lru_cache(maxsize=64)
def read_gpg_key(data: bytes) -> tuple[KeyValidity, ...]:
    """Verify the self-signatures in an ASCII-armored key file and return the validity that they declare.

    The result holds dates and no verdict, so it can be shared between policies and revisions.

    Raises:
        InputError: The file is not a usable public key.
        ToolError: gpg is not installed.
    """
    from lockwarden.core.signatures.verify import SignatureVerifier, find_gpg  # slow to import and rarely needed

    verifier = SignatureVerifier(find_gpg(get_environ()), clock=get_utc_now, lax_armor=True)
    defect, keys = verifier.inspect_keys(data.decode("utf-8-sig", "replace"))
    if defect:
        raise InputError(
            f"`public_key` is not a usable GPG public key: {defect}",
            hint="export the public key with `gpg --armor --export FINGERPRINT`",
        )
    return tuple(part for key in keys for part in key.validity)
