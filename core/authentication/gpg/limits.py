"""Resource limits for signature verification."""

from msgspec import Struct


class SignatureLimits(Struct, frozen=True, kw_only=True):
    """Limits far above any real release. Input over a limit is not verified, and the result names the limit."""

    blocks: int = 64
    """Key blocks per release."""
    armor_bytes: int = 1 << 20
    signature_bytes: int = 64 << 10
    document_bytes: int = 64 << 20
    keys: int = 256
    """Keys and subkeys in one block."""
    seconds: float = 20.0
    """The timeout for one gpg process."""
    output_bytes: int = 8 << 20
    """Applies separately to gpg's key listing and its status lines."""
    user_ids: int = 64
    """User IDs displayed per key."""
    user_id_bytes: int = 1024
    """Bytes displayed per user ID."""
    cached_blocks: int = 256
    """Key blocks are cached because providers often share a key."""
    cached_bytes: int = 16 << 20
    """The total size of the key block cache."""
