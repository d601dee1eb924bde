"""Reads a dependency lock file from its bytes."""

import re
from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.checks import RESOLVE, validate_providers
from lockwarden.core.terraform.lockfile.confirm import cross_check_parse
from lockwarden.core.terraform.lockfile.grammar import read_tree
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME, LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.positions import Lines, decode
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.summaries import LockFileDiagnostics, LockFileSummary
from lockwarden.core.terraform.lockfile.syntax import BlockNode
from lockwarden.core.terraform.lockfile.tokens import LockFileSyntaxProblem
from lockwarden.core.values import Client, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import LockFileError, LockFileInvalidError
from lockwarden.core.values.text.encoding import BYTE_ORDER_MARK
from lockwarden.core.values.text.late_patterns import LazyPattern

MAX_BYTES: Final = 32 * 1024 * 1024
"""A lock file with 5,000 providers and 30 hashes each is 11 MB."""
MAX_LINES: Final = 1_000_000
"""That file has 185,000 lines, and a conflict can triple them. Even a blank line costs memory."""

_MAX_CACHED_BYTES: Final = 32 * 1024
_HEADER: Final = re.compile(r"(?:\ufeff)?(?:[ \t\r\n]|(?:#|//)[^\n]*\n)*?#[^\n]*\"(terraform|tofu) init\"")
_HEADER_SIZE: Final = 4096
"""The number of leading characters to search for the header comment."""
_HEADER_BYTES: Final = 4 * _HEADER_SIZE
_CONFLICT: Final = LazyPattern(r"^(?:<{7}|\|{7}|={7}|>{7})(?=[ \t\r\n]|\Z)", re.MULTILINE)
_PROVIDER_BLOCK: Final = LazyPattern(r'^provider "[^"/\n]*/', re.MULTILINE)
_MAX_LISTED_MARKERS: Final = 12
_REPEATED: Final = LockFileSummary.DUPLICATE_PROVIDER_LOCK
_FOREIGN_BLOCK_TYPES: Final = frozenset(
    (
        *("terraform", "resource", "data", "variable", "output", "locals", "moved", "import", "removed", "check"),
        *("provider_installation", "credentials", "host", "signing_key", "mirror", "require"),
    )
)
"""Block types of configuration and policy files. Excludes `module`, which is reserved in lock files."""


def parse_lock_file(data: bytes, *, path: str, second_reader: SecondReader, client: Client | None = None) -> LockFile:
    """Parse and validate a lock file. Success does not prove that its hashes are correct or complete.

    `path` is used only in messages. `second_reader` cross-checks files that are not in the format `init` writes.
    `client` selects the validation rules and defaults to the tool named in the header comment.

    Raises LockFileInvalidError, listing every problem, if that tool would reject the file or the cross-check fails.
    """
    return parse_repeated(data, path=path, second_reader=second_reader, client=client, allowed=False)[0]


def parse_repeated(
    data: bytes, *, path: str, second_reader: SecondReader, client: Client | None = None, allowed: bool = True
) -> tuple[LockFile, tuple[LockedProvider, ...]]:
    """Like `parse_lock_file`, but return duplicate provider blocks left by a merge instead of rejecting them."""
    if len(data) <= _MAX_CACHED_BYTES:
        with suppress(LockFileError):  # Errors name the path, so an invalid file is parsed again below.
            lock_file, repeated = _parse_cached(data, "", second_reader, client, allowed)
            return replace(lock_file, path=path), repeated
    return _parse(data, path, second_reader, client, allowed)


def _parse(
    data: bytes, path: str, second_reader: SecondReader, client: Client | None, allowed: bool
) -> tuple[LockFile, tuple[LockedProvider, ...]]:
    refuse_oversize(data, path)
    _reject_utf16(data, path)
    text = decode(data)
    lines = Lines.of(text)
    tree = read_tree(text)
    client = client or detect_lock_file_client(text)
    collector = LockFileDiagnostics(lines)
    checked = validate_providers(tree.body, collector, client=client)
    conflict = _find_merge_conflict(text, lines) if tree.problems else None
    if conflict is not None:
        _raise_for_errors([conflict], path, text)
    if (wrong_file := _check_file_type(tree.body.blocks, lines)) is not None:
        _raise_for_errors([wrong_file], path)
    validation = (diagnostic for diagnostic in collector.diagnostics if not allowed or diagnostic.summary != _REPEATED)
    diagnostics = [*(_build_diagnostic(problem, lines) for problem in tree.problems), *validation]
    if not any(diagnostic.severity is Severity.ERROR for diagnostic in diagnostics):
        mismatch = cross_check_parse(text, tree, second_reader)
        diagnostics += [] if mismatch is None else [mismatch]
    _raise_for_errors(diagnostics, path, text)
    lock_file = LockFile(
        path=path,
        data=data,
        providers=checked.first,
        warnings=(*diagnostics, *_collect_format_notes(text)),
        client=client,
    )
    return lock_file, checked.repeated


_parse_cached: Final = lru_cache(maxsize=512)(_parse)
"""Roots often have identical lock files, and several steps of a write read the same file."""


def refuse_oversize(data: bytes, name: str) -> None:
    """Raise LockFileError if the file exceeds MAX_BYTES or MAX_LINES."""
    hint = f"check that this is a {LOCK_FILE_NAME} file, which is rarely larger than a few hundred kilobytes"
    if len(data) > MAX_BYTES:
        raise LockFileError(f"{name} is larger than the limit of {MAX_BYTES} bytes", path=name, hint=hint)
    line_count = data.count(b"\n")
    if not data.endswith(b"\n"):
        line_count += 1
    if line_count > MAX_LINES:
        raise LockFileError(f"{name} is longer than the limit of {MAX_LINES:,} lines", path=name, hint=hint)


def detect_lock_file_client(text: str) -> Client:
    """Return the tool named in the header comment, defaulting to OpenTofu."""
    return parse_header_client(text) or Client.OPENTOFU


def parse_header_client(text: str) -> Client | None:
    """Return the tool named in the header comment, if any."""
    match = _HEADER.match(text[:_HEADER_SIZE])
    return None if match is None else next(client for client in Client if client.command == match[1])


def client_named_in(data: bytes) -> Client | None:
    """Like `parse_header_client`, for raw bytes."""
    return parse_header_client(decode(data[:_HEADER_BYTES]))


def _check_file_type(blocks: Sequence[BlockNode], lines: Lines) -> Diagnostic | None:
    """Return an error for a configuration or policy file that was passed as a lock file."""
    foreign_block = next((block for block in blocks if block.type in _FOREIGN_BLOCK_TYPES), None)
    has_locks = any(block.type == "provider" and any("/" in label.value for label in block.labels) for block in blocks)
    if foreign_block is None or has_locks:
        return None
    return Diagnostic(
        severity=Severity.ERROR,
        summary=LockFileSummary.NOT_A_LOCK_FILE,
        message=f"not a lock file: found a `{foreign_block.type}` block, which lock files do not use",
        line=lines.get_line(foreign_block.start),
        hint=f"pass the path of {LOCK_FILE_NAME} or its directory",
    )


def _reject_utf16(data: bytes, path: str) -> None:
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        _raise_for_errors(
            [
                Diagnostic(
                    severity=Severity.ERROR,
                    summary=LockFileSummary.INVALID_CHARACTER_ENCODING,
                    message="the file is encoded as UTF-16, but lock files must be UTF-8",
                    line=1,
                    hint="save the file as UTF-8 (the `>` operator in Windows PowerShell writes UTF-16)",
                )
            ],
            path,
        )


def _build_diagnostic(problem: LockFileSyntaxProblem, lines: Lines) -> Diagnostic:
    return Diagnostic(
        severity=Severity.ERROR,
        summary=problem.summary,
        message=problem.message,
        line=lines.get_line(problem.offset),
        hint=problem.hint,
    )


def _raise_for_errors(diagnostics: list[Diagnostic], path: str, text: str = "") -> None:
    errors = sorted(
        (diagnostic for diagnostic in diagnostics if diagnostic.severity is Severity.ERROR),
        key=lambda diagnostic: diagnostic.line,
    )
    if errors:
        # A wrong path or a symlink may lead to a file with secrets, so only lock files are quoted.
        quotable = text if _PROVIDER_BLOCK.search(text) else ""
        raise LockFileInvalidError(path=path, diagnostics=tuple(errors), text=quotable)


def _collect_format_notes(text: str) -> list[Diagnostic]:
    """Report formatting that `init` silently accepts and eventually rewrites."""
    notes = []
    if text.startswith(BYTE_ORDER_MARK):
        message = "the lock file begins with a byte order mark (BOM), which some tools cannot read"
        notes.append((LockFileSummary.BYTE_ORDER_MARK, message))
    crlf = text.count("\r\n")
    if crlf and crlf != text.count("\n"):
        notes.append((LockFileSummary.MIXED_LINE_ENDS, "the lock file mixes CRLF and LF line endings"))
    return [Diagnostic(severity=Severity.NOTE, summary=summary, message=message, line=1) for summary, message in notes]


def _find_merge_conflict(text: str, lines: Lines) -> Diagnostic | None:
    """Return a diagnostic listing the conflict markers, if there is an opening or closing marker.

    A row of equals signs is not enough, since it may be part of a comment. Call this only for text that fails to parse,
    because markers inside a block comment are harmless.
    """
    markers = list(_CONFLICT.finditer(text))
    if not any(marker[0][0] in "<>" for marker in markers):
        return None
    numbers = [lines.get_line(marker.start()) for marker in markers]
    line_list = ", ".join(map(str, numbers[:_MAX_LISTED_MARKERS])) + (
        " and more" if len(numbers) > _MAX_LISTED_MARKERS else ""
    )
    return Diagnostic(
        severity=Severity.ERROR,
        summary=LockFileSummary.UNRESOLVED_MERGE_CONFLICT,
        message=f"unresolved merge conflict, with markers at line{'s'[: len(numbers) != 1]} {line_list}",
        line=numbers[0],
        hint=RESOLVE,
    )
