"""The names that an evidence bundle gives to the tokens in a mirror's URL.

A replay must tell two mirrors apart that differ only in a token, and must recognise the one that a policy trusts.
An alias is therefore a digest of the token. The digest is slow to compute, which makes guessing a short token costly.
"""

import hashlib
from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from lockwarden.core.values.urls.path_secrets import PLACEHOLDER
from lockwarden.core.values.urls.tokens import list_url_tokens

_PREFIX: Final = f"{PLACEHOLDER}-"
_ITERATIONS: Final = 200_000
_DIGEST_BYTES: Final = 12


def is_alias(segment: str) -> bool:
    return segment.startswith(_PREFIX)


def list_aliases(location: str) -> dict[str, str]:
    """Return the alias of each possible token in the URL of a network mirror."""
    if not location.startswith(("https://", "http://")):
        return {}
    return {token: _derive_alias(token) for token in list_url_tokens(location) if not is_alias(token)}


def replace_segments(url: str, replacements: Mapping[str, str]) -> str:
    return "/".join(replacements.get(segment, segment) for segment in url.split("/"))


def alias_location(location: str) -> str:
    return replace_segments(location, list_aliases(location))


@lru_cache(maxsize=256)
def _derive_alias(token: str) -> str:
    digest = hashlib.pbkdf2_hmac(
        "sha256", token.encode(errors="replace"), b"lockwarden mirror", _ITERATIONS, _DIGEST_BYTES
    )
    return _PREFIX + digest.hex()
