"""The summary of each change of version in the JSON report."""

from collections.abc import Iterator
from enum import StrEnum
from typing import Self

from msgspec import Struct

from lockwarden.core.reports.model.entry_summaries import EntrySummarizer
from lockwarden.core.reports.model.release_groups import Edit, group_entries, list_root_entries
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.upgrades import Upgrade, index_run_versions, summarize_upgrade
from lockwarden.core.review.listing.bumps import SignerChange


class SignerComparison(StrEnum):
    """How the signing keys compare with those of the old versions. Unknown means that no signature was verified."""

    SAME = "same"
    OLD_UNKNOWN = "old unknown"
    NEW_UNKNOWN = "new unknown"
    ADDITIONAL = "additional"
    DIFFERENT = "different"


class ConstraintChangeJson(Struct, frozen=True, kw_only=True):
    """The `constraints` of an entry at the base and now. Either is empty if the entry has none."""

    before: str
    after: str


class OlderVersionJson(Struct, frozen=True, kw_only=True):
    """An older version of the provider, with the checked lock files that stay on it."""

    version: str
    paths: list[str]


class UpgradeJson(Struct, frozen=True, kw_only=True):
    """One provider's move to one version, in any number of lock files. It can also be a downgrade."""

    address: str
    version: str
    old_versions: list[str]
    major: bool
    """Whether any lock file crosses a major version."""
    paths: list[str]
    release_notes: str | None
    """The release's page on GitHub. Null if it is not known."""
    signer: SignerComparison
    age: str | None
    """Text such as "signed 12 days ago". Null if the release has no date."""
    gained_platforms: list[str]
    """The platforms that gain their first hash, or their first `h1`."""
    lost_platforms: list[str]
    """The platforms that lose their last hash, or their last `h1`."""
    constraint_changes: list[ConstraintChangeJson]
    older_versions: list[OlderVersionJson]
    """Empty if the run left out the lock files that the change does not affect."""
    newer_version: str | None
    """The newest stable version that a source lists. Null if none is newer, or if no source lists its versions."""

    @classmethod
    def from_model(cls, upgrade: Upgrade) -> Self:
        newer_version = None
        if upgrade.newer_version is not None:
            newer_version = str(upgrade.newer_version)
        return cls(
            address=str(upgrade.address),
            version=str(upgrade.version),
            old_versions=list(map(str, upgrade.old_versions)),
            major=upgrade.is_major,
            paths=sorted(upgrade.paths),
            release_notes=upgrade.release_notes or None,
            signer=SignerComparison[(upgrade.signer_change or SignerChange.NEW_UNKNOWN).name],
            age=upgrade.age or None,
            gained_platforms=sorted(map(str, upgrade.gained_platforms)),
            lost_platforms=sorted(map(str, upgrade.lost_platforms)),
            constraint_changes=[ConstraintChangeJson(before=old, after=new) for old, new in upgrade.constraint_changes],
            older_versions=[
                OlderVersionJson(version=str(version), paths=list(paths)) for version, paths in upgrade.roots_behind
            ],
            newer_version=newer_version,
        )


def iter_upgrades(result: RunResult) -> Iterator[UpgradeJson]:
    summarizer = EntrySummarizer()
    changed = [review for review in result.reviews if review.changed]
    if not changed:
        return
    locked = index_run_versions(result)
    entries = (entry for review in changed for entry in list_root_entries(review, summarizer=summarizer))
    for group in group_entries(entry for entry in entries if entry.key.edit is Edit.VERSION):
        yield UpgradeJson.from_model(summarize_upgrade(group, locked))
