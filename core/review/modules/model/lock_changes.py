"""Find the module lock entries that a change adds, removes or modifies."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from functools import lru_cache
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.modules.model.module_lock import LockedModule, ModuleLock
from lockwarden.core.review.modules.model.oci_sources import parse_oci_module_source
from lockwarden.core.review.modules.model.registry_versions import select_newest_version
from lockwarden.core.review.modules.model.sources import Getter, RegistryModuleSource, RemoteSource, parse_module_source
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.text.late_patterns import LazyPattern

_DEFAULT_PORTS: Final = (":443", ":22", ":80")
_EXACT_VERSION: Final = LazyPattern(r"\s*=?\s*v?([0-9]+\.[0-9]+\.[0-9]+)\s*")
_REF_PREFIXES: Final = ("refs/", "tags/", "heads/", "remotes/", "origin/")
_NON_IDENTIFYING_ARGUMENTS: Final = frozenset({"ref", "depth", "checksum", "archive"})
"""Arguments that only affect the download, or that are compared separately."""


class LockChangeKind(StrEnum):
    ADDED = "added"
    RELOCKED = "relocked"
    """The same source is locked to different content. The most severe kind."""
    REMOVED = "removed"


class LockedFilesStatus(StrEnum):
    """Whether a new entry's files match the upstream package at its revision."""

    NONE = "none"
    """The entry lists no files."""
    MATCH = "true"
    MISMATCH = "others"
    UNCHECKED = "open"
    UNSUPPORTED = "unsupported"
    """Lockwarden cannot download the package as `init` does, so no later run can check the files."""


class LockChange(Struct, frozen=True, kw_only=True):
    """A module lock entry that differs from the base."""

    kind: LockChangeKind
    before: LockedModule | None
    """None if the entry was added."""
    after: LockedModule | None
    """None if the entry was removed."""
    is_trusted: bool = False
    """Whether the base policy accepts entries from the change under review."""
    is_merged: bool = False
    """Whether the other side of a merge brings the entry. It is then ignored unless a checked root calls it."""
    base: str = "HEAD"
    """The value of `--base` that shows this change."""

    @property
    def entry(self) -> LockedModule:
        """The new entry, or the old one if it was removed."""
        entry = self.after or self.before
        assert entry is not None  # noqa: S101 - at least one side exists
        return entry

    @property
    def is_respelled(self) -> bool:
        """Whether the base writes the same source differently."""
        return self.before is not None and self.after is not None and _get_key(self.before) != _get_key(self.after)

    @property
    def difference(self) -> str:
        """The old and new value of a relocked entry, for use in a message."""
        before, after = self.before, self.after
        if before is None or after is None:
            return ""
        if before.revision != after.revision:
            return f"was {before.revision or 'no revision'}, now {after.revision or 'no revision'}"
        return f"was {before.h1 if before.files else 'no files'}, now {after.h1 if after.files else 'no files'}"


LockChanges = Mapping[tuple[str, str], LockChange]
"""Keyed by source and version constraint."""


def diff_module_locks(
    current: ModuleLock, *, tip: ModuleLock, ancestors: Sequence[ModuleLock], is_trusted: bool = False
) -> dict[tuple[str, str], LockChange]:
    """Compare the current module lock with the one at the base's `tip`.

    `ancestors` are the locks at the merge base, or at both parents of a merge. An entry that matches one of them is not
    attributed to the change. Authors and timestamps are unverified and are ignored.
    """
    by_identity = {identify_module_source(*_get_key(module)): module for module in tip.modules}
    changes: dict[tuple[str, str], LockChange] = {}
    for key in dict.fromkeys(map(_get_key, (*current.modules, *tip.modules))):
        after, before = current.get_entry(*key), tip.get_entry(*key)
        if _get_content(after) in (_get_content(before), *(_get_content(lock.get_entry(*key)) for lock in ancestors)):
            continue
        if before is None:
            equivalent = by_identity.get(identify_module_source(*key))
            before = equivalent if equivalent is not None and _get_content(equivalent) != _get_content(after) else None
        if before is not None and after is not None and _is_addition(before, after):
            before = None
        kind = LockChangeKind.ADDED if before is None else LockChangeKind.RELOCKED
        kind = LockChangeKind.REMOVED if after is None else kind
        changes[key] = LockChange(kind=kind, before=before, after=after, is_trusted=is_trusted)
    return changes


def find_merged_entries(current: ModuleLock, *, ours: ModuleLock) -> dict[tuple[str, str], LockChange]:
    """Return the entries whose revision our side of a merge lacks, and those that the merge removes.

    An entry is verified like a new one, and never inherited, because the merged branch may not have passed any check.
    """
    merged = {}
    for key, change in diff_module_locks(current, tip=ours, ancestors=()).items():
        own = ours.get_entry(*key)
        if change.after is None:
            # Taking the other side's file drops our own entries, whose roots the merge does not edit.
            merged[key] = change
        elif own is None or own.revision not in {"", change.after.revision}:
            merged[key] = replace(change, is_merged=True)
    return merged


def find_named_release(lock: ModuleLock, source: str, release: str) -> LockedModule | None:
    """Return the entry whose `version` names exactly this release of a registry module."""
    return next((entry for entry in lock.modules if names_release(entry, source, release)), None)


def list_overlapping_entries(lock: ModuleLock, source: str, release: str, revision: str) -> list[LockedModule]:
    """Return the entries whose range allows this release of a registry module, but that lock another revision.

    An entry does not record its release. It may lock another one, or this one before its tag was moved.
    """
    module = _identify_registry_module(source, release)
    if not release or module is None:
        return []
    entries = [entry for entry in lock.modules if _identify_registry_module(*_get_key(entry)) == module]
    if any(names_release(entry, source, release) and entry.revision for entry in entries):
        return []  # That entry decides alone.
    allowing = (entry for entry in entries if _allows(entry, release) and entry.revision not in {"", revision})
    return [entry for entry in allowing if not any(_shows_release_of(entry, other) for other in entries)]


def _allows(entry: LockedModule, release: str) -> bool:
    return select_newest_version([release], entry.version) is not None


def _shows_release_of(entry: LockedModule, other: LockedModule) -> bool:
    """An entry for one exact version shows which release its revision belongs to. That saves the search."""
    exact = _EXACT_VERSION.fullmatch(other.version)
    return exact is not None and other.revision == entry.revision and _allows(entry, exact[1])


def _identify_registry_module(source: str, version: str) -> tuple[str, ...] | None:
    kind, *module, _ = identify_module_source(source, version)
    return tuple(module) if kind == "registry" else None


def names_release(entry: LockedModule, source: str, release: str) -> bool:
    if not release or release not in entry.version:
        return False
    return identify_module_source(*_get_key(entry)) == identify_module_source(source, release)


def _is_addition(before: LockedModule, after: LockedModule) -> bool:
    """Return whether `after` contradicts nothing in `before`. It is then verified against upstream as a new entry."""
    if not before.revision or before.revision != after.revision:
        return False

    # An entry may gain file hashes, but not lose them. A new spelling of the source may have none.
    is_respelled = _get_key(before) != _get_key(after)
    return not before.files or (is_respelled and not after.files)


def _get_key(entry: LockedModule) -> tuple[str, str]:
    return entry.source, entry.version


def _get_content(entry: LockedModule | None) -> object:
    return None if entry is None else (entry.revision, entry.files)


@lru_cache(maxsize=4096)  # Each call with a new entry is compared with the whole lock.
def identify_module_source(source: str, version: str) -> tuple[str, ...]:
    """Return a normalised key that is equal for sources that refer to the same package and revision."""
    try:
        parsed = parse_module_source(source, versioned=bool(version))
        if isinstance(parsed, RegistryModuleSource):
            return _identify_registry_source(parsed, version)
        if isinstance(parsed, RemoteSource):
            return _identify_remote_source(parsed)
    except ModuleSourceError:
        pass  # compare invalid sources literally
    return (source, version)


def _identify_registry_source(source: RegistryModuleSource, version: str) -> tuple[str, ...]:
    constraint = "".join(version.split()).removeprefix("=").removeprefix("v")
    return ("registry", source.host.ascii, source.namespace.lower(), source.name.lower(), source.target, constraint)


def _identify_remote_source(source: RemoteSource) -> tuple[str, ...]:
    if source.getter is Getter.OCI:
        parsed = parse_oci_module_source(source)
        return ("oci", str(parsed.repository), parsed.reference)
    url = source.url
    host = url.host.lower()
    for port in _DEFAULT_PORTS:
        host = host.removesuffix(port)
    path = url.path.strip("/").lower().removesuffix(".git")
    arguments = sorted(f"{name}={value}" for name, value in url.query if name not in _NON_IDENTIFYING_ARGUMENTS)
    return (source.getter.removesuffix("s"), host, path, _shorten_ref(url.first("ref")), *arguments)


def _shorten_ref(ref: str) -> str:
    for prefix in _REF_PREFIXES:
        ref = ref.removeprefix(prefix)
    return "" if ref == "HEAD" else ref
