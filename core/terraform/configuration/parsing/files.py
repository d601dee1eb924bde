"""A storage-independent interface for reading configuration files, with size limits."""

from functools import lru_cache
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.configuration.parsing.conflict_markers import MergeConflictProblem, find_conflict_line
from lockwarden.core.terraform.configuration.parsing.json_parser import parse_json_body
from lockwarden.core.terraform.configuration.parsing.names import is_json
from lockwarden.core.terraform.configuration.parsing.native_parser import parse_native_body
from lockwarden.core.terraform.configuration.parsing.syntax import Body, ParserLimitProblem, UnreadableProblem

_LARGE_FILE_BYTES: Final = 2 * 1024 * 1024
_MAX_SMALL_LENGTH: Final = 64 * 1024
_MAX_LARGE_PARSES: Final = 4
"""A parsed file takes many times its size in memory. Roots that share more large files each parse them again."""


class ConfigurationLimits(Struct, frozen=True, kw_only=True):
    """Limits on how much of a configuration is read."""

    modules: int = 500
    calls: int = 20_000
    files: int = 5_000
    names: int = 50_000
    """Entries per directory."""
    file_bytes: int = 16 * 1024 * 1024
    bytes: int = 16 * 1024 * 1024
    """Total size of the files. Those over 2 MiB have a second total, so that they cannot crowd out the others."""


class DirectoryListing(Struct, frozen=True, kw_only=True):
    path: Path
    """With symlinks resolved."""
    names: tuple[str, ...]
    complete: bool
    """False if the listing was truncated at the limit."""


def parse_configuration(data: bytes, name: str, *, outline: bool = False) -> Body:
    """Parse a file, choosing the syntax by its name. Raises UnreadableProblem."""
    text = data.decode(errors="replace")  # The clients accept other encodings, such as Windows-1252, in comments.
    try:
        if is_json(name):
            return _parse_json(text)
        outline = outline and name.endswith((".tf", ".tofu"))
        if len(text) > _MAX_SMALL_LENGTH:
            return _parse_large(text, outline=outline)
        return _parse_small(text, outline=outline)
    except UnreadableProblem as problem:
        if conflict_line := find_conflict_line(text, is_json=is_json(name)):
            raise MergeConflictProblem(conflict_line) from problem
        if isinstance(problem, ParserLimitProblem) or text.encode() == data:
            raise
        raise UnreadableProblem(f"{problem.message}, and the file is not valid UTF-8", line=problem.line) from problem


def _parse_native(text: str, *, outline: bool) -> Body:
    """The parser skips most expressions, so a marker may not stop it. `resolve` then still knows the requirements."""
    body = parse_native_body(text, outline=outline)
    return replace(body, conflict_line=find_conflict_line(text, is_json=False))


@lru_cache(maxsize=2048)  # Roots often have identical files, and most files are the same at the base.
def _parse_small(text: str, *, outline: bool) -> Body:
    return _parse_native(text, outline=outline)


@lru_cache(maxsize=_MAX_LARGE_PARSES)  # Every Terragrunt unit reads its stack and the files that it includes.
def _parse_large(text: str, *, outline: bool) -> Body:
    return _parse_native(text, outline=outline)


@lru_cache(maxsize=_MAX_LARGE_PARSES)  # JSON files are usually generated, and can be large.
def _parse_json(text: str) -> Body:
    return parse_json_body(text)


class ConfigurationFiles(Protocol):
    """Read access to the configuration files under a root directory."""

    @property
    def within(self) -> Path:
        """The root directory."""

    def list_directory(self, path: Path) -> DirectoryListing | None:
        """List a directory, or return None if it is missing. Raises UnreadableProblem."""

    def parse_file(self, path: Path, *, outline: bool = False) -> Body | None:
        """Parse a file, or return None for a directory. Raises UnreadableProblem."""

    def read(self, path: Path) -> bytes | None:
        """Return a file's contents, or None for a directory. Raises UnreadableProblem, also outside `within`."""

    def is_ignored(self, path: Path, /) -> bool | None:
        """Return whether Git neither tracks a file nor would, so that it may hold a secret. None without Git."""


class ReadBudget:
    """Enforces the file count and size limits."""

    def __init__(self, limits: ConfigurationLimits) -> None:
        self._limits = limits
        self._files = limits.files
        self._small_bytes = 0
        self._large_bytes = 0

    def count_file(self) -> None:
        """Call before reading a file. Raises UnreadableProblem if there are too many."""
        self._files -= 1
        if self._files < 0:
            raise UnreadableProblem(f"the configuration exceeds the limit of {self._limits.files} files")

    def count_bytes(self, data: bytes) -> bytes:
        """Count and return a file's contents. Raises UnreadableProblem if they exceed a limit.

        Callers need to read only one byte past the per-file limit.
        """
        if len(data) > self._limits.file_bytes:
            raise UnreadableProblem(f"the file is larger than the limit of {self._limits.file_bytes} bytes")
        if len(data) > _LARGE_FILE_BYTES:
            self._large_bytes += len(data)
            total = self._large_bytes
        else:
            self._small_bytes += len(data)
            total = self._small_bytes
        if total > self._limits.bytes:
            raise UnreadableProblem(f"the configuration exceeds the total size limit of {self._limits.bytes} bytes")
        return data
