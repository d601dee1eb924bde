"""The identifiers of HCL 2: Unicode's ID_Start and ID_Continue, with `_` anywhere and `-` after the first character.

Python's word characters lack the combining marks, which most words in scripts such as Devanagari and Thai have.
"""

from typing import Final

NAME_CHARACTER: Final = r"[^\x00-\x2c./:-@\[-^`{-\x7f]"
"""A pattern for letters, digits, `_`, `-` and anything beyond ASCII. Use it in text that the lexer has accepted.

It names the excluded characters, because a class with large ranges is slow to compile.
"""
_KANA_SOUND_MARKS: Final = "\u309b\u309c"


def measure_identifier(text: str) -> int:
    """Return the length of the identifier at the start of the text, or 0 if there is none."""
    if not _can_start(text[:1]):
        return 0
    return next((index for index, character in enumerate(text) if not _can_continue(character)), len(text))


def _can_start(character: str) -> bool:
    # Python's identifiers leave out the few letters and marks that Unicode normalisation would change.
    return character.isidentifier() or character.isalpha() or character in set(_KANA_SOUND_MARKS)


def _can_continue(character: str) -> bool:
    return character == "-" or f"_{character}".isidentifier() or _can_start(character)
