"""Draw a reproducible stratified sample of filled targets, and estimate the error rate."""

import hashlib
import math
from collections import Counter, defaultdict
from typing import Final

from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.journal_lines import Subject
from lockwarden.core.extras.backfill.metadata.model import MetadataVersion, ProviderMetadata, Target

CONFIDENCE: Final = 0.95
"""The confidence level of the reported upper bound."""
_LARGE_PROVIDER_VERSIONS: Final = 100
_MEDIUM_PROVIDER_VERSIONS: Final = 10
_TRIM_SLACK: Final = 100


class SampleTarget(Struct, frozen=True, kw_only=True):
    """A filled target that is eligible for sampling."""

    path: str
    subject: Subject
    version: int
    target: int
    url: str
    shasum: str
    h1: str
    size: int


class Sampler:
    """Samples by provider size, year and platform, retaining only the candidates that could be drawn."""

    def __init__(self, sample_size: int, seed: str) -> None:
        self._sample_size = sample_size
        self._seed = seed
        self._counts: Counter[str] = Counter()
        self._candidates: defaultdict[str, list[tuple[str, SampleTarget]]] = defaultdict(list)
        self._keys: set[bytes] = set()

    @property
    def total(self) -> int:
        """The population size."""
        return self._counts.total()

    def add(self, path: str, provider: str, metadata: ProviderMetadata) -> None:
        """Add a file's filled targets, ignoring duplicate packages."""
        count = len(metadata.listed_versions)
        size = (
            "large"
            if count >= _LARGE_PROVIDER_VERSIONS
            else "middle"
            if count >= _MEDIUM_PROVIDER_VERSIONS
            else "small"
        )
        for version_index, version in enumerate(metadata.listed_versions):
            stratum = f"{size} {(version.discovered or 'unknown')[:4]}"
            for target_index, target in enumerate(version.packages):
                if target.is_filled and target.zh is not None:
                    self._add(
                        f"{stratum} {target.platform}",
                        _create_target(path, provider, version, target, version_index, target_index),
                    )

    def _add(self, stratum: str, target: SampleTarget) -> None:
        rank = _compute_rank(self._seed, target.url, target.shasum)
        if (key := bytes.fromhex(rank[:24])) in self._keys:
            return
        self._keys.add(key)
        self._counts[stratum] += 1
        candidates = self._candidates[stratum]
        candidates.append((rank, target))
        if len(candidates) >= 2 * self._sample_size + _TRIM_SLACK:
            self._trim(candidates)

    def _trim(self, candidates: list[tuple[str, SampleTarget]]) -> None:
        candidates.sort(key=lambda candidate: candidate[0])
        del candidates[self._sample_size :]

    def draw(self) -> tuple[SampleTarget, ...]:
        """Draw up to the sample size, proportionally from each stratum. The seed determines the selection."""
        size = min(self._sample_size, self.total)
        start = int(_compute_rank(self._seed, "start")[:12], 16) / 16**12
        positions = [int((position + start) * self.total / size) for position in range(size)]
        sample: list[SampleTarget] = []
        begin = 0
        for stratum in sorted(self._counts):
            end = begin + self._counts[stratum]
            candidates = self._candidates[stratum]
            self._trim(candidates)
            sample += (target for _, target in candidates[: sum(begin <= position < end for position in positions)])
            begin = end
        return tuple(sample)


def _create_target(
    path: str, provider: str, version: MetadataVersion, target: Target, version_index: int, target_index: int
) -> SampleTarget:
    return SampleTarget(
        path=path,
        subject=Subject(provider, version.version, target.platform),
        version=version_index,
        target=target_index,
        url=target.download_url,
        shasum=target.shasum,
        h1=target.h1 or "",
        size=target.size or 0,
    )


def compute_error_bound(errors: int, sample_size: int) -> float:
    """Return the one-sided 95% Clopper-Pearson upper bound on the error rate.

    With no errors, 300 samples give 1% and 3,000 give 0.1%.
    """
    if sample_size <= 0 or errors >= sample_size:
        return 1.0
    low, high = errors / sample_size, 1.0
    for _ in range(60):
        middle = (low + high) / 2
        if _compute_binomial_cdf(errors, sample_size, middle) > 1 - CONFIDENCE:
            low = middle
        else:
            high = middle
    return high


def _compute_binomial_cdf(errors: int, trials: int, rate: float) -> float:
    logs = (
        math.lgamma(trials + 1)
        - math.lgamma(count + 1)
        - math.lgamma(trials - count + 1)
        + (count * math.log(rate) if count else 0.0)
        + (trials - count) * math.log1p(-rate)
        for count in range(errors + 1)
    )
    return math.fsum(map(math.exp, logs))


def _compute_rank(seed: str, *parts: str) -> str:
    return hashlib.sha256("\n".join((seed, *parts)).encode("utf-8", "surrogatepass")).hexdigest()
