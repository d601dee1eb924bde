"""Deterministic provider zip archives.

Their hashes are computed here, independently of the code being demonstrated.
"""

import base64
import hashlib
import io
import zipfile
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Final

_EXECUTABLE: Final = 0o100755
_PLAIN: Final = 0o100644
_UNIX: Final = 3
_LICENSE: Final = b"This package is part of a demonstration. It holds no program.\n"


@dataclass(frozen=True, kw_only=True)
class DemoPackage:
    """A zip archive and the files in it."""

    files: Mapping[str, bytes]
    """Contents by file name, in archive order."""
    archive: bytes

    @cached_property
    def zh(self) -> str:
        """The hash of the archive bytes."""
        return f"zh:{hashlib.sha256(self.archive).hexdigest()}"

    @cached_property
    def h1(self) -> str:
        """The hash of the sorted file digests and names."""
        lines = (f"{hashlib.sha256(self.files[name]).hexdigest()}  {name}\n" for name in sorted(self.files))
        return f"h1:{base64.b64encode(hashlib.sha256(''.join(lines).encode()).digest()).decode()}"

    @property
    def hashes(self) -> tuple[str, str]:
        """`zh` and `h1`, in this order."""
        return (self.zh, self.h1)

    @property
    def digest(self) -> str:
        """The archive's hexadecimal SHA-256, as listed in SHA256SUMS."""
        return self.zh.removeprefix("zh:")


def zip_package(files: Mapping[str, bytes], *, modified: datetime, compressed: bool = False) -> DemoPackage:
    """Build an archive that depends only on `files` and `modified`.

    Entries are uncompressed by default, so the bytes do not depend on the zlib version.
    """
    stamp = (max(modified.year, 1980), modified.month, modified.day, modified.hour, modified.minute, modified.second)
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, date_time=stamp)
            entry.create_system = _UNIX
            entry.external_attr = (_EXECUTABLE if name.startswith("terraform-provider-") else _PLAIN) << 16
            entry.compress_type = zipfile.ZIP_DEFLATED if compressed else zipfile.ZIP_STORED
            archive.writestr(entry, content)
    return DemoPackage(files=dict(files), archive=buffer.getvalue())


def build_provider_package(
    name: str,
    version: str,
    platform: str,
    *,
    size: int,
    modified: datetime,
    build: str = "",
    build_info: bytes = b"",
    compressed: bool = False,
) -> DemoPackage:
    """Build a package with a deterministic fake executable of `size` bytes. Vary `build` to get different contents.

    The executable starts with `build_info`.
    """
    suffix = ".exe" if platform.startswith("windows_") else ""
    seed = f"{name} {version} {platform} {build}".encode()
    filler = hashlib.shake_256(seed).digest(size)[len(build_info) :]
    files = {
        "CHANGELOG.md": f"# {name} {version}\n".encode(),
        "LICENSE": _LICENSE,
        f"terraform-provider-{name}_v{version}{suffix}": build_info + filler,
    }
    return zip_package(files, modified=modified, compressed=compressed)


def format_archive_name(name: str, version: str, platform: str) -> str:
    return f"terraform-provider-{name}_{version}_{platform}.zip"
