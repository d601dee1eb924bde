"""Find the paths that Git ignores, as those on disk that it does not list.

`git ls-files --ignored` would walk the whole working tree again, which the run's survey has often done already.
"""

import os
from collections.abc import Collection, Container, Iterator

from lockwarden.core.git.repository import Repository
from lockwarden.core.git.survey import DirectoryListing, get_surveyed_directories


def list_ignored_paths(
    repository: Repository, files: Container[bytes], directories: Collection[bytes], nested: Collection[bytes]
) -> list[bytes]:
    """Return repository paths, of which a directory stands for everything in it. Blocks and raises GitError.

    `files` are the paths that Git tracks or would track, and `directories` are all those above them.
    `nested` are the submodules and clones, whose files belong to another repository.
    """
    root_prefix = os.fsencode(repository.root_prefix)
    known_directories = {*directories, *nested}
    other_files, other_directories = [], []
    for prefix, listing in _iter_listings(repository, directories):
        # The kinds must agree, because an ignored directory can replace a tracked file, and the reverse.
        other_files += [path for path in listing.list_files(prefix) if path not in files]
        other_directories += [path for path in listing.list_directories(prefix) if path not in known_directories]

    # On macOS, the disk's `app` can be Git's `App`.
    spell = repository.spelling.spell
    other_files = [path for path in other_files if spell(path) not in files]
    other_directories = [path for path in other_directories if spell(path) not in known_directories]

    # Git lists no directory without files, whether it ignores it or not. Nothing can be read from one.
    return other_files + [path for path in other_directories if _may_have_files(root_prefix + path)]


def _iter_listings(repository: Repository, directories: Collection[bytes]) -> Iterator[tuple[bytes, DirectoryListing]]:
    """Yield the listing of the top and of each directory, with the prefix of its entries' repository paths."""
    root_prefix = os.fsencode(repository.root_prefix)
    surveyed = get_surveyed_directories(repository.root)
    for directory in {b"", *directories}:
        listing = surveyed.get(directory) or _read_listing(root_prefix + directory)
        if listing is not None:
            yield (directory + b"/" if directory else b""), listing


def _read_listing(directory: bytes) -> DirectoryListing | None:
    try:
        with os.scandir(os.fsdecode(directory)) as entries:
            return DirectoryListing.from_entries(entries)
    except OSError:
        return None  # The index still lists a deleted directory, and Git cannot look into an unreadable one either.


def _may_have_files(top: bytes) -> bool:
    pending = [top]
    try:
        while pending:
            with os.scandir(pending.pop()) as entries:
                for entry in entries:
                    if not entry.is_dir(follow_symlinks=False):
                        return True
                    pending.append(entry.path)
    except OSError:
        return True
    return False
