"""Write packages and their JSON indexes in the layout of `terraform providers mirror`.

Every file appears atomically, so a mirror stays usable if the process is killed. All functions block.
"""

import errno
import fcntl
import hashlib
import json
import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, Final
from urllib.parse import unquote

from lockwarden.core.authentication.evidence.source_answers import PackageFacts
from lockwarden.core.sources.cache.package_files import READ_SIZE, OpenFile
from lockwarden.core.system.atomic_writing import stage_file, sync_directory
from lockwarden.core.values import Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import InputError, InvalidVersionError
from lockwarden.core.values.hashes import zh_of_digest
from lockwarden.core.values.json_depth import check_json_depth

_INDEX: Final = "index.json"
_MAX_INDEX_SIZE: Final = 16 * 1024 * 1024
_ABSOLUTE_URL: Final = re.compile(r"https?://|/")
_SAFE_PLATFORM: Final = re.compile(r"[a-z0-9]+_[a-z0-9]+")
_STAGED_FILE: Final = re.compile(r".+\.(zip|json)\.[0-9a-f]{16}\.tmp")
"""The names that `stage_file` gives to temporary files."""


@contextmanager
def lock_mirror(base: Path) -> Iterator[None]:
    """Create the mirror's directory and exclude other writers, whose index entries would be lost. Raises InputError."""
    try:
        base.mkdir(parents=True, exist_ok=True)
        descriptor = os.open(base, os.O_RDONLY | os.O_DIRECTORY)
    except OSError as error:
        raise InputError(
            f"cannot use “{base}” as a mirror directory: {error.strerror}",
            hint="choose a writable directory",
        ) from error
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise InputError(
                f"another Lockwarden process is filling “{base}”", hint="wait until it has finished"
            ) from error
        except OSError:
            pass  # Some network file systems cannot lock a directory.
        yield
    finally:
        os.close(descriptor)


class MirroredProvider:
    """One provider's directory in a mirror. Methods raise OSError."""

    def __init__(self, base: Path, address: ProviderAddress) -> None:
        self._base = base
        self._address = address
        self._names = (address.hostname.display, address.namespace, address.type)
        self.directory = base.joinpath(*self._names)

    def get_package_path(self, version: Version, platform: Platform) -> Path:
        """Return where a package belongs. The file name that a registry reports is never used."""
        # Addresses and versions have a strict syntax, but a source can list a platform such as `../../x_y`.
        if not _SAFE_PLATFORM.fullmatch(str(platform)):
            raise OSError(errno.EINVAL, "the platform's name is not safe in a file name")
        return self.directory / self.name_package(version, platform)

    def name_package(self, version: Version, platform: Platform) -> str:
        return f"terraform-provider-{self._address.type}_{version}_{platform}.zip"

    def check_directory(self) -> None:
        """Reject a symlink below the mirror's root. It could lead outside, and `init` would not follow it."""
        path = self._base
        for name in self._names:
            path /= name
            if path.is_symlink():
                raise OSError(errno.ELOOP, f"{path} is a symlink")

    def prepare(self) -> None:
        """Create the directory, and delete the temporary files of a killed run. Requires `lock_mirror`."""
        self.directory.mkdir(parents=True, exist_ok=True)
        for path in self.directory.iterdir():
            if _STAGED_FILE.fullmatch(path.name):
                path.unlink()

    def copy_package(self, source: Path, target: Path, zh: Hash, stop: Callable[[], bool]) -> None:
        """Copy an archive, unless its bytes no longer have the verified `zh`."""
        with OpenFile(source, follow=True) as file:
            self._replace(target, _read_verified(file.file, zh, stop))

    def update_indexes(self, version: Version, packages: Mapping[Platform, PackageFacts]) -> None:
        """Add packages that are already in place to `VERSION.json`, then the version to `index.json`."""
        listing = self.directory / f"{version}.json"
        document = _read_index(listing, "archives")
        for platform, package in packages.items():
            name = self.name_package(version, platform)
            if not _describes(document["archives"].get(str(platform)), name, package):
                document["archives"][str(platform)] = {"hashes": [str(package.h1_archive)], "url": name}
        self._write_index(listing, document)

        index = _read_index(self.directory / _INDEX, "versions")
        is_lost = not index["versions"]
        index["versions"].setdefault(str(version), {})
        for name in self._list_version_files():
            if name not in index["versions"] and self._may_restore(name, is_index_lost=is_lost):
                index["versions"][name] = {}
        self._write_index(self.directory / _INDEX, index)

    def _list_version_files(self) -> Iterator[str]:
        for path in self.directory.glob("*.json"):
            with suppress(InvalidVersionError):
                Version.parse(path.stem)
                yield path.stem

    def _may_restore(self, version: str, *, is_index_lost: bool) -> bool:
        """Return whether to list a version that has a `VERSION.json`, but is not in `index.json`.

        The index may have been damaged or overwritten. But the version may also have been deleted, except for that
        file. `init -upgrade` would then select it and fail.
        """
        try:
            archives = _read_index(self.directory / f"{version}.json", "archives")["archives"]
        except OSError:
            return False
        urls = [entry["url"] for entry in archives.values() if isinstance(entry.get("url"), str)]
        if is_index_lost:
            # Nothing shows that the version was removed on purpose, and some root may need what is left of it.
            return any(_ABSOLUTE_URL.match(url) or self._has_archive(url) for url in urls)
        return bool(urls) and all(map(self._has_archive, urls))

    def _has_archive(self, url: str) -> bool:
        """An absolute URL can also lead to this directory, so look for its file name here."""
        path = url
        if _ABSOLUTE_URL.match(url):
            path = url.rpartition("/")[2]
        return os.path.isfile(self.directory / unquote(path))  # noqa: PTH113 - `Path.is_file` raises for a long name

    def _write_index(self, path: Path, document: dict[str, Any]) -> None:
        data = json.dumps(document, indent=2, sort_keys=True).encode()
        if data != _read_file(path):
            self._replace(path, [data])

    def _replace(self, target: Path, chunks: Iterable[bytes]) -> None:
        try:
            previous = target.stat()
        except FileNotFoundError:
            previous = None
        # A replaced file keeps its mode and owner, so that a web server can still read it.
        with stage_file(target, chunks, like=previous) as staged:
            staged.replace(target)
        sync_directory(self.directory)


def _read_verified(file: int, zh: Hash, stop: Callable[[], bool]) -> Iterator[bytes]:
    """Yield a file's content, and raise OSError at its end if the content does not match `zh`."""
    digest = hashlib.sha256()
    while chunk := os.read(file, READ_SIZE):
        if stop():
            raise OSError(errno.ECANCELED, "copying was cancelled")
        digest.update(chunk)
        yield chunk
    if zh_of_digest(digest.digest()) != zh:
        raise OSError(errno.EIO, "the package changed after it was verified")


def _read_file(path: Path) -> bytes:
    """Return an index file's content, or nothing if it is missing. A symlink's target must not be published."""
    try:
        with OpenFile(path, follow=False) as file:
            if not file.regular or os.fstat(file.file).st_size > _MAX_INDEX_SIZE:
                raise OSError(errno.EINVAL, f"{path.name} is too large or is not a regular file")
            return os.read(file.file, _MAX_INDEX_SIZE)
    except FileNotFoundError:
        return b""


def _read_index(path: Path, key: str) -> dict[str, Any]:
    """Return an index with all its fields, or an empty one if clients could not read it either."""
    try:
        data = _read_file(path)
        check_json_depth(data)
        document = json.loads(data)
    except ValueError, RecursionError:
        return {key: {}}
    if not isinstance(document, dict) or not isinstance(document.get(key), dict):
        return {key: {}}
    if key == "versions":
        # Clients accept `null` for a version, so that version is listed.
        document[key] |= {name: {} for name, entry in document[key].items() if entry is None}
    document[key] = {name: entry for name, entry in document[key].items() if isinstance(entry, dict)}
    return document


def _describes(entry: Mapping[str, Any] | None, name: str, package: PackageFacts) -> bool:
    """Return whether an index entry is correct. Other tools list the `zh` instead of the `h1`, or both."""
    if entry is None or entry.get("url") != name or not isinstance(entry.get("hashes"), list):
        return False
    valid = (str(package.zh), str(package.h1_archive))
    return bool(entry["hashes"]) and all(hash_ in valid for hash_ in entry["hashes"])
