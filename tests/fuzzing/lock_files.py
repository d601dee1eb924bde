"""Fuzz target for lock files: parsing, rendering and editing must preserve the content."""

import re

from builders.reading import edited, parse

from fuzzing.oracle import ensure
from lockwarden.core.terraform.lockfile.edit import HashChange
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.render import render_lock_file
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
        ensure(error.message and error.path == "lock", "an error names the file and says what is wrong")
        return
    ensure(parsed.data == data, "the bytes are kept as they are")
    ensure(edited(parsed, {}) == data, "an edit that changes nothing changes no byte")
    _check_hashes_parsed(data, parsed)
    _check_round_trip(parsed)
    for provider in parsed.providers[:2]:
        _check_add_and_drop(parsed, provider)


def _check_hashes_parsed(data: bytes, parsed: LockFile) -> None:
    """Check that every line containing only a hash is assigned to a provider."""
    if _NOT_PLAIN.search(data):
        return
    hashes = {locked.hash.text for provider in parsed.providers for locked in provider.hashes}
    for match in _PLAIN_LINE.finditer(data):
        ensure(match[1].decode() in hashes, f"the hash {match[1]!r} is read")


def _check_round_trip(parsed: LockFile) -> None:
    reparsed = parse(render_lock_file(parsed.providers, client=parsed.client), path="again")
    ensure(
        {provider.address: _content(provider) for provider in reparsed.providers}
        == {provider.address: _content(provider) for provider in parsed.providers},
        "the canonical form says the same",
    )
    ensure(render_lock_file(reparsed.providers, client=parsed.client) == reparsed.data, "the canonical form is stable")


def _content(provider: LockedProvider) -> tuple[object, ...]:
    return provider.version, provider.constraints, provider.hash_set


def _check_add_and_drop(parsed: LockFile, provider: LockedProvider) -> None:
    changes = [HashChange(add=frozenset({_NEW}) - provider.hash_set)]
    changes += [HashChange(drop=frozenset({locked.hash})) for locked in provider.hashes[:1]]
    for change in changes:
        try:
            after = parse(edited(parsed, {provider.address: change}), path="after", client=parsed.client)
        except LockFileEditError:
            continue
        updated = after.provider(provider.address)
        expected = (provider.hash_set - change.drop) | change.add
        ensure(updated is not None and updated.hash_set == expected, "an edit does what was asked and nothing else")
