"""The packages of a release as its sources serve them now, whatever a policy says about them."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import chain

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, PackageFacts, SourceRef
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import H1, ZH


class Package(Struct, frozen=True):
    platform: Platform | None
    hashes: frozenset[Hash]


class ServedRelease:
    def __init__(self, audit: Audit, further_audits: Sequence[Audit] = ()) -> None:
        self.audit = audit
        self._evidence = Evidence(audit)
        # The first response wins. A source must not serve one package to be locked and another to be compared.
        self._downloads: dict[tuple[SourceRef, Platform], PackageFacts] = {}
        for result in (result for item in (audit, *further_audits) for result in item.source_answers):
            for package in result.packages:
                if package.hashes:
                    self._downloads.setdefault((result.source, package.platform), package)

    @property
    def is_at_origin(self) -> bool:
        return self._evidence.zh_list is not None

    @cached_property
    def checksums(self) -> frozenset[Hash]:
        """The origin registry's `zh` hashes, including those of files that are not packages."""
        if self._evidence.zh_list is None:
            return frozenset()
        return self._evidence.zh_list.hashes

    @cached_property
    def packages(self) -> list[Package]:
        """The origin registry's packages or, without it, those that were downloaded from the mirrors."""
        if not self.is_at_origin:
            return [Package(package.platform, package.hashes) for package in self._downloads.values()]

        # An archive's `zh` determines its `h1`, so a mirror's identical copy counts as a download.
        h1s: defaultdict[Hash | None, set[Hash]] = defaultdict(set)
        for package in self._downloads.values():
            h1s[package.zh] |= package.h1s
        return [
            Package(platform, frozenset({zh, *h1s[zh]}))
            for zh in self.checksums
            for platform in self._evidence.get_platforms(zh)
        ]

    @cached_property
    def package_hashes(self) -> frozenset[Hash]:
        return frozenset[Hash]().union(*(package.hashes for package in self.packages))

    @cached_property
    def hashes(self) -> frozenset[Hash]:
        return self.package_hashes | self.checksums

    @cached_property
    def has_every_h1(self) -> bool:
        """Whether each platform that the origin registry lists was hashed."""
        origin = self.audit.origin
        assert origin is not None  # noqa: S101 - only the origin registry knows every platform
        hashed = {package.platform for package in self.packages if select_h1(package.hashes)}
        return (origin.platforms or frozenset()) - origin.absent <= hashed

    @cached_property
    def is_fully_downloaded(self) -> bool:
        """Whether every source has listed its platforms, and each of those packages was hashed."""
        for result in self.audit.source_answers:
            if result.outcome is Outcome.NOT_THERE:
                continue
            if result.platforms is None:
                return False
            if any((result.source, platform) not in self._downloads for platform in result.platforms):
                return False
        return True

    def has_unpublished(self, hashes: frozenset[Hash]) -> bool:
        """Return whether the origin registry certainly lacks one of the hashes."""
        unmatched = hashes - self.hashes
        if not self.is_at_origin or not unmatched:
            return False
        return bool(select_zh(unmatched)) or self.has_every_h1

    def list_source_hashes(self, source_ids: Iterable[str]) -> frozenset[Hash]:
        ids = set(source_ids)
        packages = (package for (source, _), package in self._downloads.items() if source.id in ids)
        return frozenset[Hash]().union(*(package.hashes for package in packages))

    def find_package(self, hash_: Hash) -> Package:
        """Return the package that a hash from the audit belongs to."""
        downloads = (Package(package.platform, package.hashes) for package in self._downloads.values())
        for package in chain(self.packages, downloads):
            if hash_ in package.hashes:
                return package

        # The hash is only listed. A registry reports an `h1` together with the `zh` of its package.
        platform = min(self._evidence.get_platforms(hash_), default=None)
        hashes = {hash_}
        if hash_ in self._evidence.reported_h1s:
            hashes.update(*(package.hashes for package in self.packages if package.platform == platform))
        return Package(platform, frozenset(hashes))


def select_h1(hashes: Iterable[Hash]) -> frozenset[Hash]:
    return frozenset(hash_ for hash_ in hashes if hash_.scheme == H1)


def select_zh(hashes: Iterable[Hash]) -> frozenset[Hash]:
    return frozenset(hash_ for hash_ in hashes if hash_.scheme == ZH)
