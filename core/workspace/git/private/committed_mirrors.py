"""Let a private working tree serve the mirrors that are committed in it."""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import batched
from pathlib import Path
from typing import Final

from lockwarden.core.system.symlinks import iter_resolution_steps
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.object_reader import BATCH_SIZE
from lockwarden.core.workspace.git.objects import read_all_small_blobs, read_object_sizes
from lockwarden.core.workspace.git.private.working_tree import MAX_FILE_BYTES, PrivateTree
from lockwarden.core.workspace.git.tracked_files import collect_directories, list_parents
from lockwarden.core.workspace.git.trees import LFS_POINTER

_MAX_LFS_POINTER_BYTES: Final = 1024


class TreeWithMirrors(PrivateTree):
    """Writes only the packages of the providers that are audited, and knows which of them the branch has touched."""

    def supply_directory(self, path: str) -> None:
        """Like `supply`, for everything below a directory, also through symlinks."""
        self.supply(path)
        for name in self._walk(self._to_name(path)):
            if name not in self._directories:  # A placeholder would be taken for a part of a package.
                with self._lock:
                    self._create_parents(name)
                self.supply(os.fsdecode(self._prefix + name))

    def _create_parents(self, name: bytes) -> None:
        try:
            self._create_directories(reversed(list_parents(name)))
        except GitError as error:
            self.failure = self.failure or error

    def find_mirror(self, path: str) -> str | None:
        """Return the private path of a directory that the commit has, given that path or the user's own."""
        if Path(path).is_relative_to(self._own_top) and not os.fsencode(path).startswith(self._prefix):
            path = str(self._git.directory / Path(path).relative_to(self._own_top))
        self.supply(path)
        name = self._to_name(path)
        if name not in self._directories:
            return None
        with self._lock:
            if name not in self._mirrors:
                self._mirrors[name] = self._has_readable_packages(name)
            return path if self._mirrors[name] else None

    def is_changed(self, path: str) -> bool:
        """Return whether the branch has had a say in what is at an absolute path."""
        if not os.fsencode(path).startswith(self._prefix):
            return False
        name = self._to_name(path)
        paths = (path, *(os.fsdecode(self._prefix + below) for below in self._walk(name)))
        steps = (os.fsencode(step) for each in paths for step, _ in iter_resolution_steps(each))
        # A deleted file is not among the steps, but it changes the hash of an unpacked package.
        return name in self._changed_directories or any(
            step.removeprefix(self._prefix) in self._changed for step in steps
        )

    @cached_property
    def _mirrors(self) -> dict[bytes, bool]:
        """Whether the packages in a directory can be read."""
        return {}

    @cached_property
    def _changed_directories(self) -> frozenset[bytes]:
        return collect_directories(self._changed)

    def _to_name(self, path: str) -> bytes:
        """A path that leads out of the tree stays absolute, and so matches no name of the commit."""
        return os.fsencode(os.path.realpath(path)).removeprefix(self._prefix)

    def _walk(self, directory: bytes) -> Iterator[bytes]:
        """Yield the commit's paths below a directory, and below the directories that its symlinks lead to."""
        pending, seen = [directory], {directory}
        while pending:
            parent = pending.pop()
            for child in self._names.get(parent, ()):
                name = parent + b"/" + child
                yield name
                real = self._to_name(os.fsdecode(self._prefix + name))
                if real in self._directories and real not in seen:
                    seen.add(real)
                    pending.append(real)

    def _has_readable_packages(self, directory: bytes) -> bool:
        """A mirror in Git LFS must not make every branch unreadable. The branch itself cannot turn a mirror off."""
        names = (name for name in self._walk(directory) if name in self._unwritten and name not in self._changed)
        ids = list({self._unwritten[name].id for name in names})
        if not self._unfetched.isdisjoint(ids):
            return False
        with suppress(GitError):
            return all(self._are_packages(batch) for batch in batched(ids, BATCH_SIZE, strict=False))
        return False

    def _are_packages(self, ids: Sequence[str]) -> bool:
        operation = "read the committed mirror"
        headers = read_object_sizes(self._git, ids, operation=operation)
        sizes = {id_: header[1] for id_, header in zip(ids, headers, strict=True) if header is not None}
        small = [id_ for id_, size in sizes.items() if size <= _MAX_LFS_POINTER_BYTES]
        blobs = read_all_small_blobs(self._git, small, operation=operation)
        has_pointer = any(data.startswith(LFS_POINTER) for data in blobs.values())
        return len(sizes) == len(ids) and max(sizes.values()) <= MAX_FILE_BYTES and not has_pointer
