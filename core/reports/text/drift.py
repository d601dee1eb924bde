"""Describe drift: differences between the lock files of one run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.review.drift import BothRegistries, Drift, DriftForm, DriftKind

_SHOWN: Final = 3
"""Paths listed per variant. The JSON report lists all."""
DRIFT_WORDS: Final = {
    DriftKind.CHECKSUMS: "different zh hashes for the same version",
    DriftKind.VERSION: "different versions",
    DriftKind.NO_CHECKSUMS: "zh hashes missing from some files",
    DriftKind.PLATFORMS: "different h1 hashes, possibly for different platforms",
}


_MARKS: Final = {DriftKind.CHECKSUMS: ", different zh", DriftKind.NO_CHECKSUMS: ", no zh"}


def drift_head(drift: Drift, name: str) -> str:
    """Return a title such as "acme/time: different versions". Mention h1 hashes only if nothing else differs."""
    labels = [DRIFT_WORDS[kind] for kind in drift.kinds if kind is not DriftKind.PLATFORMS]
    return f"{name}: {' and '.join(labels) or DRIFT_WORDS[DriftKind.PLATFORMS]}"


def form_line(drift: Drift, form: DriftForm) -> str:
    """Describe one variant of a provider's entry and the files that have it."""
    count = len(form.hashes)
    lacking = len(drift.lacking(form))
    lacks = f", {lacking} missing" if lacking else ""
    marks = "".join(_MARKS.get(kind, "") for kind in form.kinds)
    return f"{form.version} with {count} {'hash' if count == 1 else 'hashes'}{marks}{lacks}: {named_files(form.paths)}"


def named_files(paths: Sequence[str]) -> str:
    rest = len(paths) - _SHOWN
    more = f" and {rest} more {'files' if rest > 1 else 'file'}" if rest > 0 else ""
    return f"{', '.join(paths[:_SHOWN])}{more}"


def both_head(both: BothRegistries) -> str:
    first, *_ = (address for address, _ in both.places)
    return f"{first.namespace}/{first.type}: locked under both registries, which serve different packages and keys"


def both_lines(both: BothRegistries) -> Iterator[str]:
    """Yield each address with the files that lock it."""
    yield from (f"{address}: {named_files(paths)}" for address, paths in both.places)
