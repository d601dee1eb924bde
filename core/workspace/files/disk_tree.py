"""Read policies and approvals from the working tree. A change can put a symlink anywhere, so none is followed."""

import os
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec
from msgspec import Struct

from lockwarden.core.system.project_files import is_owned_by_other_user, read_project_file, walk_up
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.trust.policy.model import MAX_BYTES, POLICY_FILE_NAME
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import InputError, OwnFileError, PolicyError
from lockwarden.core.workspace.files.rule_files import MAX_NAMED_BYTES, Origin, RuleFile
from lockwarden.core.workspace.git.paths import trace_path

_LINKED_DIRECTORY = Diagnostic(
    line=0,
    message="refusing to read the approvals file because its directory is a symlink, which could point outside the "
    "repository",
    hint="replace the symlink with a directory",
)


class DiskTree(Struct, frozen=True):
    """Implements `RuleTree` for the working tree."""

    root: Path | None
    """The top of the repository, or None outside a repository."""
    environ: Mapping[str, str] = msgspec.field(default_factory=dict)
    origin: Origin = Origin()

    def list_policy_paths(self, lock_file: str) -> Iterator[tuple[Path, str]]:
        start = Path(lock_file).parent.resolve()
        if self.root is None:
            yield start / POLICY_FILE_NAME, POLICY_FILE_NAME
            # For a parent's policy, a bare file name would look like the lock file's own.
            yield from ((parent / POLICY_FILE_NAME, str(parent / POLICY_FILE_NAME)) for parent in start.parents)
            return

        top = self.root.resolve()
        directories = walk_up(start, top)
        if not start.is_relative_to(top):
            yield start / POLICY_FILE_NAME, POLICY_FILE_NAME
            # A symlink leads out of the repository. The path as written still has the repository's policies above it.
            written = Path(os.path.abspath(lock_file))  # noqa: PTH100 - do not follow symlinks
            directories = (item for item in written.parents if item.is_relative_to(top) and item.resolve() != start)
        for directory in directories:
            path = directory / POLICY_FILE_NAME
            yield path, "/".join(path.parts[len(top.parts) :])  # `relative_to` is slow for 1,000 roots.

    def is_foreign(self, path: Path) -> bool:
        # Git has already checked who owns a repository.
        return self.root is None and is_owned_by_other_user(path)

    def read(
        self, path: Path, name: str, *, limit: int, error: type[OwnFileError], untrusted: bool = True
    ) -> RuleFile | None:
        try:
            if name == APPROVALS_FILE and os.path.islink(path.parent):  # noqa: PTH114 - pathlib may raise
                raise error(path=name, diagnostics=(_LINKED_DIRECTORY,))
            data = read_project_file(path, name=name, limit=limit, error=error, follow_links=not untrusted)
        except OwnFileError as unreadable:
            return RuleFile(tree=self, path=path, name=name, error=unreadable, untrusted=untrusted)
        if data is None:
            return None
        return RuleFile(tree=self, path=path, name=name, data=data, untrusted=untrusted)

    def read_policy_at(self, path: Path, name: str) -> RuleFile | None:
        """Read a policy that was not found by a search. It may be a symlink if no change can redirect its path."""
        return self.read(path, name, limit=MAX_BYTES, error=PolicyError, untrusted=self.controls(path))

    def controls(self, path: Path) -> bool:
        """Return whether a change to the repository can modify a file or redirect its path."""
        return self.root is not None and trace_path(path, self.root).enters

    def read_named(self, policy: RuleFile, name: str) -> bytes:
        return read_named_from_disk(policy.path.parent / name, name, follow_links=not policy.untrusted)


def read_named_from_disk(path: Path, name: str, *, follow_links: bool) -> bytes:
    try:
        data = read_project_file(path, name=name, limit=MAX_NAMED_BYTES, error=OwnFileError, follow_links=follow_links)
    except OwnFileError as error:
        problem = error.diagnostics[0]
        raise InputError(f"cannot use “{name}”: {problem.message}", hint=problem.hint) from error
    if data is None:
        raise InputError(
            f"file not found: “{name}”", hint="use the path of an existing file, relative to the policy's directory"
        )
    return data
