"""Parses a conflicted lock file into one lock file per side.

Sides come from conflict markers, the Git index or duplicate provider blocks. The merge base is never a side.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.conflict_markers import (
    BrokenMarkersError,
    Hunk,
    JujutsuMarkersError,
    SideText,
    SplitText,
    split_conflict,
)
from lockwarden.core.terraform.lockfile.edit import normalise_entry
from lockwarden.core.terraform.lockfile.grammar import is_readable, read_tree
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.positions import Lines, decode, encode
from lockwarden.core.terraform.lockfile.read import parse_header_client, parse_repeated, refuse_oversize
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.values import Client, ProviderAddress, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import LockFileInvalidError
from lockwarden.core.values.text.labels import LabelledEnum
from lockwarden.core.values.text.shell_words import quote_word

OURS: Final = "ours"
THEIRS: Final = "theirs"
_BLOCK_COMMENT_START: Final = "/*"
_MAX_DUPLICATE_BLOCKS: Final = 16
"""Maximum blocks per provider. A merge produces two."""


class ConflictKind(LabelledEnum):
    """Where the sides of a conflict come from."""

    MARKERS = "conflict markers", "conflict markers"
    STAGES = "unmerged in git's index", "unmerged in the Git index"
    """The conflict markers are malformed, but the Git index has both sides."""
    REPEATED = "several blocks of one provider", "duplicate provider blocks"


class ConflictSide(Struct, frozen=True, kw_only=True):
    name: str
    """Lockwarden's name for the side, such as `ours`, `theirs` or `block-2`."""
    label: str
    """The label on the conflict marker, if any."""
    layer: int = 1
    """1 for the first block of each provider, 2 for the second blocks, and so on."""
    lock_file: LockFile
    """Line numbers refer to the file on disk, if the side was read from it."""


class ConflictedLockFile(Struct, frozen=True, kw_only=True):
    """A lock file as it is on disk, with its conflicting sides."""

    path: str
    data: bytes
    kind: ConflictKind
    sides: tuple[ConflictSide, ...]
    """At least two."""
    hunks: tuple[Hunk, ...]
    main: str
    """The text from which the resolved file takes everything that is not in conflict."""
    client: Client
    """The tool that maintains the file."""
    base: LockFile | None = None
    """The file at the merge base, if Git has a valid one."""

    @property
    def is_unfinished(self) -> bool:
        """Whether a merge is in progress, so neighbouring files may come from either side."""
        return self.kind is not ConflictKind.REPEATED


def parse_conflict(
    data: bytes, *, path: str, second_reader: SecondReader, client: Client | None = None
) -> ConflictedLockFile | None:
    """Parse the sides of a conflicted lock file, or return None if there is no conflict.

    Raises BrokenMarkersError for malformed markers, and LockFileInvalidError if the file or a side is invalid.
    """
    refuse_oversize(data, path)
    text = decode(data)
    # If the file parses, any markers are inside comments.
    if (split_text := None if is_readable(text) else split_conflict(text)) is None:
        return _parse_duplicates(text, data, path, second_reader, client)
    effective_client = (
        client
        or parse_header_client(split_text.ours.text)
        or parse_header_client(split_text.theirs.text)
        or Client.OPENTOFU
    )
    labels = (split_text.hunks[0].ours, split_text.hunks[0].theirs)
    sides: list[ConflictSide] = []
    for name, label, side in zip((OURS, THEIRS), labels, (split_text.ours, split_text.theirs), strict=True):
        _reject_markers_in_comments(side, split_text)
        sides += _parse_side(side, name, label, text, path=path, second_reader=second_reader, client=effective_client)
    return ConflictedLockFile(
        path=path,
        data=data,
        kind=ConflictKind.MARKERS,
        sides=tuple(sides),
        hunks=split_text.hunks,
        main=split_text.ours.text,
        client=effective_client,
    )


def parse_index_stages(
    data: bytes, ours: bytes, theirs: bytes, *, path: str, second_reader: SecondReader, client: Client | None = None
) -> ConflictedLockFile:
    """Build a conflict from the Git index stages, without parsing the working tree content in `data`.

    Raises LockFileInvalidError if a side is invalid.
    """
    texts = {OURS: decode(ours), THEIRS: decode(theirs)}
    effective_client = (
        client or parse_header_client(texts[OURS]) or parse_header_client(texts[THEIRS]) or Client.OPENTOFU
    )
    sides: list[ConflictSide] = []
    for name, text in texts.items():
        side = SideText(text=text, lines=tuple(range(1, text.count("\n") + 2)))
        sides += _parse_side(
            side,
            name,
            f"{name} in the Git index",
            text,
            path=path,
            second_reader=second_reader,
            client=effective_client,
        )
    return ConflictedLockFile(
        path=path,
        data=data,
        kind=ConflictKind.STAGES,
        sides=tuple(sides),
        hunks=(),
        main=texts[OURS],
        client=effective_client,
    )


def apply_index_stages(
    conflict: ConflictedLockFile, ours: bytes, theirs: bytes, *, second_reader: SecondReader
) -> ConflictedLockFile:
    """Replace conflicting providers with their entries from the Git index.

    Git merges by line, so a side may combine one branch's version with the other's hashes. Only the index has the
    originals. Manually edited entries are preserved, and nothing changes if a stage is invalid.
    """
    try:
        stages = parse_index_stages(
            conflict.data, ours, theirs, path=conflict.path, second_reader=second_reader, client=conflict.client
        )
    except LockFileInvalidError:
        return conflict
    staged = {conflict_side.name: _index_by_address(conflict_side.lock_file) for conflict_side in stages.sides}
    sides = []
    for side in conflict.sides:
        others = [
            _index_by_address(conflict_side.lock_file)
            for conflict_side in conflict.sides
            if conflict_side.name != side.name
        ]
        staged_providers = staged.get(side.name, {})
        providers = tuple(
            _restore_staged_entry(
                entry, staged_providers.get(entry.address), [stage.get(entry.address) for stage in staged.values()]
            )
            if any(_differs(entry, other.get(entry.address)) for other in others)
            else entry
            for entry in side.lock_file.providers
        )
        sides.append(replace(side, lock_file=replace(side.lock_file, providers=providers)))
    return replace(conflict, sides=tuple(sides))


def _index_by_address(lock_file: LockFile) -> dict[ProviderAddress, LockedProvider]:
    return {provider.address: provider for provider in lock_file.providers}


def _differs(entry: LockedProvider, other: LockedProvider | None) -> bool:
    return other is None or normalise_entry(entry) != normalise_entry(other)


def _restore_staged_entry(
    entry: LockedProvider, staged: LockedProvider | None, stages: Iterable[LockedProvider | None]
) -> LockedProvider:
    """Return the staged entry with line numbers from the file on disk, unless hashes were added manually."""
    staged_hashes = frozenset(hash_ for provider in stages if provider is not None for hash_ in provider.hash_set)
    if staged is None or not entry.hash_set <= staged_hashes:
        return entry
    lines = {hash_.hash: hash_.line for hash_ in entry.hashes}
    hashes = tuple(replace(hash_, line=lines.get(hash_.hash, entry.line)) for hash_ in staged.hashes)
    return replace(staged, line=entry.line, hashes=hashes)


def build_markers_error(error: BrokenMarkersError, path: str) -> LockFileInvalidError:
    """Build the error for malformed conflict markers when the Git index has no stages to fall back on."""
    diagnostic = Diagnostic(
        severity=Severity.ERROR,
        summary=LockFileSummary.UNRESOLVED_MERGE_CONFLICT,
        message=f"malformed merge conflict markers: {error.reason}",
        line=error.line,
        hint=f"if the merge is in progress, run `git checkout --merge -- {quote_word(path)}` to restore the markers",
    )
    # Jujutsu records no conflict in Git's index, so `git checkout --merge` would keep only one side.
    if isinstance(error, JujutsuMarkersError):
        file, copy = quote_word(path), quote_word(f"{path}.new")
        hint = (
            "run `jj config set --repo ui.conflict-marker-style git`. Then rewrite this file's markers with "
            f"`jj file show -- {file} > {copy} && mv -- {copy} {file}`"
        )
        diagnostic = replace(diagnostic, message=error.reason, hint=hint)
    return LockFileInvalidError(path=path, diagnostics=(diagnostic,))


def _parse_duplicates(
    text: str, data: bytes, path: str, second_reader: SecondReader, client: Client | None
) -> ConflictedLockFile | None:
    effective_client = client or parse_header_client(text) or Client.OPENTOFU
    lock_file, repeated = parse_repeated(data, path=path, second_reader=second_reader, client=effective_client)
    if not repeated:
        return None
    sides = tuple(
        ConflictSide(name=f"block-{number}", label="", lock_file=layer, layer=number)
        for number, layer in enumerate(_split_layers(lock_file, repeated), 1)
    )
    return ConflictedLockFile(
        path=path, data=data, kind=ConflictKind.REPEATED, sides=sides, hunks=(), main=text, client=effective_client
    )


def _parse_side(
    side: SideText, name: str, label: str, file_text: str, *, path: str, second_reader: SecondReader, client: Client
) -> Iterator[ConflictSide]:
    """Yield a side, then an extra side for each layer of duplicate provider blocks."""
    try:
        lock_file, repeated = parse_repeated(encode(side.text), path=path, second_reader=second_reader, client=client)
    except LockFileInvalidError as error:
        diagnostics = tuple(
            replace(diagnostic, line=side.get_original_line(diagnostic.line), message=f"{name}: {diagnostic.message}")
            for diagnostic in error.diagnostics
        )
        # The parser leaves `text` empty if the content must not be quoted.
        raise LockFileInvalidError(path=path, diagnostics=diagnostics, text=file_text if error.text else "") from error
    remapped = replace(lock_file, providers=tuple(_remap_lines(provider, side) for provider in lock_file.providers))
    duplicates = tuple(_remap_lines(provider, side) for provider in repeated)
    for number, layer in enumerate(_split_layers(remapped, duplicates), 1):
        side_name = name if number == 1 else f"{name}-{number}"
        yield ConflictSide(name=side_name, label=label, lock_file=layer, layer=number)


def _split_layers(first: LockFile, repeated: Iterable[LockedProvider]) -> Iterator[LockFile]:
    """Yield a lock file with each provider's first block, then one with the second blocks, and so on."""
    yield first
    counts = Counter(provider.address for provider in first.providers)
    layers: dict[int, list[LockedProvider]] = {}
    for provider in repeated:
        counts[provider.address] += 1
        if counts[provider.address] > _MAX_DUPLICATE_BLOCKS:
            diagnostic = Diagnostic(
                severity=Severity.ERROR,
                summary=LockFileSummary.DUPLICATE_PROVIDER_LOCK,
                message=f"{provider.address} has more than {_MAX_DUPLICATE_BLOCKS} duplicate `provider` blocks, too "
                "many to resolve as a merge conflict",
                line=provider.line,
                hint="keep the block of the version that you want, and delete this provider's other blocks",
            )
            raise LockFileInvalidError(path=first.path, diagnostics=(diagnostic,))
        layers.setdefault(counts[provider.address], []).append(provider)
    for _, providers in sorted(layers.items()):
        yield replace(first, providers=tuple(providers))


def _remap_lines(entry: LockedProvider, side: SideText) -> LockedProvider:
    hashes = tuple(replace(hash_, line=side.get_original_line(hash_.line)) for hash_ in entry.hashes)
    return replace(entry, line=side.get_original_line(entry.line), hashes=hashes)


def _reject_markers_in_comments(side: SideText, split_text: SplitText) -> None:
    """Raise BrokenMarkersError for a marker inside a comment, which may or may not have been written by Git."""
    if _BLOCK_COMMENT_START not in side.text:
        return
    lines, markers = Lines.of(side.text), sorted(split_text.markers)
    for start, end in read_tree(side.text).comments:
        first, last = (side.get_original_line(lines.get_line(offset)) for offset in (start, end))
        index = bisect_right(markers, first)
        if index < len(markers) and markers[index] < last:
            raise BrokenMarkersError(
                markers[index], "this conflict marker is inside a comment, so Git may not have written it"
            )
