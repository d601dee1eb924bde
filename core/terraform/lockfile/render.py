"""Renders a lock file exactly as Terraform and OpenTofu do."""

from collections.abc import Iterable

from lockwarden.core.terraform.lockfile.literals import quote_literal
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Client


def render_lock_file(providers: Iterable[LockedProvider], *, client: Client) -> bytes:
    """Return the bytes that `client` would write for these providers.

    Providers are sorted by address, and hashes are sorted and deduplicated. Lines end in LF, and the header is the only
    comment.
    """
    blocks = [_render_block(provider) for provider in sorted(providers, key=lambda provider: provider.address.sort_key)]
    return "".join((render_lock_file_header(client), *blocks)).encode()


def render_lock_file_header(client: Client) -> str:
    """Return the header comment, which `init` writes but never reads."""
    return (
        f'# This file is maintained automatically by "{client.command} init".\n'
        "# Manual edits may be lost in future updates.\n"
    )


def _render_block(provider: LockedProvider) -> str:
    lines = [f"\nprovider {quote_literal(str(provider.address))} {{"]
    version, constraints = quote_literal(str(provider.version)), provider.constraints
    if constraints:
        lines += [f"  version     = {version}", f"  constraints = {quote_literal(constraints)}"]
    else:
        lines += [f"  version = {version}"]
    # Code point order equals UTF-8 byte order.
    hashes = sorted(hash_.text for hash_ in provider.hash_set)
    if hashes:
        lines += ["  hashes = [", *(f"    {quote_literal(text)}," for text in hashes), "  ]"]
    return "\n".join((*lines, "}\n"))
