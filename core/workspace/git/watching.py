"""Watch the files in which Git stores the current commit, the branches and the index."""

from pathlib import Path
from typing import Final

from lockwarden.core.system.walking import walk_directory
from lockwarden.core.system.watching import is_recording, note_file
from lockwarden.core.workspace.lock_file_search import read_git_file

_OWN_FILES: Final = ("HEAD", "index", "MERGE_HEAD", "CHERRY_PICK_HEAD", "REBASE_HEAD", "REVERT_HEAD", "reftable")
"""Each worktree has its own."""
_SHARED_FILES: Final = ("packed-refs", "reftable", "info/exclude")


def note_git_state(root: Path) -> None:
    """Call this before reading from the repository whose working tree starts at `root`."""
    if not is_recording():
        return
    own = read_git_file(root) or root / ".git"
    shared = _find_common_directory(own)
    for name in _OWN_FILES:
        note_file(own / name)
    for name in _SHARED_FILES:
        note_file(shared / name)
    # Git replaces a ref by renaming a new file over it, which changes the status of its directory.
    for directory, _, _ in walk_directory(shared / "refs"):
        note_file(directory)


def _find_common_directory(git_directory: Path) -> Path:
    try:
        return git_directory / (git_directory / "commondir").read_text("utf-8", "surrogateescape").strip()
    except OSError:
        return git_directory
