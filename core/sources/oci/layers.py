"""Read an image's layers from disk and hash the resulting file tree.

Each layer's digest is verified again while reading, because other processes can write to the store. Its decompressed
content is verified against the image config.
"""

import hashlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.authentication.archives.compression import Compression, PieceReader, decompress_streams
from lockwarden.core.authentication.archives.content import MemberError, ReadingStoppedError, UnpackBudget
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.oddities import OddityCode
from lockwarden.core.authentication.archives.tar import TarEntry, hash_tar_entries
from lockwarden.core.sources.oci.trees import FileTree, TreeMetadata, hash_file_tree
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.oci_references import Digest

MAX_LAYERS: Final = 127
"""The limit in container runtimes."""
_READ_SIZE: Final = 64 * 1024
_HINT: Final = "report this error to the publisher of the container image"
_OVER_BUDGET: Final = {OddityCode.RATIO: ArchiveFault.RATIO, OddityCode.TOO_LARGE: ArchiveFault.TOO_LARGE}


class Layer(Struct, frozen=True, kw_only=True):
    path: Path
    digest: Digest
    """Digest of the file."""
    compressed: bool
    diff_id: Digest | None
    """Digest of the decompressed content, if the image config has one."""


def inspect_layers(
    layers: Sequence[Layer], *, limits: ArchiveLimits | None = None, stop: Callable[[], bool] = lambda: False
) -> TreeMetadata:
    """Apply the layers, base first, and hash the tree. This blocks, so call it in a thread.

    Raises ArchiveError for a digest mismatch, an unreadable layer, an invalid entry or an exceeded limit, or if `stop`
    returns true.
    """
    effective_limits = limits or ArchiveLimits()
    if len(layers) > MAX_LAYERS:
        raise ArchiveError(
            f"the container image has {len(layers)} layers; the limit is {MAX_LAYERS}",
            code=ArchiveFault.TOO_MANY_LAYERS,
        )
    budget = UnpackBudget(
        max_size=effective_limits.unpacked_size,
        max_ratio=effective_limits.ratio,
        ratio_floor=effective_limits.ratio_floor,
        stop=stop,
    )
    tree = FileTree()
    entry_budget = _EntryBudget(members=effective_limits.members, names=effective_limits.directory_size)
    try:
        for layer in layers:
            tree.add_layer(_read_entries(layer, budget, entry_budget))
        return hash_file_tree(tree)
    except MemberError as error:
        raise ArchiveError(
            f"cannot read an image layer: {error.message}", code=_OVER_BUDGET[error.code], hint=_HINT
        ) from error
    except ReadingStoppedError as error:
        raise ArchiveError("hashing was cancelled", code=ArchiveFault.STOPPED) from error
    except OSError as error:
        raise ArchiveError(f"cannot read an image layer: {error.strerror}", code=ArchiveFault.UNREADABLE) from error


@dataclass(kw_only=True)
class _EntryBudget:
    """The remaining budget for entries across all layers."""

    members: int
    names: int
    """Bytes of names and link targets. A small layer can expand to many long names."""

    def charge(self, entry: TarEntry) -> None:
        """Count an entry. Raises ArchiveError if the budget is exceeded."""
        self.members -= 1
        self.names -= len(entry.name) + len(entry.target)
        if self.members < 0 or self.names < 0:
            raise ArchiveError(
                "the number of entries in the container image exceeds Lockwarden's limit"
                if self.members < 0
                else "the total length of file names in the container image exceeds Lockwarden's limit",
                code=ArchiveFault.TOO_MANY_MEMBERS,
                hint=_HINT,
            )


def _read_entries(layer: Layer, budget: UnpackBudget, entry_budget: _EntryBudget) -> list[TarEntry]:
    """Read a whole layer and verify its digests before returning its entries."""
    entries: list[TarEntry] = []
    with _LayerReader(layer, budget) as source:
        for entry in hash_tar_entries(source):
            entry_budget.charge(entry)
            entries.append(entry)
        source.finish()
    return entries


class _LayerReader:
    """Decompresses a layer, counting and hashing the bytes as they are read."""

    def __init__(self, layer: Layer, budget: UnpackBudget) -> None:
        self._layer = layer
        self._budget = budget
        self._file = layer.path.open("rb")
        self._file_hash = hashlib.new(layer.digest.algorithm)
        self._content_hash = hashlib.new("sha256" if layer.diff_id is None else layer.diff_id.algorithm)
        raw = self._iter_raw()
        self._chunks = decompress_streams(raw, Compression.GZIP, budget, what="a layer") if layer.compressed else raw
        self._reader = PieceReader(iter(self._read_chunk, b""))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._file.close()

    def read(self, size: int) -> bytes:
        return self._reader.read(size)

    def finish(self) -> None:
        """Read the remainder and verify both digests. Raises ArchiveError on a mismatch."""
        while self._read_chunk():
            pass
        if self._file_hash.hexdigest() != self._layer.digest.value:
            raise ArchiveError(
                f"a downloaded image layer does not match its digest {self._layer.digest}",
                code=ArchiveFault.DIGEST_MISMATCH,
                hint="do not use this registry until its administrator has explained the mismatch",
            )
        if self._layer.diff_id is not None and self._content_hash.hexdigest() != self._layer.diff_id.value:
            raise ArchiveError(
                "a decompressed image layer does not match its checksum (diff ID) in the image config",
                code=ArchiveFault.WRONG_DATA,
                hint=_HINT,
            )

    def _read_chunk(self) -> bytes:
        chunk = next(self._chunks, b"")
        self._budget.spend(len(chunk))
        self._content_hash.update(chunk)
        return chunk

    def _iter_raw(self) -> Iterator[bytes]:
        while chunk := self._file.read(_READ_SIZE):
            self._budget.consumed += len(chunk)
            self._file_hash.update(chunk)
            yield chunk
