"""The lazily loaded python-hcl2 parser that cross-checks lock files."""

from collections.abc import Callable
from functools import cached_property
from typing import Any


class SecondReader:
    """A reusable python-hcl2 parser, created on first use. Canonical lock files never need it.

    Pass `make` to build the parser from cached tables. The default takes over a second if python-hcl2 cannot write its
    tables to its installation directory.
    """

    def __init__(self, make: Callable[[], Any] | None = None) -> None:
        self._parser_factory = make

    def tree(self, text: str) -> Any:
        """Parse text with python-hcl2. Raises LarkError, or RecursionError for deeply nested input."""
        return self._parser.parse(text + "\n")

    @cached_property
    def _parser(self) -> Any:
        from hcl2.parser import parser

        return (self._parser_factory or parser)()
