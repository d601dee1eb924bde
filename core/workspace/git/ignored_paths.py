"""Find the paths that Git ignores, without walking the working tree again if the run's survey has walked it."""

from collections.abc import Container, Sequence

from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.survey import get_surveyed_directories


def list_ignored_paths(
    repository: Repository, files: Container[bytes], directories: Container[bytes], nested: Container[bytes]
) -> set[bytes]:
    """Return repository paths, of which a directory stands for everything in it. Blocks and raises GitError.

    `files` are the paths that Git tracks or would track, and `directories` are all those above them.
    `nested` are the submodules and clones, whose files belong to another repository.
    """
    if not get_surveyed_directories(repository.root):
        return _ask_git(repository)  # Git walks faster than Python.

    # A path on disk that Git does not list is ignored, unless it is a directory.
    spell = repository.spelling.spell  # On macOS, the disk's `app` can be Git's `App`.
    unlisted_files: list[bytes] = []
    unlisted_directories = []
    pending = [b""]
    while pending:
        child_files, child_directories = _list_children(repository, pending.pop())
        # The kinds must agree, because an ignored directory can replace a tracked file, and the reverse.
        unlisted_files += [path for path in child_files if path not in files and spell(path) not in files]
        for path in child_directories:
            if path in directories or spell(path) in directories:
                pending.append(path)
            elif path not in nested and spell(path) not in nested:
                unlisted_directories.append(path)
    return {*unlisted_files, *_search_unlisted(repository, unlisted_directories)}


def _ask_git(repository: Repository) -> set[bytes]:
    arguments = ("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
    listing = repository.git.check_output(*arguments, operation="list the ignored files")
    return {record.removesuffix(b"/") for record in listing.split(b"\0")[:-1]}


def _search_unlisted(repository: Repository, directories: Sequence[bytes]) -> set[bytes]:
    """Git lists nothing in these directories. Each is ignored, or has only ignored files and empty directories."""
    ignored: set[bytes] = set()
    children: dict[bytes, list[bytes]] = {}
    level = directories
    while level:
        ignored |= repository.filter_ignored_untracked(level)
        next_level = []
        for directory in level:
            if directory not in ignored:
                child_files, child_directories = _list_children(repository, directory)
                children[directory] = child_files + child_directories
                ignored.update(child_files)
                next_level += child_directories
        level = next_level

    # As in Git, a directory also counts if everything in it does. The deepest come first.
    for directory, paths in reversed(children.items()):
        if paths and ignored.issuperset(paths):
            ignored.add(directory)
    return ignored


def _list_children(repository: Repository, directory: bytes) -> tuple[list[bytes], list[bytes]]:
    """Return the repository paths of the directory's files, and those of its directories."""
    listing = get_surveyed_directories(repository.root).get(directory)
    if listing is None:
        return [], []  # Git cannot look into an unreadable directory either.
    prefix = directory + b"/" if directory else b""
    return listing.list_files(prefix), listing.list_directories(prefix)
