"""Read the files of a downloaded or installed module package."""

import os
from pathlib import Path
from typing import Final

from lockwarden.core.review.contents.package_diff import MAX_TEXT_BYTES, PackageFile, PackageTree
from lockwarden.core.sources.cache.unpacked_packages import hash_directory_files
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError

_MAX_CONTENTS: Final = 64 * 1024 * 1024
"""Total bytes of file content to load. Further files are represented by their digests."""


def read_package_tree(directory: Path, *, name: str, contents: bool = True) -> PackageTree:
    """Read a package's files except `.git`, following internal symlinks to files. Blocks.

    If `contents` is false, load only digests and sizes. Raises ArchiveError if a file cannot be hashed or a symlink
    points outside the package.
    """
    root = os.fsencode(os.path.realpath(directory))
    files: dict[str, PackageFile] = {}
    remaining_bytes = _MAX_CONTENTS if contents else -1
    for path, digest in hash_directory_files(Path(os.fsdecode(root)), exclude=".git"):
        full_path = os.path.join(root, path)  # noqa: PTH118 - the path is bytes
        real_path = os.path.realpath(full_path)
        is_directory_link = os.path.isdir(real_path)  # noqa: PTH112 - the path is bytes
        if not is_directory_link and not real_path.startswith(root + b"/"):
            raise ArchiveError("a symlink points outside the module package", code=ArchiveFault.LEAVING_LINK)
        try:
            file_name = path.decode()
            if is_directory_link:
                files[file_name] = PackageFile.from_content(os.readlink(full_path))  # noqa: PTH115
                continue
            size = os.stat(real_path).st_size  # noqa: PTH116 - the path is bytes
            content = _read_content(real_path) if size <= min(MAX_TEXT_BYTES, remaining_bytes) else None
        except UnicodeDecodeError as error:
            raise ArchiveError("a file name in the module is not valid UTF-8", code=ArchiveFault.UNREADABLE) from error
        except OSError as error:
            raise ArchiveError(
                f"cannot read a file in the module package: {error.strerror}", code=ArchiveFault.UNREADABLE
            ) from error
        file = PackageFile(digest=digest.hex(), size=size)
        if content is not None and PackageFile.from_content(content).digest == file.digest:
            file = PackageFile.from_content(content)
            remaining_bytes -= len(content)
        files[file_name] = file
    return PackageTree(name=name, files=files)


def _read_content(path: bytes) -> bytes:
    file = open_to_read(path, follow=False)
    try:
        return os.read(file, MAX_TEXT_BYTES + 1)
    finally:
        os.close(file)
