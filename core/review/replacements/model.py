"""The evidence about a release, the packages that a write adds, and the judgement of each package."""

from collections.abc import Hashable, Iterable
from enum import IntEnum, auto
from functools import cached_property, lru_cache
from typing import Self

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.served import ServedRelease
from lockwarden.core.review.verdicts.manifests import is_manifest_hash
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import Approval
from lockwarden.core.values import Hash


class LockRecord(Struct, frozen=True, kw_only=True):
    """The hashes that one or more lock files have for a release."""

    hashes: frozenset[Hash]
    paths: tuple[str, ...]
    revision: str = ""
    """Empty if the hashes are in the working tree."""
    is_current: bool = True
    """False if the hashes are only in the history, or if another side of a merge or a push does not have them."""
    is_from_history: bool = False
    """Whether no lock file has the release any more. `paths` then only selects the `rules`."""
    rules: ReviewContext | None = None
    """The lock file's policy and approvals. They are loaded only if the record disagrees with a package."""


class ReleaseEvidence(Struct, frozen=True, kw_only=True, dict=True):
    """Everything known about a release, apart from its audit. It can contradict a package, but never confirm one."""

    records: tuple[LockRecord, ...]
    cached: tuple[frozenset[Hash], ...]
    """The origin registry's hashes, as each earlier run saw them."""
    read_error: str = ""
    """Why `records` may be incomplete."""
    other_releases: frozenset[frozenset[Hash]] = frozenset()
    """The hashes of the provider's other releases, which may explain a record."""

    # The other fields are filled only if a record disagrees with a package.
    committed: frozenset[frozenset[Hash]] = frozenset()
    """The release's entries in the Git history that share a hash with such a record."""
    cached_platforms: frozenset[tuple[Hash, str]] = frozenset()
    """The platform that an earlier run downloaded such a record's `h1` for."""
    further_audits: tuple[Audit, ...] = ()
    """Audits of the release with the packages that the write itself does not need."""
    searched: frozenset[Hash] = frozenset()
    """The hashes that those audits have looked for. Another root's question does not repeat the search."""

    @classmethod
    def without_other_roots(cls, entry: LockedProvider, rules: ReviewContext) -> Self:
        """This is enough for a hint, but not for a write."""
        return cls(records=(), cached=tuple(state.hashes for state in rules.list_earlier_states(entry)))

    def combine_with(self, audit: Audit) -> ServedRelease:
        """Return the packages of the audit and of `further_audits`. The roots of a repository share the result."""
        if id(audit) not in self._served:
            self._served[id(audit)] = ServedRelease(audit, self.further_audits)
        return self._served[id(audit)]

    @cached_property
    def _served(self) -> dict[int, ServedRelease]:
        """Each keeps its audit alive, so that the `id` is not reused."""
        return {}


class NewPackages(Struct, frozen=True, kw_only=True, dict=True):
    """The packages that a write would let `init` install."""

    audit: Audit
    hashes: frozenset[Hash]
    own_records: frozenset[frozenset[Hash]]
    """The edited lock file's own hashes for the release. The gate has stricter rules for them."""
    rules: ReviewContext

    @cached_property
    def has_trusted_mirror(self) -> bool:
        return bool(self.rules.apply_policy_to(self.audit).trusted_mirrors)

    @property
    def identity(self) -> Hashable:
        """Equal for the roots that ask the same question about one audit."""
        return self.hashes, self.own_records, self.rules.policy

    @classmethod
    def select(
        cls, hashes: Iterable[Hash], old: ProviderReview, rules: ReviewContext, others: Iterable[LockedProvider] = ()
    ) -> Self:
        """`old` has the hashes that stay locked. `others` are the lock file's other entries that the write replaces."""
        assert old.audit is not None  # noqa: S101 - a command audits each release before it proposes a hash
        release = old.address, old.entry.version
        own = (entry for entry in (old.entry, *others) if (entry.address, entry.version) == release)
        of_packages = (row.hash for row in old.rows if row.platforms)
        return cls(
            audit=old.audit,
            rules=rules,
            hashes=find_unmatched_hashes(old, rules).intersection(hashes, of_packages),
            own_records=frozenset(map(select_package_hashes, own)),
        )


class Answer(IntEnum):
    """Whether a package is a replacement, from the least to the most serious."""

    NOT_REPLACED = auto()
    UNKNOWN = auto()
    """These sources cannot tell, and an honest cause is likely."""
    UNCHECKED = auto()
    """The package is a replacement, unless the other root's `h1` belongs to one that was not downloaded."""
    REPLACED = auto()


class Judgement(Struct, frozen=True):
    answer: Answer
    record: LockRecord | None = None
    """The other lock files that lead to the answer, if any do."""
    approval: Approval | None = None
    """The approval of the build that the package has replaced, if that is the evidence."""
    is_conclusive: bool = False
    """Whether the record's current `zh` hashes contradict the origin, or the package replaces an approved build."""
    old_hashes: frozenset[Hash] = frozenset()
    """The hashes that the package may have replaced."""

    @property
    def weight(self) -> tuple[Answer, bool]:
        return self.answer, self.is_conclusive


def select_package_hashes(entry: LockedProvider) -> frozenset[Hash]:
    """Return the entry's hashes that could match a package."""
    return _select_package_hashes(entry.hash_set)


@lru_cache(maxsize=1024)  # Most roots lock the same hashes.
def _select_package_hashes(hashes: frozenset[Hash]) -> frozenset[Hash]:
    return frozenset(hash_ for hash_ in hashes if hash_.usable and not is_manifest_hash(hash_))


def find_unmatched_hashes(old: ProviderReview, rules: ReviewContext) -> frozenset[Hash]:
    """Return the hashes of the packages that are neither locked nor approved."""
    assert old.audit is not None  # noqa: S101 - an entry has new hashes only once it is audited

    # Another hash of a package that is already locked lets `init` install nothing new.
    harmless = set(old.entry.hash_set)
    for result in old.audit.source_answers:
        for package in result.packages:
            if package.hashes & old.entry.hash_set:
                harmless |= package.hashes

    rows = (row for row in old.rows if row.hash not in harmless and not is_manifest_hash(row.hash))
    if rules.approvals.list_for(old.address, old.entry.version):
        rows = (row for row in rows if rules.find_approval(old.entry, row.hash, row.platforms) is None)
    return frozenset(row.hash for row in rows)
