"""The module lock, `.lockwarden/modules.hcl`: the accepted revision and files of each module source.

::

    module "github.com/acme/vpc?ref=v1.2.0" {
      revision = "0123456789abcdef0123456789abcdef01234567"
      h1       = "h1:…"
      files = [
        "SHA-256  main.tf",
      ]
      by = "Ada <ada@example.test>"
      at = "2026-11-28T05:00:00Z"
    }

Terraform and OpenTofu ignore this file. It is unsigned, so anyone with write access can change it.
"""

import io
import re
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime
from functools import cached_property
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.configuration.parsing.names import is_configuration, is_test
from lockwarden.core.terraform.hcl.blocks import BlockReader, BlockSchema, read_blocks
from lockwarden.core.terraform.hcl.conflict_markers import find_conflict_marker
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, TooManyDiagnostics, quote_name
from lockwarden.core.terraform.hcl.writing import NamedValue, append_hcl_block, format_hcl_block
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import ModuleLockError, OwnFileEditError
from lockwarden.core.values.hashes import compute_h1
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.values.text.encoding import split_byte_order_mark
from lockwarden.core.values.text.line_ends import choose_line_end

MAX_BYTES: Final = 16 * 1024 * 1024
MAX_LINES: Final = 1_000_000
"""Even a blank line costs memory. A real lock of MAX_BYTES has a quarter as many."""
MAX_FILES: Final = 2_000
"""Per module."""
_FORMAT_LINE: Final = "# Format: 2"
"""A comment, so that releases before 0.3.0 can still read the file."""
_FORMAT_COMMENT: Final = re.compile(rb"\W*+format\s*+:\s*+2\b", re.IGNORECASE)
"""Matches `_FORMAT_LINE` after an editor has changed its spaces or comment marker, or added a byte order mark."""
HEADER: Final = f"""\
# This file records the accepted revision and files of each module source. Terraform and OpenTofu ignore it.
# Run "lockwarden modules --lock" to add new sources. To accept a change, delete its block and run that command again.
{_FORMAT_LINE}
"""
_KINDS: Final[Mapping[str, BlockSchema]] = {
    "module": BlockSchema(label="the module source", settings=("version", "revision", "h1", "files", "by", "at"))
}
_REVISION: Final = re.compile(r"[0-9a-f]{40}|[0-9a-f]{64}|sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128}")
_FILE: Final = re.compile(r"(?P<digest>[0-9a-f]{64})  (?P<path>.+)", re.DOTALL)
_MAX_LISTED_DIFFERENCES: Final = 5
_TIMESTAMP_FORMAT: Final = "%Y-%m-%dT%H:%M:%SZ"


class LockedModule(Struct, frozen=True, kw_only=True):
    """The accepted revision and files of one source."""

    source: str
    """As written in the module block."""
    version: str = ""
    """The version constraint."""
    revision: str = ""
    """The commit ID or digest. Empty if the source was not resolved."""
    files: tuple[tuple[str, str], ...] = ()
    """Sorted paths and SHA-256 digests. Empty if only the revision was locked."""
    by: str
    at: datetime
    line: int = 0

    @property
    def h1(self) -> str:
        """The `h1` of the files, computed as for provider packages."""
        return str(compute_h1((path.encode(), bytes.fromhex(digest)) for path, digest in self.files))


class ModuleLock(Struct, frozen=True, kw_only=True, dict=True):
    """A parsed module lock, with entries in file order."""

    data: bytes = b""
    modules: tuple[LockedModule, ...] = ()

    def get_entry(self, source: str, version: str) -> LockedModule | None:
        return self._by_source.get((source, version))

    @cached_property
    def _by_source(self) -> Mapping[tuple[str, str], LockedModule]:
        return {(module.source, module.version): module for module in self.modules}


class LockComparison(Struct, frozen=True, kw_only=True):
    """The result of comparing an installed module with its lock entry."""

    entry: LockedModule | None
    """None if the module lock that applies has none. The other fields then describe an entry that the change adds."""
    differences: tuple[str, ...] = ()
    """Descriptions of the differing files."""
    ranked_differences: tuple[str, ...] = ()
    """Like `differences`, but starting with configuration files, and then with the package's other files."""
    has_edited_files: bool = False
    """Whether a file of the package was modified or removed, or a configuration file was added."""
    unchecked_reason: str = ""
    has_too_many_files: bool = False
    """Whether locking the module again would still record only its revision."""


def describe_file_differences(expected: Mapping[str, str], tree: Mapping[str, str]) -> tuple[str, ...]:
    """Describe the first few differences between two maps of path to SHA-256.

    See `select_expected_files` for how dotfiles are treated.
    """
    return _limit_differences(list(_describe_by_path(expected, tree).values()))


def _describe_by_path(expected: Mapping[str, str], tree: Mapping[str, str]) -> dict[str, str]:
    expected_files = select_expected_files(expected, tree)
    differences = {path: f"{path} was removed" for path in sorted(expected_files.keys() - tree.keys())}
    differences |= {path: f"{path} was added" for path in sorted(tree.keys() - expected_files.keys())}
    differences |= {
        path: f"{path} was modified"
        for path in sorted(expected_files.keys() & tree.keys())
        if expected_files[path] != tree[path]
    }
    return differences


def _limit_differences(differences: Sequence[str]) -> tuple[str, ...]:
    omitted = len(differences) - _MAX_LISTED_DIFFERENCES
    listed = tuple(differences[:_MAX_LISTED_DIFFERENCES])
    return (*listed, f"and {omitted} more") if omitted > 0 else listed


def select_expected_files[T](expected: Mapping[str, T], tree: Iterable[str]) -> Mapping[str, T]:
    """Return the package files that an installed tree should contain.

    `init` omits dotfiles when it copies an already downloaded package, so they are expected only if the tree has some.
    """
    if any(_is_hidden(path) for path in tree):
        return expected
    return {path: value for path, value in expected.items() if not _is_hidden(path)}


def compare_with_lock_entry(entry: LockedModule | None, tree: Mapping[str, str] | str | None) -> LockComparison:
    """Compare installed files with a lock entry.

    `tree` is None if the module is not installed, or an error message if it is unreadable.
    """
    if entry is None or tree is None:
        return LockComparison(entry=entry)
    if isinstance(tree, str):
        return LockComparison(entry=entry, unchecked_reason=tree)
    if not entry.files:
        return LockComparison(
            entry=entry,
            unchecked_reason="the module's entry has only a revision, and no file checksums",
            has_too_many_files=len(tree) > MAX_FILES,
        )
    return compare_files(entry, dict(entry.files), tree)


def compare_files(entry: LockedModule | None, expected: Mapping[str, str], tree: Mapping[str, str]) -> LockComparison:
    differences = _describe_by_path(expected, tree)
    ranked_paths = sorted(differences, key=lambda path: (_is_code(path), path in expected), reverse=True)
    return LockComparison(
        entry=entry,
        differences=_limit_differences(list(differences.values())),
        ranked_differences=_limit_differences([differences[path] for path in ranked_paths]),
        has_edited_files=any(_is_code(path) or path in expected for path in differences),
    )


def _is_code(path: str) -> bool:
    """A client loads every configuration file in a directory, so an added one changes the module as an edit does."""
    name = path.rpartition("/")[2]
    return is_configuration(name) and not is_test(name)


def _is_hidden(path: str) -> bool:
    return any(part.startswith(".") for part in path.split("/"))


def is_older_format(data: bytes) -> bool:
    """Return whether a release before 0.3.0 created the file. Those used OpenTofu for a root that names no client."""
    return bool(data) and not any(map(_FORMAT_COMMENT.match, data.splitlines()))


def read_module_lock(data: bytes, *, path: str = MODULE_LOCK) -> ModuleLock:
    """Parse a module lock. Raises ModuleLockError with all diagnostics."""
    diagnostics = BlockDiagnostics()
    if data.count(b"\n") > MAX_LINES:
        diagnostics.add(0, f"the file is longer than the limit of {MAX_LINES:,} lines")
        raise ModuleLockError(path=path, diagnostics=diagnostics.sorted_diagnostics)
    modules: dict[tuple[str, str], LockedModule] = {}
    try:
        for block in read_blocks(data, _KINDS, diagnostics, limit=MAX_BYTES):
            entry = _parse_entry(block)
            if entry is None:
                continue
            if (entry.source, entry.version) in modules:
                diagnostics.add(
                    block.line,
                    "duplicate entry for this module source",
                    hint="remove the duplicate `module` block from the module lock",
                )
            modules[entry.source, entry.version] = entry
    except TooManyDiagnostics:
        pass
    if diagnostics.diagnostics:
        if conflict := find_merge_conflict(data):
            raise ModuleLockError(path=path, diagnostics=(conflict,))
        raise ModuleLockError(path=path, diagnostics=diagnostics.sorted_diagnostics)
    return ModuleLock(data=data, modules=tuple(modules.values()))


def find_merge_conflict(data: bytes) -> Diagnostic | None:
    """Call this only for a file that does not parse, because a marker in a comment is harmless."""
    # The hint must not advise `--lock`, which would lock a tag that has moved since the review.
    hint = (
        "take the target branch's version of this file, and copy in the entries that you added or changed. "
        "Copy each `module` block whole, from your own commit"
    )
    return find_conflict_marker(data, hint)


def _parse_entry(block: BlockReader) -> LockedModule | None:
    version, revision, author = (
        block.read_string("version"),
        block.read_string("revision"),
        block.read_string("by", required=True),
    )
    if revision is not None and not _REVISION.fullmatch(revision.value):
        block.diagnostics.add(
            revision.line, f"`revision` {quote_name(revision.value)} is neither a commit nor a digest"
        )
    files: list[tuple[str, str]] = []
    for text in block.read_strings("files") or ():
        match = _FILE.fullmatch(text.value)
        if match is None or "\n" in match["path"]:
            block.diagnostics.add(
                text.line,
                f"invalid file entry {quote_name(text.value)}: expected a SHA-256 digest, two spaces and a path",
            )
        else:
            files.append((match["path"], match["digest"]))
    timestamp = _parse_timestamp(block)
    if author is None or timestamp is None:
        return None
    entry = LockedModule(
        source=block.label,
        version="" if version is None else version.value,
        revision="" if revision is None else revision.value,
        files=tuple(sorted(files)),
        by=author.value,
        at=timestamp,
        line=block.line,
    )
    h1 = block.read_string("h1", required=bool(files))
    if h1 is not None and h1.value != entry.h1:
        block.diagnostics.add(
            h1.line,
            "the module's `h1` hash does not match the checksums in its `files` list",
            hint=Hint(
                "remove this `module` block from the module lock, then run `lockwarden modules --lock`",
                Action.REPAIR_MODULE_LOCK,
            ),
        )
    return entry


def _parse_timestamp(block: BlockReader) -> datetime | None:
    text = block.read_string("at", required=True)
    if text is None:
        return None
    try:
        return datetime.strptime(text.value, _TIMESTAMP_FORMAT).replace(tzinfo=UTC)
    except ValueError:
        hint = "use a UTC timestamp such as 2026-11-28T05:00:00Z"
        block.diagnostics.add(text.line, f"invalid timestamp {quote_name(text.value)}", hint=hint)
        return None


def update_module_lock(lock: ModuleLock, entries: Iterable[LockedModule]) -> bytes:
    """Return the file with `entries` added or replaced, preserving everything else.

    Raises OwnFileEditError if the result does not parse back to the intended entries.
    """
    new_entries = [replace(entry, line=0, at=entry.at.astimezone(UTC).replace(microsecond=0)) for entry in entries]
    replacements = {
        (module.source, module.version): module
        for module in new_entries
        if lock.get_entry(module.source, module.version) is not None
    }
    data = lock.data
    for old in reversed(lock.modules):  # in reverse, so that earlier line numbers stay valid
        if (new := replacements.get((old.source, old.version))) is not None:
            data = _replace_block(data, old.line, _format_block(new))
    added = [module for module in new_entries if (module.source, module.version) not in replacements]
    for module in added:
        data = append_hcl_block(data, _format_block(module) if data else f"{HEADER}\n{_format_block(module)}")
    try:
        after = read_module_lock(data)
    except ModuleLockError as error:
        problem = error.diagnostics[0]
        raise OwnFileEditError(f"cannot update {MODULE_LOCK}: {problem.message}", hint=problem.hint) from error
    existing = [replacements.get((module.source, module.version)) or replace(module, line=0) for module in lock.modules]
    if [replace(module, line=0) for module in after.modules] != [*existing, *added]:
        raise OwnFileEditError(
            f"cannot update {MODULE_LOCK} safely: a trial edit did not produce the expected entries, so the "
            "file was not changed"
        )
    return data


def _format_block(entry: LockedModule) -> str:
    settings: list[NamedValue] = [("version", entry.version)] if entry.version else []
    settings += [("revision", entry.revision)] if entry.revision else []
    if entry.files:
        settings += [("h1", entry.h1), ("files", [f"{digest}  {path}" for path, digest in entry.files])]
    settings += [("by", entry.by), ("at", entry.at.strftime(_TIMESTAMP_FORMAT))]
    return format_hcl_block("module", entry.source, settings)


def _replace_block(data: bytes, line: int, block: str) -> bytes:
    """Replace the block that starts at `line`. Its closing brace must be on its own line."""
    mark, content = split_byte_order_mark(data)
    lines = io.BytesIO(content).readlines()
    end = next((index for index in range(line - 1, len(lines)) if lines[index].rstrip() == b"}"), None)
    if end is None:
        raise OwnFileEditError(
            f"{MODULE_LOCK}:{line}: cannot update this `module` block because its closing brace was not found",
            hint="put the closing brace on its own line, without indentation",
        )
    new_block = block.replace("\n", choose_line_end(data)).encode("utf-8", "replace")
    return b"".join([mark, *lines[: line - 1], new_block, *lines[end + 1 :]])
