"""Recognise the `zh` of a standard release manifest.

A release's SHA256SUMS lists its `manifest.json`, so `init` locks that checksum too. Mirrors do not serve the file. It
contains only the protocol versions, so most providers publish one of a few byte sequences.
"""

import hashlib
import json
from collections.abc import Iterator
from functools import cache
from itertools import product

from lockwarden.core.values import Hash
from lockwarden.core.values.hashes import zh_of_digest


def is_manifest_hash(hash_: Hash) -> bool:
    """Return whether the hash is that of a standard manifest. Such a hash cannot match a package."""
    return hash_ in _hash_manifests()


@cache
def _hash_manifests() -> frozenset[Hash]:
    return frozenset(
        zh_of_digest(hashlib.sha256((text + end).replace("\n", newline).encode()).digest())
        for text, end, newline in product(_iter_manifests(), ("", "\n"), ("\n", "\r\n"))
    )


def _iter_manifests() -> Iterator[str]:
    for protocols in (["4.0"], ["5.0"], ["6.0"], ["4.0", "5.0"], ["5.0", "6.0"]):
        manifest = {"version": 1, "metadata": {"protocol_versions": protocols}}
        yield json.dumps(manifest, separators=(",", ":"))
        for indent in ("  ", "    ", "\t"):
            text = json.dumps(manifest, indent=indent)
            yield text
            yield text.partition("[")[0] + json.dumps(protocols) + text.partition("]")[2]
