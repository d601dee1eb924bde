"""Plan which packages a backfill downloads and in what order, without network access."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Final
from urllib.parse import SplitResult, urlsplit

from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State, Subject
from lockwarden.core.extras.backfill.metadata.model import MetadataVersion, ProviderMetadata, Target
from lockwarden.core.values.errors import InputError

_REPOSITORY_PARTS: Final = 2
"""Path segments that identify a repository, as in `/owner/name/releases/…`."""


class Shard(Struct, frozen=True):
    """A deterministic partition of a backfill, numbered from 1."""

    number: int = 1
    total: int = 1

    def contains(self, key: str) -> bool:
        return int(key[:15], 16) % self.total == self.number - 1


def parse_shard(text: str) -> Shard:
    """Parse a shard such as `2/16`. Raises InputError."""
    number, slash, total = text.partition("/")
    if slash and number.isascii() and total.isascii() and number.isdigit() and total.isdigit() and len(total) < 6:
        shard = Shard(int(number), int(total))
        if 1 <= shard.number <= shard.total:
            return shard
    raise InputError(
        f"invalid `--shard` value “{text}”: expected NUMBER/TOTAL",
        hint="to split the work across four machines, pass `--shard 1/4` on the first, `--shard 2/4` on the "
        "second, and so on",
    )


class PlannedPackage(Struct, frozen=True, kw_only=True):
    """A single download, which may serve several targets."""

    key: str
    url: str
    shasum: str
    subjects: tuple[Subject, ...]
    claims: tuple[tuple[str, int], ...] = ()
    """The `h1` and size of half-filled targets. The missing value is empty or 0."""
    estimate: int = 0
    """The size in bytes, taken from the target or a similar package. 0 if unknown."""

    @property
    def size_known(self) -> bool:
        return any(size for _, size in self.claims)

    @property
    def host(self) -> str:
        """The lower-case download host."""
        return extract_url_host(self.url)


class FillCounts(Struct, kw_only=True):
    files: int = 0
    versions: int = 0
    filled_versions: int = 0
    partial_versions: int = 0
    unfilled_versions: int = 0
    targets: int = 0
    filled: int = 0
    half_filled: int = 0
    unfilled: int = 0

    def add(self, metadata: ProviderMetadata) -> None:
        self.files += 1
        for version in metadata.listed_versions:
            targets = version.packages
            full = sum(target.is_filled for target in targets)
            self.versions += 1
            self.targets += len(targets)
            self.filled += full
            self.half_filled += sum(target.is_half_filled for target in targets)
            self.unfilled += sum(not target.is_filled and not target.is_half_filled for target in targets)
            match _classify_coverage(version):
                case "filled":
                    self.filled_versions += 1
                case "partial":
                    self.partial_versions += 1
                case _:
                    self.unfilled_versions += 1


class Plan(Struct, frozen=True, kw_only=True):
    counts: FillCounts
    packages: tuple[PlannedPackage, ...]
    """In download order."""
    settled: Mapping[str, int]
    """Counts of packages that already have a final journal entry, by state."""
    skipped: Mapping[str, int]
    """Counts of targets that cannot be downloaded, by reason."""
    in_other_shards: int = 0

    @property
    def known_bytes(self) -> int:
        """The total of the sizes listed in the metadata."""
        return sum(package.estimate for package in self.packages if package.size_known)

    @property
    def estimated_bytes(self) -> int:
        """The total download size, using the mean for packages without an estimate."""
        sizes = [package.estimate for package in self.packages if package.estimate]
        mean = sum(sizes) // len(sizes) if sizes else 0
        return sum(package.estimate or mean for package in self.packages)

    @property
    def hosts(self) -> Mapping[str, int]:
        """Package counts by host, largest first."""
        return dict(Counter(package.host for package in self.packages).most_common())


class _Draft:
    def __init__(self, target: Target, position: tuple[object, ...]) -> None:
        self.url, self.shasum = target.download_url, target.shasum
        self.subjects: list[Subject] = []
        self.claims: list[tuple[str, int]] = []
        self.estimate = 0
        self.position = position

    def add(self, subject: Subject, target: Target, position: tuple[object, ...], estimate: int) -> None:
        self.subjects.append(subject)
        if target.is_half_filled:
            self.claims.append((target.h1 or "", target.size or 0))
        self.estimate = target.size or self.estimate or estimate
        self.position = max(self.position, position)


class Planner:
    """Builds a plan incrementally, retaining only the pending packages."""

    def __init__(
        self,
        journal: Mapping[str, JournalLine],
        *,
        reopened: Collection[State] = (),
        allowed_hosts: Collection[str] = (),
        shard: Shard | None = None,
    ) -> None:
        """`journal` holds earlier results. An empty `allowed_hosts` allows all hosts."""
        self._journal = journal
        self._reopened = frozenset(reopened)
        self._hosts = frozenset(allowed_hosts)
        self._shard = shard or Shard()
        self._drafts: dict[str, _Draft] = {}
        self._settled: dict[str, State] = {}
        self._skipped: Counter[str] = Counter()
        self._other_shard_keys: set[str] = set()
        self.counts = FillCounts()

    def add(self, provider: str, metadata: ProviderMetadata) -> None:
        """Add the unfilled targets of `provider` (`namespace/name`)."""
        self.counts.add(metadata)
        sizes = _SizeEstimator(metadata)
        for version in metadata.listed_versions:
            for target in version.packages:
                if not target.is_filled:
                    self._add_target(Subject(provider, version.version, target.platform), version, target, sizes)

    def _add_target(self, subject: Subject, version: MetadataVersion, target: Target, sizes: _SizeEstimator) -> None:
        key = target.key
        line = self._journal.get(key)
        if line is not None and line.state.is_final and line.state not in self._reopened:
            self._settled[key] = line.state
            return
        if reason := self._find_skip_reason(target):
            self._skipped[reason] += 1
            return
        if not self._shard.contains(key):
            self._other_shard_keys.add(key)
            return
        parsed = version.parsed_version
        position = (0,) if parsed is None else (1, *parsed.order_key)
        draft = self._drafts.setdefault(key, _Draft(target, position))
        draft.add(subject, target, position, sizes.estimate(target))

    def _find_skip_reason(self, target: Target) -> str:
        if target.zh is None:
            return "`shasum` is not a valid SHA-256 checksum"
        parts = urlsplit_or_none(target.download_url)
        if parts is None or parts.scheme != "https" or not parts.hostname:
            return "`download_url` is not a valid HTTPS URL"
        if self._hosts and extract_url_host(target.download_url) not in self._hosts:
            return "the download host is not allowed by `--host`"
        return ""

    def plan(self) -> Plan:
        """Order the packages round-robin by repository, newest versions first.

        Each round starts with its largest packages. An interrupted run therefore covers repositories evenly, and none
        receives a burst of requests.
        """
        by_repository: dict[str, list[tuple[_Draft, PlannedPackage]]] = defaultdict(list)
        for key, draft in self._drafts.items():
            package = PlannedPackage(
                key=key,
                url=draft.url,
                shasum=draft.shasum,
                subjects=tuple(sorted(draft.subjects)),
                claims=tuple(dict.fromkeys(draft.claims)),
                estimate=draft.estimate,
            )
            by_repository[_get_repository(draft.url)].append((draft, package))
        return Plan(
            counts=self.counts,
            packages=tuple(_interleave(by_repository)),
            settled=Counter(str(state) for state in self._settled.values()),
            skipped=self._skipped,
            in_other_shards=len(self._other_shard_keys),
        )


def _interleave(by_repository: Mapping[str, list[tuple[_Draft, PlannedPackage]]]) -> Iterator[PlannedPackage]:
    queues: list[list[PlannedPackage]] = []
    for name in sorted(by_repository):
        entries = sorted(by_repository[name], key=lambda entry: (-entry[1].estimate, entry[1].key))
        entries.sort(key=lambda entry: entry[0].position, reverse=True)
        queues.append([package for _, package in entries])
    for index in range(max(map(len, queues), default=0)):
        one_round = [queue[index] for queue in queues if index < len(queue)]
        yield from sorted(one_round, key=lambda package: (-package.estimate, package.key))


class _SizeEstimator:
    """Estimates package sizes from the provider's other targets."""

    def __init__(self, metadata: ProviderMetadata) -> None:
        self._by_platform: dict[str, int] = {}
        for version in metadata.listed_versions:
            for target in version.packages:
                if target.size:
                    self._by_platform.setdefault(target.platform, target.size)
        self._fallback = max(self._by_platform.values(), default=0)

    def estimate(self, target: Target) -> int:
        return self._by_platform.get(target.platform, self._fallback)


def classify_version_coverage(versions: Iterable[MetadataVersion]) -> tuple[str, ...]:
    """Return `filled`, `partial` or `unfilled` for each version."""
    return tuple(map(_classify_coverage, versions))


def _classify_coverage(version: MetadataVersion) -> str:
    targets = version.packages
    if all(target.is_filled for target in targets):
        return "filled"
    return "partial" if any(target.is_filled or target.is_half_filled for target in targets) else "unfilled"


def _get_repository(url: str) -> str:
    parts = urlsplit(url)
    return "/".join((parts.netloc.lower(), *parts.path.split("/")[1 : 1 + _REPOSITORY_PARTS]))


def urlsplit_or_none(url: str) -> SplitResult | None:
    try:
        return urlsplit(url)
    except ValueError:
        return None


def extract_url_host(url: str) -> str:
    """Return the lower-case host and port, omitting 443, or an empty string for an invalid URL."""
    parts = urlsplit_or_none(url)
    return "" if parts is None else parts.netloc.rpartition("@")[2].lower().removesuffix(":443")
