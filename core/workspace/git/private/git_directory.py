"""Write the `.git` directory of a private repository."""

import hashlib
import os
import re
import shutil
import struct
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.untrusted_paths import LENDER_FILE

_OPERATION: Final = "prepare the review of a branch"
_SHA1_DIGITS: Final = 40
_REMOTE_SETTINGS: Final = r"^remote\..*\.(url|fetch|promisor|partialclonefilter)$"
"""The check reads these to see which hosts may get a login, and whether objects are missing by design."""
_BORROWED_FILES: Final = ("shallow", "info/exclude")

_INDEX_VERSION: Final = 3
_EXTENDED: Final = 0x4000
_SKIP_WORKTREE: Final = 0x4000
_MAX_NAME_LENGTH: Final = 0xFFF
_ENTRY_START: Final = struct.Struct(">24xI12x")
"""The mode, between the times, inode, owner and size of the file. Only `git status` would compare those."""


class TreeEntry(NamedTuple):
    """A line of `git ls-tree -r`."""

    path: bytes
    mode: int
    id: str


def write_git_directory(lender: Git, top: Path, commit: str) -> None:
    """Make `top` a repository with a detached HEAD at `commit`, and no index yet. Raises GitError or OSError."""
    directory = top / ".git"
    for name in ("objects/info", "refs", "info"):
        (directory / name).mkdir(parents=True)
    write_head(top, commit)
    (directory / "config").write_bytes(_render_configuration(lender, commit))
    (directory / "info/sparse-checkout").touch()
    (directory / LENDER_FILE).symlink_to(lender.directory)

    common = lender.check_shared_output("rev-parse", "--git-common-dir", operation=_OPERATION)
    lent = lender.directory / os.fsdecode(common.removesuffix(b"\n"))
    (directory / "objects/info/alternates").write_bytes(_quote(os.fsencode(lent / "objects")) + b"\n")
    for name in _BORROWED_FILES:
        with suppress(FileNotFoundError):
            shutil.copyfile(lent / name, directory / name)
    _copy_refs(lender, directory)


def write_head(top: Path, commit: str) -> None:
    (top / ".git/HEAD").write_text(f"{commit}\n", encoding="ascii")


def _render_configuration(lender: Git, commit: str) -> bytes:
    lines = [
        b"[core]\nrepositoryformatversion = 1\nsparseCheckout = true",
        # Otherwise each Git command would look for every file that was not written.
        b"[sparse]\nexpectFilesOutsideOfPatterns = true",
    ]
    if len(commit) != _SHA1_DIGITS:
        lines.append(b"[extensions]\nobjectformat = sha256")
    listing = lender.run("config", "--local", "-z", "--get-regexp", _REMOTE_SETTINGS, operation=_OPERATION).stdout
    for record in listing.split(b"\0")[:-1]:
        key, has_value, value = record.partition(b"\n")
        remote, _, name = key.removeprefix(b"remote.").rpartition(b".")
        if name == b"url":
            value = _remove_login(value)
        lines.append(b"[remote %s]\n%s = %s" % (_quote(remote), name, _quote(value if has_value else b"true")))
    return b"\n".join(lines) + b"\n"


def _remove_login(url: bytes) -> bytes:
    """A killed process leaves the private repository behind. A token can be the user, the password or in the query."""
    scheme, separator, rest = url.partition(b"://")
    if not separator:  # A path, or the short form of SSH, which has no password.
        return url
    authority, slash, path = rest.partition(b"/")
    host = authority.rpartition(b"@")[2]
    return scheme + separator + re.split(rb"[?#]", host + slash + path)[0]


def _quote(text: bytes) -> bytes:
    return b'"%s"' % text.replace(b"\\", b"\\\\").replace(b'"', b'\\"').replace(b"\n", b"\\n")


def _copy_refs(lender: Git, directory: Path) -> None:
    """A copy keeps both tips still during the review, and works whichever way the lender stores its refs."""
    fields = "--format=%(objectname) %(refname) %(symref)"
    packed = []
    for line in lender.check_output("for-each-ref", fields, operation=_OPERATION).split(b"\n")[:-1]:
        id_, ref, target = line.split(b" ")
        if target:
            path = directory / os.fsdecode(ref)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(b"ref: %s\n" % target)
        else:
            packed.append(b"%s %s\n" % (id_, ref))
    (directory / "packed-refs").write_bytes(b"".join(packed))


def write_index(top: Path, commit: str, written: Iterable[TreeEntry], left_out: Iterable[TreeEntry]) -> None:
    """List the commit's files as in a sparse checkout, so that those `left_out` do not count as deleted.

    `git read-tree` would try to fetch the blobs that a partial clone lacks. See gitformat-index(5).
    """
    records = [(entry.path, _render_entry(entry, ())) for entry in written]
    records += ((entry.path, _render_entry(entry, (_SKIP_WORKTREE,))) for entry in left_out)
    records.sort()
    data = b"".join([b"DIRC", struct.pack(">II", _INDEX_VERSION, len(records)), *(record for _, record in records)])
    checksum = hashlib.new("sha1" if len(commit) == _SHA1_DIGITS else "sha256", data, usedforsecurity=False)
    (top / ".git/index").write_bytes(data + checksum.digest())


def _render_entry(entry: TreeEntry, extended_flags: Sequence[int]) -> bytes:
    flags = min(len(entry.path), _MAX_NAME_LENGTH)
    if extended_flags:
        flags |= _EXTENDED
    all_flags = struct.pack(f">{1 + len(extended_flags)}H", flags, *extended_flags)
    record = _ENTRY_START.pack(entry.mode) + bytes.fromhex(entry.id) + all_flags + entry.path
    return record + b"\0" * (8 - len(record) % 8)
