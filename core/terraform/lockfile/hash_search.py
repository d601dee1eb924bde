"""Say whether a version of a lock file has a hash. A history has thousands of versions, so this parses little."""

from functools import cached_property
from typing import Final

from lockwarden.core.terraform.lockfile.other_files import Entries, read_entries
from lockwarden.core.values import Hash

_BLOCK_TYPE: Final = b"provider "
_SEPARATOR: Final = b"\n" + _BLOCK_TYPE
_MULTILINE_MARKERS: Final = (b"/*", b"<<")
"""After the start of a comment or a heredoc, what looks like a block may be none."""


class SearchableLockFile:
    def __init__(self, data: bytes, known_parts: dict[bytes, bytes]) -> None:
        """The versions that share `known_parts` keep only one copy of each block in memory."""
        self._parts = [known_parts.setdefault(part, part) for part in data.split(_SEPARATOR)]
        self._has_plain_blocks = not any(marker in data for marker in _MULTILINE_MARKERS)
        self._found: dict[str, list[Entries]] = {}

    def locks(self, provider_type: str, hash_: Hash) -> bool:
        """The registry and the namespace do not matter, because a move to another one adds no hash."""
        if any(_has_hash(entries, provider_type, hash_) for entries in self._find_blocks(provider_type)):
            return True
        # The search of the bytes misses an unusual spelling, so only the parser can say no.
        content = self._content
        # Whoever repairs an invalid file, such as a committed conflict, has not added the hashes that it had.
        if isinstance(content, bytes):
            return hash_.text.encode(errors="replace") in content
        return _has_hash(content, provider_type, hash_)

    def _find_blocks(self, provider_type: str) -> list[Entries]:
        """Parse only the blocks that mention the provider."""
        if not self._has_plain_blocks:
            return []
        if provider_type not in self._found:
            end_of_address = f'/{provider_type}"'.encode()
            blocks = (_BLOCK_TYPE + part for part in self._parts[1:] if end_of_address in part)
            self._found[provider_type] = list(filter(None, map(read_entries, blocks)))
        return self._found[provider_type]

    @cached_property
    def _content(self) -> Entries | bytes:
        """The bytes of an invalid file, or else its entries."""
        data = _SEPARATOR.join(self._parts)
        entries = read_entries(data)
        return data if entries is None else entries


def _has_hash(entries: Entries, provider_type: str, hash_: Hash) -> bool:
    return any(hash_ in entry.hash_set for entry in entries.values() if entry.address.type == provider_type)
