"""Read a configuration's required providers from a commit, without a working tree."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from lockwarden.core.git.executable import Git
from lockwarden.core.git.trees import names_in, read_file
from lockwarden.core.tfconfig.files import Folder, Limits, Spending, body_of
from lockwarden.core.tfconfig.reading import required_in
from lockwarden.core.tfconfig.requirements import Required
from lockwarden.core.tfconfig.syntax import Body, UnreadableProblem
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import GitError

_ROOT: Final = Path("/repository")
"""A placeholder root, so that paths that escape the repository can be detected."""


def required_at(git: Git, commit: str, folder: bytes) -> Required:
    """Return the providers that a root module requires under OpenTofu's rules. Does not raise."""
    limits = Limits()
    root = _ROOT / os.fsdecode(folder) if folder else _ROOT
    return required_in(root, CommittedFiles(git, commit, limits), client=Client.OPENTOFU, limits=limits)


class CommittedFiles:
    """Read access to a commit's files, within resource limits."""

    within = _ROOT

    def __init__(self, git: Git, commit: str, limits: Limits) -> None:
        self._git = git
        self._commit = commit
        self._limits = limits
        self._spent = Spending(limits)

    def folder(self, path: Path) -> Folder | None:
        """List a directory, or return None if it does not exist. Raises UnreadableProblem."""
        try:
            names = names_in(self._git, self._commit, self._place(path))
        except GitError as error:
            raise UnreadableProblem(error.message) from error
        if names is None:
            return None
        limited = tuple(map(os.fsdecode, names[: self._limits.names]))
        return Folder(path=path, names=limited, complete=len(limited) == len(names))

    def body(self, path: Path) -> Body | None:
        """Parse a configuration file, or return None for a directory. Raises UnreadableProblem."""
        self._spent.count_file()
        try:
            blob = read_file(self._git, self._commit, self._place(path))
        except GitError as error:
            if error.code == "folder":
                return None
            raise UnreadableProblem(error.message) from error
        return body_of(self._spent.count_bytes(b"" if blob is None else blob[1]), path.name)

    def _place(self, path: Path) -> bytes:
        if path != _ROOT and _ROOT not in path.parents:
            raise UnreadableProblem(f"{path.name} is outside the repository")
        return os.fsencode(path.relative_to(_ROOT)) if path != _ROOT else b"."
