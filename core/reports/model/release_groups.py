"""Group the entries of many lock files by change or release. The TUI and the reports share this grouping."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from functools import cached_property
from pathlib import PurePath
from typing import Final

from msgspec import Struct

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_summaries import EntrySummarizer, EntrySummary
from lockwarden.core.review.listing.bumps import SignerChange
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.text.amounts import format_count, summarize_names


class Edit(Enum):
    """The kind of change to an entry."""

    NONE = auto()
    ADDED = auto()
    REMOVED = auto()
    VERSION = auto()
    HASHES = auto()


_SUFFIXES: Final = {Edit.ADDED: " (new)", Edit.REMOVED: " (removed)", Edit.HASHES: " (edited)"}
_MAX_VERSIONS: Final = 2


class ReleaseKey(Struct, frozen=True, kw_only=True, cache_hash=True):
    """A release, and how the roots came to lock it."""

    address: ProviderAddress
    version: Version
    edit: Edit = Edit.NONE


class RootEntry(Struct, frozen=True, kw_only=True):
    """One lock file's entry for a release."""

    key: ReleaseKey
    summary: EntrySummary
    review: Review
    provider: ProviderReview | None
    """None if the entry was removed."""

    @property
    def path(self) -> str:
        return self.review.lock_file.path


class Variant(Struct, frozen=True):
    """The entries of a release that have the same hashes, policy and result."""

    summary: EntrySummary
    entries: tuple[RootEntry, ...]

    @property
    def paths(self) -> list[str]:
        return [entry.path for entry in self.entries]

    @property
    def is_pending(self) -> bool:
        provider = self.entries[0].provider
        return provider is not None and provider.is_pending


class ReleaseGroup(Struct, frozen=True, dict=True):
    key: ReleaseKey
    variants: tuple[Variant, ...]
    """Those that need attention come first, then the most common."""

    @property
    def attention(self) -> Attention:
        return self.variants[0].summary.attention

    @cached_property
    def entries(self) -> tuple[RootEntry, ...]:
        return tuple(entry for variant in self.variants for entry in variant.entries)

    @cached_property
    def old_versions(self) -> tuple[Version, ...]:
        """The versions that the change replaces, oldest first."""
        return tuple(sorted({old for variant in self.variants for old in variant.summary.old_versions}))

    @property
    def is_major(self) -> bool:
        """Whether any root crosses a major version. That is a label, not a warning."""
        return any(old.major != self.key.version.major for old in self.old_versions)

    @cached_property
    def versions(self) -> str:
        """Text such as "5.80.0 → 5.81.0"."""
        version, old = self.key.version, self.old_versions
        if len(old) > _MAX_VERSIONS:
            return f"{old[0]} … {old[-1]} → {version}"
        if old:
            return f"{', '.join(map(str, old))} → {version}"
        return f"{version}{_SUFFIXES.get(self.key.edit, '')}"

    @cached_property
    def root_count(self) -> int:
        return sum(len(variant.entries) for variant in self.variants)

    @property
    def is_fixable(self) -> bool:
        return any(variant.summary.is_fixable for variant in self.variants)

    @property
    def signer_change(self) -> SignerChange | None:
        """The least reassuring comparison of the old and the new signing keys."""
        changes = (variant.summary.signer_change for variant in self.variants)
        return max((change for change in changes if change is not None), default=None)

    @cached_property
    def findings(self) -> tuple[str, ...]:
        """Each variant's findings. One that applies to only some roots says how many."""
        counts = Counter[str]()
        for variant in self.variants:
            counts.update(dict.fromkeys(variant.summary.findings, len(variant.entries)))
        return tuple(
            text if count == self.root_count else f"{text} in {format_count(count, 'root')}"
            for text, count in counts.items()
        )


def list_root_entries(
    review: Review, reusable: Iterable[RootEntry] = (), summarizer: EntrySummarizer | None = None
) -> Iterator[RootEntry]:
    """`reusable` are the entries of an earlier review of the file. Share one `summarizer` between many files."""
    summarizer = summarizer or EntrySummarizer()
    known = {id(entry.provider): entry for entry in reusable}
    for provider in review.providers:
        if id(provider) in known:
            yield known[id(provider)]
            continue
        key = _identify_release(review, provider)
        yield RootEntry(key=key, summary=summarizer.summarize(review, provider), review=review, provider=provider)
    for entry in review.removed:
        key = ReleaseKey(address=entry.address, version=entry.version, edit=Edit.REMOVED)
        yield RootEntry(key=key, summary=EntrySummary(attention=Attention.PASSED), review=review, provider=None)


def _identify_release(review: Review, provider: ProviderReview) -> ReleaseKey:
    address, version = provider.address, provider.entry.version
    if not provider.changes:
        return ReleaseKey(address=address, version=version)
    previous = [old.version for side in review.context.sides if (old := side.get_previous_entry(address))]
    if any(old != version for old in previous):
        return ReleaseKey(address=address, version=version, edit=Edit.VERSION)
    return ReleaseKey(address=address, version=version, edit=Edit.HASHES if previous else Edit.ADDED)


def group_entries(entries: Iterable[RootEntry]) -> list[ReleaseGroup]:
    """Return the groups, most urgent first. Among equally urgent ones, changes come first, then the most used.

    Equally urgent versions of one provider stay together.
    """
    by_release: defaultdict[ReleaseKey, defaultdict[EntrySummary, list[RootEntry]]] = defaultdict(
        lambda: defaultdict(list)
    )
    for entry in entries:
        by_release[entry.key][entry.summary].append(entry)
    groups = []
    for key, by_summary in by_release.items():
        variants = [Variant(summary, tuple(members)) for summary, members in by_summary.items()]
        variants.sort(
            key=lambda variant: (variant.summary.attention, not variant.summary.is_fixable, -len(variant.entries))
        )
        groups.append(ReleaseGroup(key, tuple(variants)))
    uses: Counter[tuple[_Urgency, ProviderAddress]] = Counter()
    for group in groups:
        uses[_rank_urgency(group), group.key.address] += group.root_count

    def rank(group: ReleaseGroup) -> tuple[object, ...]:
        key, urgency = group.key, _rank_urgency(group)
        provider = -uses[urgency, key.address], key.address.sort_key
        return urgency, provider, -group.root_count, key.version, key.edit.value

    return sorted(groups, key=rank)


type _Urgency = tuple[Attention, bool, bool]


def _rank_urgency(group: ReleaseGroup) -> _Urgency:
    # A pending release keeps its place, so that rows do not jump when it passes.
    attention = min(group.attention, Attention.PENDING)
    return attention, group.key.edit is Edit.NONE, group.key.edit is Edit.REMOVED


def format_root(lock_file: str) -> str:
    """Return the directory of a lock file that has the default name."""
    path = PurePath(lock_file)
    return str(path.parent) if path.name == LOCK_FILE_NAME else lock_file


def summarize_roots(lock_files: Iterable[str], limit: int | None) -> str:
    return summarize_names(map(format_root, lock_files), limit)
