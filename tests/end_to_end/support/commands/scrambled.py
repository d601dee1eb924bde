"""Run Lockwarden with its prose scrambled: `python scrambled.py ARGUMENTS`.

Each word of a message gets a suffix that depends on the enclosing function. Code that searches for a phrase written
elsewhere, or derives an identifier from one, therefore behaves differently.
"""

import re
import sys
import zlib
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import Any

MARKER = "qzq"
_WORD = re.compile(r"(?<= )[a-z]{2,}(?=[ :,.;]|$)|^[A-Za-z][a-z]+(?=:? )")
_SYNTAX = re.compile(r'[\\\n"|\[=<]|\(\?|^(?:Bearer|Basic|tree|parent|blob|commit) $')
"""Marks a literal as a regular expression, an annotation, HCL or part of a protocol."""


def scramble(value: Any, suffix: str = "") -> Any:
    """Scramble a code object or one of its constants."""
    if isinstance(value, CodeType):
        salt = zlib.crc32(f"{value.co_qualname}:{value.co_firstlineno}".encode()) % 1000
        return value.replace(co_consts=scramble(value.co_consts, f"{MARKER}{salt}"))
    if isinstance(value, tuple | frozenset):
        return type(value)(scramble(item, suffix) for item in value)
    if isinstance(value, str) and " " in value and not _SYNTAX.search(value):
        return _WORD.sub(lambda word: word[0] + suffix, value)
    return value


def main() -> int:
    """Run the command, scrambling each product module in memory as it is imported."""
    get_code = SourceFileLoader.get_code

    def get_scrambled_code(self: SourceFileLoader, fullname: str) -> Any:
        code = get_code(self, fullname)
        return scramble(code) if fullname.startswith("lockwarden.") else code

    SourceFileLoader.get_code = get_scrambled_code  # type: ignore[method-assign]
    from lockwarden.cli.start import main as run

    return run()


if __name__ == "__main__":
    sys.exit(main())
