"""Renders a lock file exactly as Terraform and OpenTofu do."""

from __future__ import annotations

from collections.abc import Iterable

from lockwarden.core.lockfile.literals import quoted
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.values.clients import Client


def canonical(providers: Iterable[LockedProvider], *, client: Client) -> bytes:
    """Return the bytes that `client` would write for these providers.

    Providers are sorted by address, and hashes are sorted and deduplicated. Lines end in LF, and the header is the only
    comment.
    """
    blocks = [_block(provider) for provider in sorted(providers, key=lambda provider: provider.address.sort_key)]
    return "".join((header(client), *blocks)).encode()


def header(client: Client) -> str:
    """Return the header comment, which `init` writes but never reads."""
    return (
        f'# This file is maintained automatically by "{client.command} init".\n'
        "# Manual edits may be lost in future updates.\n"
    )


def _block(provider: LockedProvider) -> str:
    lines = [f"\nprovider {quoted(str(provider.address))} {{"]
    version, constraints = quoted(str(provider.version)), provider.constraints
    if constraints:
        lines += [f"  version     = {version}", f"  constraints = {quoted(constraints)}"]
    else:
        lines += [f"  version = {version}"]
    # Code point order equals UTF-8 byte order.
    hashes = sorted(hash_.text for hash_ in provider.hash_set)
    if hashes:
        lines += ["  hashes = [", *(f"    {quoted(text)}," for text in hashes), "  ]"]
    return "\n".join((*lines, "}\n"))
