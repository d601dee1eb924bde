"""Recognize the files of a Git module that `init` checked out with `core.autocrlf=true`."""

import hashlib
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.system.safe_open import open_to_read

_MAX_TEXT_BYTES: Final = 32 * 1024 * 1024


def undo_autocrlf(
    package: str, installed: Mapping[str, str], expected: Mapping[str, str], revision: str
) -> Mapping[str, str]:
    """Return the installed digests, with the expected one for each file that only Git has converted. Blocks."""
    is_commit = bool(revision) and ":" not in revision
    if not is_commit:
        return installed  # Nothing converts the files of an archive, whose revision is a digest.
    digests = dict(installed)
    for name in installed.keys() & expected.keys():
        if installed[name] != expected[name] and _hash_unconverted(Path(package, name)) == expected[name]:
            digests[name] = expected[name]
    return digests


def _hash_unconverted(path: Path) -> str | None:
    """Return the file's SHA-256 with LF line endings, or None if Git's conversion cannot have produced the file."""
    try:
        with os.fdopen(open_to_read(path, follow=True), "rb") as stream:
            content = stream.read(_MAX_TEXT_BYTES + 1)
    except OSError:
        return None
    # Git converts every line of a text file. A single added CR is an edit, which can change what a script does.
    has_only_crlf = content.count(b"\r") == content.count(b"\n") == content.count(b"\r\n")
    if not has_only_crlf or b"\0" in content or len(content) > _MAX_TEXT_BYTES:
        return None
    return hashlib.sha256(content.replace(b"\r\n", b"\n")).hexdigest()
