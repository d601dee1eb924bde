"""Cache for python-hcl2's parser tables, which take over a second to build.

python-hcl2 stores them next to its own code, which fails on a read-only installation, and as a pickle, which can
execute code. This cache stores plain data authenticated with the user's key, so planted tables are ignored.
"""

import contextlib
import hashlib
import io
import marshal
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from msgspec import Struct

from lockwarden.core.sources.cache.package_files import make_private_directory, write_cache_file
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.system.safe_open import open_to_read

_FILE: Final = "hcl2-tables"
_MAX_SIZE: Final = 16 * 1024 * 1024
_EXCLUDED_OPTIONS: Final = ("postlex",)
"""Parser options that are python-hcl2 objects rather than plain data."""


class ParserTableCache(Struct, frozen=True, kw_only=True):
    """Loads and saves the parser tables."""

    directory: Path
    key_file: Path
    """The key that authenticates cached tables."""

    def load_parser(self, build_parser: Callable[[], Any] | None = None) -> Any:
        """Load the parser from cached tables, or build it and cache its tables."""
        from hcl2.parser import parser
        from hcl2.postlexer import PostLexer
        from lark import Lark

        purpose, key = _build_purpose(), UserKey.load_or_create(self.key_file)
        tables = None if key is None else self._load(purpose, key)
        if tables is not None:
            # Same call as lark's standalone parsers. Incompatible tables fail immediately.
            with contextlib.suppress(AssertionError, AttributeError, LookupError, TypeError, ValueError):
                return Lark._load_from_dict(tables["data"], tables["memo"], postlex=PostLexer())  # type: ignore[no-untyped-call]
        new_parser = (build_parser or parser)()
        if key is not None:
            self._save(purpose, key, new_parser)
        return new_parser

    def _load(self, purpose: str, key: UserKey) -> dict[str, Any] | None:
        try:
            file = open_to_read(self.directory / _FILE, follow=False)
            with os.fdopen(file, "rb") as stream:
                sealed = stream.read(_MAX_SIZE)
        except OSError:
            return None
        content = key.unseal(purpose, sealed)
        # The content is authenticated, and unmarshalling does not execute code.
        tables = None if content is None else marshal.loads(content)  # noqa: S302
        return tables if isinstance(tables, dict) else None

    def _save(self, purpose: str, key: UserKey, parser: Any) -> None:
        """Write the tables atomically. On failure, a later run rebuilds them."""
        import pickle

        saved = io.BytesIO()
        parser.save(saved, exclude_options=_EXCLUDED_OPTIONS)
        try:
            sealed = key.seal(purpose, marshal.dumps(pickle.loads(saved.getvalue())))  # noqa: S301 - saved just now
            make_private_directory(self.directory)
            write_cache_file(self.directory / _FILE, sealed)
        except OSError, ValueError:  # ValueError: a later version's tables may not be plain data
            return


def _build_purpose() -> str:
    """Bind the cached tables to the grammar and to the library and Python versions."""
    from importlib.metadata import version

    import hcl2.parser

    grammar = Path(hcl2.parser.__file__).with_name("hcl2.lark").read_bytes()
    versions = (version("lark"), version("python-hcl2"), sys.version)
    return f"hcl2 tables {hashlib.sha256(grammar).hexdigest()} {versions}"


def remove_parser_tables(directory: Path) -> None:
    """Delete the cached tables. They are rebuilt on demand."""
    with contextlib.suppress(OSError):
        (directory / _FILE).unlink()
