"""Merge a configuration file whose sides have only raised its version constraints, as two bots' bumps do.

Such a line says nothing that its lock file does not, so the side that wins there also wins here. Any other edit may
have a reason that only its author knows.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable
from typing import Final, NamedTuple

from msgspec import Struct

from lockwarden.core.terraform.configuration.editing import VersionLiteral, find_version_spans, list_version_literals
from lockwarden.core.terraform.configuration.parsing.syntax import Span
from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError, split_conflict
from lockwarden.core.values.constraints import Operator, VersionConstraints
from lockwarden.core.values.errors import InvalidVersionError

_NUMBER: Final = re.compile(r"[0-9]+")


class NeedsEditorError(Exception):
    """Its text completes "needs an editor, because …"."""


class EditorConflict(Struct, frozen=True, kw_only=True):
    """A conflict in a configuration file that `resolve` leaves to the user."""

    path: str
    line: int
    reason: str

    def describe(self) -> str:
        return f"{self.path}:{self.line}: this conflict needs an editor, because {self.reason}"


class LineEdit(Struct, frozen=True, kw_only=True):
    """A configuration file with the winners' lines."""

    path: str
    """The real path, relative to the current directory."""
    before: bytes
    after: bytes
    lock_files: frozenset[str]
    """The real paths of the conflicted lock files whose roots read the file. All of them must agree on `after`."""


class VersionLine(NamedTuple):
    local_name: str
    ours: str
    theirs: str
    spans: tuple[Span, ...]
    """Where the constraint is in our side of the file."""


class VersionConflict(Struct, frozen=True, kw_only=True):
    ours: bytes
    lines: tuple[VersionLine, ...]

    def merge(self, from_theirs: Collection[VersionLine]) -> bytes:
        """Return our side of the file, with their constraint in these lines."""
        data = self.ours
        replacements = ((span, line.theirs) for line in from_theirs for span in line.spans)
        for (start, end), text in sorted(replacements, reverse=True):
            data = data[:start] + f'"{text}"'.encode() + data[end:]
        return data


def read_version_conflict(data: bytes, base: bytes, name: str) -> VersionConflict:
    """`data` has the conflict markers, and `base` is the file at the merge base. Raises NeedsEditorError."""
    try:
        split = split_conflict(data.decode())
    except UnicodeDecodeError, BrokenMarkersError:
        split = None
    if split is None:
        raise NeedsEditorError("its conflict markers cannot be read")
    ours, theirs = split.ours.text.encode(), split.theirs.text.encode()
    their_literals, base_literals = (_index_literals(list_version_literals(side, name)) for side in (theirs, base))

    lines = []
    for key, literal in _index_literals(list_version_literals(ours, name)).items():
        other = their_literals.get(key, literal)
        if other.value == literal.value:
            continue
        old = base_literals.get(key)
        if old is None or not (is_raised(old.value, literal.value) and is_raised(old.value, other.value)):
            raise NeedsEditorError(f"a side did more than raise the numbers in the constraint of {literal.local_name}")
        lines.append(
            VersionLine(literal.local_name, literal.value, other.value, find_version_spans(ours, name, literal))
        )

    # If our side with their constraints is their side, no other edit can be lost.
    conflict = VersionConflict(ours=ours, lines=tuple(lines))
    if not lines or conflict.merge(lines) != theirs:
        raise NeedsEditorError("the sides differ in more than a provider's version constraint")
    return conflict


def _index_literals(literals: Iterable[VersionLiteral]) -> dict[tuple[str, int], VersionLiteral]:
    """A provider can have a second constraint in its `provider` block. The lines differ between the sides."""
    seen: Counter[str] = Counter()
    indexed = {}
    for literal in literals:
        indexed[literal.local_name, seen[literal.local_name]] = literal
        seen[literal.local_name] += 1
    return indexed


def is_raised(old: str, new: str) -> bool:
    """Return whether the constraints differ only in their numbers, and no version has gone down."""
    if _NUMBER.sub("", old) != _NUMBER.sub("", new):
        return False
    for pieces in zip(old.split(","), new.split(","), strict=True):
        if pieces[0] == pieces[1]:
            continue
        try:
            (before,), (after,) = (VersionConstraints.parse(piece).terms for piece in pieces)
        except InvalidVersionError, ValueError:
            return False
        # Another number after `!=` excludes another release, and both sides' releases may be broken.
        if after.operator is Operator.NOT_EQUAL or after.boundary < before.boundary:
            return False
    return True
