"""Find the stored spelling of a path on a disk that ignores case or Unicode normalization, as on macOS."""

import os
import unicodedata


def fold_name(name: str) -> str:
    """Return a key that is equal for all the names that such a disk may treat as one."""
    return unicodedata.normalize("NFD", name).casefold()


def is_same_entry(first: str, second: str) -> bool:
    """Return whether two paths name one existing directory entry. A final symlink is not followed."""
    try:
        return os.path.samestat(os.lstat(first), os.lstat(second))
    except OSError, ValueError:
        return False


def spell_as_on_disk(path: str) -> str:
    """Return a path with each name as its directory lists it. Symlinks and missing names stay as they are."""
    names: list[str] = []
    for name in path.split(os.sep):  # noqa: PTH206 - pathlib would drop `.` and a trailing separator
        directory = os.sep.join((*names, ""))  # noqa: PTH118
        names.append(_find_listed_name(directory, name))
    return os.sep.join(names)  # noqa: PTH118


def _find_listed_name(directory: str, name: str) -> str:
    """`directory` is empty or ends with a separator."""
    # Most disks are case-sensitive, and then the directory need not be listed.
    has_other_case = name != name.swapcase() and is_same_entry(directory + name, directory + name.swapcase())
    if name.isascii() and not has_other_case:
        return name
    try:
        listed = os.listdir(directory or os.curdir)  # noqa: PTH208 - only names are needed
    except OSError, ValueError:
        return name
    if name in listed:
        return name
    folded = fold_name(name)
    for other in listed:
        if fold_name(other) == folded and is_same_entry(directory + name, directory + other):
            return other
    return name
