"""Find and hash the archives that the user's pipeline has built, to compare them with a mirror's packages."""

import tempfile
from collections.abc import Callable, Collection, Iterable, Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.archives.inspection import inspect_open_archive
from lockwarden.core.review.mirrors.own_archives import BuildName, OwnBuilds
from lockwarden.core.sources.cache.package_files import OpenFile
from lockwarden.core.sources.local.layout import parse_archive_name
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import ArchiveError, InputError

_PASS_ARCHIVES: Final = "name the zip archives that your pipeline has built, or their directory"


def hash_own_archives(
    paths: Iterable[Path], wanted: Collection[BuildName], is_cancelled: Callable[[], bool]
) -> OwnBuilds:
    """Hash the archives that are named like the `wanted` packages, as `approve` identifies them.

    Blocks. Raises InputError.
    """
    try:
        found = _identify(_list_files(paths), wanted)
        return {name: _hash(path, is_cancelled) for name, path in found.items()}
    except OSError as error:
        raise InputError(f"cannot read {error.filename}: {describe_os_error(error)}", hint=_PASS_ARCHIVES) from error


def _list_files(paths: Iterable[Path]) -> Iterator[Path]:
    for path in paths:
        if path.is_dir():
            yield from sorted(path.iterdir())
        elif path.is_file():
            yield path
        else:
            raise InputError(f"cannot read {path}: there is no such file or directory", hint=_PASS_ARCHIVES)


def _identify(files: Iterable[Path], wanted: Collection[BuildName]) -> dict[BuildName, Path]:
    """A pipeline's directory also has checksums and other platforms, so other names are skipped."""
    addresses = dict.fromkeys(name.address for name in wanted)
    found: dict[BuildName, Path] = {}
    for path in files:
        for address in addresses:
            version, platform = parse_archive_name(path.name, address)
            if version is None or platform is None:
                continue
            name = BuildName(address, version, platform)
            if name not in wanted and name._replace(platform=None) not in wanted:
                continue
            if not (other := found.setdefault(name, path)).samefile(path):
                raise InputError(
                    f"{other} and {path} are both for {platform}", hint="name one archive for each platform"
                )
    if not found:
        address, version, platform = next(iter(wanted))
        example = f"terraform-provider-{address.type}_{version}_{platform or 'OS_ARCH'}.zip"
        raise InputError(f"no file is named like a selected package, such as {example}", hint=_PASS_ARCHIVES)
    return found


def _hash(path: Path, is_cancelled: Callable[[], bool]) -> Hash:
    try:
        with OpenFile(path, follow=True) as file:
            if not file.regular:
                raise InputError(f"cannot read {path}: it is not a regular file", hint=_PASS_ARCHIVES)
            # A private copy cannot change between its inspection and its hashing.
            copied = file.copy(Path(tempfile.gettempdir()), None, is_cancelled)
        with copied:
            facts = inspect_open_archive(copied.file)
    except ArchiveError as error:
        raise InputError(f"cannot read {path}: {error.message}", hint=error.hint) from error
    if facts.h1_directory is None or any(oddity.fatal for oddity in facts.oddities):
        raise InputError(f"{path} has no reliable h1", hint="inspect the archive with `lockwarden hash`")
    return facts.h1_directory
