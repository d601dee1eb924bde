"""Fuzz target for lock files: parsing, rendering and editing must preserve the content."""

from __future__ import annotations

import re

from builders.reading import edited, parse

from fuzzing.oracle import promise
from lockwarden.core.lockfile.edit import HashChange
from lockwarden.core.lockfile.model import LockedProvider, LockFile
from lockwarden.core.lockfile.render import render_lock_file
from lockwarden.core.values.errors import LockFileEditError, LockFileError
from lockwarden.core.values.hashes import Hash

_PLAIN_LINE = re.compile(rb'^[ \t]*"((?:h1|zh|h9):[A-Za-z0-9+/=:]*)",?[ \t]*\r?$', re.MULTILINE)
_NOT_PLAIN = re.compile(rb"/\*|<<|\bmodule\b")
"""Syntax in which a line that looks like a hash may be outside a `hashes` list."""
_NEW = Hash(f"zh:{'0123456789abcdef' * 4}")


def lock_file(data: bytes) -> None:
    """Parse, render and edit a lock file."""
    try:
        parsed = parse(data, path="lock")
    except LockFileError as error:
        promise(error.message and error.path == "lock", "an error names the file and says what is wrong")
        return
    promise(parsed.data == data, "the bytes are kept as they are")
    promise(edited(parsed, {}) == data, "an edit that changes nothing changes no byte")
    _no_hash_is_lost(data, parsed)
    _rendering_keeps_all(parsed)
    for provider in parsed.providers[:2]:
        _one_hash_more_and_one_less(parsed, provider)


def _no_hash_is_lost(data: bytes, found: LockFile) -> None:
    """Check that every line containing only a hash is assigned to a provider."""
    if _NOT_PLAIN.search(data):
        return
    hashes = {locked.hash.text for provider in found.providers for locked in provider.hashes}
    for match in _PLAIN_LINE.finditer(data):
        promise(match[1].decode() in hashes, f"the hash {match[1]!r} is read")


def _rendering_keeps_all(found: LockFile) -> None:
    reparsed = parse(render_lock_file(found.providers, client=found.client), path="again")
    promise(
        {provider.address: _content(provider) for provider in reparsed.providers}
        == {provider.address: _content(provider) for provider in found.providers},
        "the canonical form says the same",
    )
    promise(render_lock_file(reparsed.providers, client=found.client) == reparsed.data, "the canonical form is stable")


def _content(provider: LockedProvider) -> tuple[object, ...]:
    return provider.version, provider.constraints, provider.hash_set


def _one_hash_more_and_one_less(found: LockFile, provider: LockedProvider) -> None:
    changes = [HashChange(add=frozenset({_NEW}) - provider.hash_set)]
    changes += [HashChange(drop=frozenset({locked.hash})) for locked in provider.hashes[:1]]
    for change in changes:
        try:
            after = parse(edited(found, {provider.address: change}), path="after", client=found.client)
        except LockFileEditError:
            continue
        updated = after.provider(provider.address)
        expected = (provider.hash_set - change.drop) | change.add
        promise(updated is not None and updated.hash_set == expected, "an edit does what was asked and nothing else")
