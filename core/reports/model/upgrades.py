"""Summarise a change of version for the reviewer. The TUI and every report show this one summary."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.platform_changes import find_gained_platforms
from lockwarden.core.reports.model.platform_concerns import list_platforms
from lockwarden.core.reports.model.release_groups import ReleaseGroup, RootEntry, summarize_roots
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.listing.bumps import SignerChange, find_bumps
from lockwarden.core.review.listing.release_notes import find_release_notes
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.text.amounts import format_count, summarize_names

MAJOR: Final = "major"
_MAX_NAMED_ROOTS: Final = 2
_MAX_NAMED_VERSIONS: Final = 3
_MAX_CONSTRAINT_CHANGES: Final = 2

type LockedVersions = Mapping[ProviderAddress, Mapping[Version, Sequence[str]]]
"""The lock files that lock each version of each provider."""


class Upgrade(Struct, frozen=True, kw_only=True):
    """One provider's move to one version, in any number of roots. It can also be a downgrade."""

    address: ProviderAddress
    version: Version
    old_versions: tuple[Version, ...]
    is_major: bool
    paths: tuple[str, ...]
    release_notes: str = ""
    signer_change: SignerChange | None = None
    """None until the release has been audited."""
    age: str = ""
    gained_platforms: frozenset[Platform] = frozenset()
    """The platforms that gain their first hash, or their first `h1`."""
    lost_platforms: frozenset[Platform] = frozenset()
    """The platforms that lose their last hash, or their last `h1`. These are also concerns."""
    constraint_changes: tuple[tuple[str, str], ...] = ()
    roots_behind: tuple[tuple[Version, tuple[str, ...]], ...] = ()
    """The lock files of this run that stay on an older version."""
    newer_version: Version | None = None
    """The newest stable version that a source lists, if it is newer than `version`."""

    def list_facts(self) -> Iterator[str]:
        """Yield what else changes, and what does not. The versions, signer and link are shown separately."""
        if self.gained_platforms:
            yield f"adds {list_platforms(self.gained_platforms)}"
        if self.constraint_changes:
            yield describe_constraint_changes(self.constraint_changes)
        if self.roots_behind:
            yield self._describe_roots_behind()
        if self.newer_version is not None:
            yield f"{self.newer_version} is available"

    def _describe_roots_behind(self) -> str:
        paths = [path for _, paths in self.roots_behind for path in paths]
        versions = summarize_names((str(version) for version, _ in self.roots_behind), _MAX_NAMED_VERSIONS)
        if len(paths) == 1:
            return f"{summarize_roots(paths, None)} stays on {versions}"
        if len(paths) <= _MAX_NAMED_ROOTS:
            return f"{summarize_roots(paths, None)} stay on {versions}"
        return f"{format_count(len(paths), 'root')} stay on {versions}"


def describe_constraint_changes(changes: Sequence[tuple[str, str]]) -> str:
    steps = [f"`{old or 'none'}` → `{new or 'none'}`" for old, new in changes]
    # A constraint has commas of its own, so they cannot separate the steps.
    shown = steps[:_MAX_CONSTRAINT_CHANGES]
    if omitted := len(steps) - len(shown):
        shown.append(f"{omitted} more")
    return f"constraints {' and '.join(shown)}"


def index_locked_versions(lock_files: Iterable[LockFile]) -> LockedVersions:
    index: defaultdict[ProviderAddress, defaultdict[Version, list[str]]] = defaultdict(lambda: defaultdict(list))
    for lock_file in lock_files:
        for entry in lock_file.entries:
            index[entry.address][entry.version].append(lock_file.path)
    return index


def index_run_versions(result: RunResult) -> LockedVersions:
    """Return nothing for a partial run, whose list of the roots that stay on a version would look complete."""
    if result.is_partial:
        return {}
    return index_locked_versions(review.lock_file for review in result.reviews)


def summarize_upgrade(group: ReleaseGroup, locked: LockedVersions) -> Upgrade:
    """`group` must be a change of version."""
    key = group.key
    gained: set[Platform] = set()
    lost: set[Platform] = set()
    audits: list[Audit] = []
    age = ""
    for entry in _list_distinct_entries(group):
        provider = entry.provider
        if provider is None or provider.audit is None:
            continue
        audits.append(provider.audit)
        gained |= find_gained_platforms(entry.review, provider).all
        for bump in find_bumps(provider, entry.review.context):
            lost |= bump.lost_platforms | bump.lost_h1
            age = age or bump.age

    by_version = locked.get(key.address, {})
    older = sorted((version for version in by_version if version < key.version), reverse=True)
    return Upgrade(
        address=key.address,
        version=key.version,
        old_versions=group.old_versions,
        is_major=group.is_major,
        paths=tuple(entry.path for entry in group.entries),
        release_notes=next(filter(None, map(find_release_notes, audits)), ""),
        signer_change=group.signer_change,
        age=age,
        gained_platforms=frozenset(gained),
        lost_platforms=frozenset(lost),
        constraint_changes=list_constraint_changes(group),
        roots_behind=tuple((version, tuple(by_version[version])) for version in older),
        newer_version=_find_newer_version(audits[:1], key.version, group),
    )


def _list_distinct_entries(group: ReleaseGroup) -> Iterable[RootEntry]:
    """Of the entries that have the same result and had the same hashes, one is enough."""
    distinct = {}
    for entry in group.entries:
        old_entries = (side.get_previous_entry(group.key.address) for side in entry.review.context.sides)
        distinct[entry.summary, tuple(old.hash_set for old in old_entries if old is not None)] = entry
    return distinct.values()


def list_constraint_changes(group: ReleaseGroup) -> tuple[tuple[str, str], ...]:
    """Return each distinct pair of old and new `constraints`."""
    changes: dict[tuple[str, str], None] = {}
    for entry in group.entries:
        for side in entry.review.context.sides:
            old = side.get_previous_entry(group.key.address)
            if old is None or entry.provider is None:
                continue
            if old.constraints != entry.provider.entry.constraints:
                changes[old.constraints, entry.provider.entry.constraints] = None
    return tuple(changes)


def _find_newer_version(audits: Iterable[Audit], version: Version, group: ReleaseGroup) -> Version | None:
    listed = (other for audit in audits for result in audit.source_answers for other, _ in result.versions or ())
    newer = list_candidates(listed, version, above=version)
    # The signer of a newer version is unknown here, so a rule about a key rules it out too.
    contexts = (entry.review.context for entry in group.entries)
    policies = {
        id(policy): policy for context in contexts for policy in (context.policy, context.rules.editable_policy)
    }
    for policy in policies.values():
        newer = [other for other in newer if not policy.denials_for(group.key.address, other)]
    return max(newer, default=None)
