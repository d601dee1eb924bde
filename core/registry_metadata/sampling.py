"""Draw a reproducible stratified sample of filled targets, and estimate the error rate."""

from __future__ import annotations

import hashlib
import math
from collections import Counter, defaultdict
from typing import Final

from msgspec import Struct

from lockwarden.core.registry_metadata.journal_lines import Subject
from lockwarden.core.registry_metadata.model import MetadataVersion, ProviderMetadata, Target

CONFIDENCE: Final = 0.95
"""The confidence level of the reported upper bound."""
_MANY: Final = 100
_SOME: Final = 10
_SPARE: Final = 100


class Sampled(Struct, frozen=True, kw_only=True):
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

    def __init__(self, number: int, seed: str) -> None:
        self._number = number
        self._seed = seed
        self._counts: Counter[str] = Counter()
        self._lots: defaultdict[str, list[tuple[str, Sampled]]] = defaultdict(list)
        self._keys: set[bytes] = set()

    @property
    def total(self) -> int:
        """The population size."""
        return self._counts.total()

    def add(self, path: str, provider: str, metadata: ProviderMetadata) -> None:
        """Add a file's filled targets, ignoring duplicate packages."""
        count = len(metadata.listed)
        size = "large" if count >= _MANY else "middle" if count >= _SOME else "small"
        for version_index, version in enumerate(metadata.listed):
            stratum = f"{size} {(version.discovered or 'unknown')[:4]}"
            for target_index, target in enumerate(version.packages):
                if target.filled and target.zh is not None:
                    self._add(
                        f"{stratum} {target.platform}",
                        _sampled(path, provider, version, target, version_index, target_index),
                    )

    def _add(self, stratum: str, found: Sampled) -> None:
        rank = _lot(self._seed, found.url, found.shasum)
        if (key := bytes.fromhex(rank[:24])) in self._keys:
            return
        self._keys.add(key)
        self._counts[stratum] += 1
        candidates = self._lots[stratum]
        candidates.append((rank, found))
        if len(candidates) >= 2 * self._number + _SPARE:
            self._keep(candidates)

    def _keep(self, lots: list[tuple[str, Sampled]]) -> None:
        lots.sort(key=lambda candidate: candidate[0])
        del lots[self._number :]

    def drawn(self) -> tuple[Sampled, ...]:
        """Draw up to the sample size, proportionally from each stratum. The seed determines the selection."""
        size = min(self._number, self.total)
        start = int(_lot(self._seed, "start")[:12], 16) / 16**12
        positions = [int((position + start) * self.total / size) for position in range(size)]
        sample: list[Sampled] = []
        begin = 0
        for stratum in sorted(self._counts):
            end = begin + self._counts[stratum]
            candidates = self._lots[stratum]
            self._keep(candidates)
            sample += (target for _, target in candidates[: sum(begin <= position < end for position in positions)])
            begin = end
        return tuple(sample)


def _sampled(path: str, provider: str, version: MetadataVersion, target: Target, place: int, at: int) -> Sampled:
    return Sampled(
        path=path,
        subject=Subject(provider, version.version, target.platform),
        version=place,
        target=at,
        url=target.download_url,
        shasum=target.shasum,
        h1=target.h1 or "",
        size=target.size or 0,
    )


def most_wrong(wrong: int, of: int) -> float:
    """Return the one-sided 95% Clopper-Pearson upper bound on the error rate.

    With no errors, 300 samples give 1% and 3,000 give 0.1%.
    """
    if of <= 0 or wrong >= of:
        return 1.0
    low, high = wrong / of, 1.0
    for _ in range(60):
        middle = (low + high) / 2
        if _at_most(wrong, of, middle) > 1 - CONFIDENCE:
            low = middle
        else:
            high = middle
    return high


def _at_most(wrong: int, of: int, share: float) -> float:
    logs = (
        math.lgamma(of + 1)
        - math.lgamma(count + 1)
        - math.lgamma(of - count + 1)
        + (count * math.log(share) if count else 0.0)
        + (of - count) * math.log1p(-share)
        for count in range(wrong + 1)
    )
    return math.fsum(map(math.exp, logs))


def _lot(seed: str, *words: str) -> str:
    return hashlib.sha256("\n".join((seed, *words)).encode("utf-8", "surrogatepass")).hexdigest()
