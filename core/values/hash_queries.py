"""A hash as a user pastes it: from a lock file, from a report, or as the TUI has shortened it."""

import re
from collections.abc import Iterable
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import PREFERRED_SCHEMES, Hash
from lockwarden.core.values.text.shell_words import quote_word

_PUNCTUATION: Final = " \t\r\n\"'“”`,"
_ELLIPSES: Final = r"…|\.\.\.|~"
"""A terminal without Unicode gets the last two. No `h1` or `zh` has any of them."""


class HashQuery(Struct, frozen=True):
    text: str

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises InputError if nothing is left of the text."""
        stripped = text.strip(_PUNCTUATION)
        if not re.sub(_ELLIPSES, "", stripped):
            raise InputError("no hash was given", hint="pass a hash from a lock file, or its first characters")
        return cls(stripped)

    def select(self, hashes: Iterable[Hash]) -> list[Hash]:
        """Return the distinct hashes that the text can stand for."""
        distinct = set(hashes)
        # A malformed hash can be the start of another one, and must still be reachable.
        if Hash(self.text) in distinct:
            return [Hash(self.text)]
        start, *ends = re.split(_ELLIPSES, self.text, maxsplit=1)
        end = "".join(ends)
        # A double click selects a hash without its scheme.
        starting = (hash_ for hash_ in distinct if hash_.text.startswith(start) or hash_.value.startswith(start))
        return sorted(hash_ for hash_ in starting if hash_.text.endswith(end))


def reject_hash(text: str, expected: str) -> None:
    """Raise InputError if the user has passed a hash to a command that explains something else."""
    stripped = text.strip(_PUNCTUATION)
    scheme, colon, _ = stripped.partition(":")
    if colon and scheme in PREFERRED_SCHEMES:
        raise InputError(f"“{stripped}” is a hash, not {expected}", hint=f"run `lockwarden why {quote_word(stripped)}`")
