r"""Store many small test files in one text archive that a diff can show.

Each file starts with a line `file MODE NAME`. Its content follows, split at newlines, with `|` before each part. A
final newline therefore appears as a lone `|`. Backslashes and bytes outside printable ASCII use Python's escapes, such
as `\\`, `\r` and `\xff`.
"""

import atexit
import fcntl
import os
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_SESSION: Final = "TESTS_UNPACKED"
"""The environment variable that passes the extraction directory to pytest workers."""
_MODES: Final = (0o644, 0o755)


def contents(archive: Path) -> dict[str, bytes]:
    """Return the content of each file by name."""
    return {name: content for name, (_, content) in packable(archive).items()}


def pack(archive: Path, files: Mapping[str, tuple[int, bytes]]) -> None:
    """Write an archive, given mode and content by name. Like Git, it records only the owner's executable bit."""
    archive.write_bytes(_serialize(files))


def packable(archive: Path) -> dict[str, tuple[int, bytes]]:
    """Return the mode and content of each file by name."""
    files = {}
    for section in (b"\n" + archive.read_bytes()).split(b"\nfile ")[1:]:
        header, *lines = section.splitlines()
        mode, name = header.decode().split(" ", 1)
        escaped = b"\n".join(line.removeprefix(b"|") for line in lines)
        files[name] = int(mode, 8), escaped.decode("unicode_escape").encode("latin-1")
    return files


def flaws(archive: Path) -> list[str]:
    """Report unsafe names, and any difference from what `pack` writes."""
    files = packable(archive)
    problems = [f"{name}: path traversal" for name in files if {"", ".", ".."} & set(name.split("/"))]
    if archive.read_bytes().splitlines() != _serialize(files).splitlines():
        problems.append("not in canonical format: check order, duplicates, modes and escapes")
    return problems


def unpack(archive: Path, directory: Path) -> None:
    """Extract every file into a directory. Raises ValueError if the archive has flaws."""
    if problems := flaws(archive):
        raise ValueError(f"{archive}: {problems[0]}")
    for name, (mode, content) in packable(archive).items():
        path = directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        path.chmod(mode)
        os.utime(path, (0, 0))


def begin_session() -> Path:
    """Return the extraction directory. The first pytest process creates it and removes it on exit."""
    if _SESSION not in os.environ:
        directory = tempfile.mkdtemp(prefix="lw-unpacked-")
        os.environ[_SESSION] = directory
        atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return Path(os.environ[_SESSION])


def unpacked(archive: Path) -> Path:
    """Extract an archive once per test run and return its directory. Copy the directory before modifying it."""
    session = begin_session()
    directory = session / archive.name.partition(".")[0]
    with (session / f"{directory.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not directory.exists():
            staging = Path(tempfile.mkdtemp(dir=session))
            unpack(archive, staging)
            staging.rename(directory)
    return directory


def _serialize(files: Mapping[str, tuple[int, bytes]]) -> bytes:
    lines = []
    for name, (mode, content) in sorted(files.items()):
        lines.append(f"file {_MODES[bool(mode & 0o100)]:o} {name}".encode())
        lines.extend(b"|" + line.decode("latin-1").encode("unicode_escape") for line in content.split(b"\n"))
    return b"\n".join(lines) + b"\n"
