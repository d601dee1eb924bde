"""Sum up a release whose registry, checksums file and packages disagree. Each platform has its own findings."""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.observations import ReportedByRegistry
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.text.amounts import format_count

_STALE_CHECKSUMS: Final = (
    "the registry's checksums for {} are stale or were altered, because they differ from SHA256SUMS"
)
_MESSAGES: Final = {
    ProblemCode.PACKAGE_CONTRADICTS_SHASUM: "the packages for {} do not match the registry's checksums",
    ProblemCode.SHASUM_CONTRADICTS_SUMS: _STALE_CHECKSUMS,
    ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS: _STALE_CHECKSUMS,
    ProblemCode.REGISTRY_H1_DIFFERS: "the registry's h1 hashes for {} do not match the packages",
    ProblemCode.PACKAGE_SIZE_DIFFERS: "the registry's sizes for {} do not match the packages",
}


def describe_mismatches(causes: Sequence[Finding], audit: Audit) -> tuple[str, list[str]]:
    """Return the message and the notes. The first cause gives the message, and every other code keeps a note."""
    platforms_by_code: dict[ProblemCode, set[str]] = {}
    for cause in causes:
        platforms_by_code.setdefault(cause.code, set()).add(cause.topic)
    if ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS in platforms_by_code:
        platforms_by_code[ProblemCode.REPORTED_HASHES_CONTRADICT_SUMS].update(_iter_misreported_platforms(audit))

    platforms = sorted(platforms_by_code.pop(causes[0].code) - {""})
    notes = [f"platforms: {', '.join(platforms)}"] if platforms else []
    for code, others in platforms_by_code.items():
        title = next(cause.name for cause in causes if cause.code is code)
        names = ", ".join(sorted(others - {""}))
        scope = f" for {names}" if names and others != set(platforms) else ""
        notes.append(f"{title}{scope} [{code}]")
    subject = format_count(len(platforms), "platform") if platforms else "this release"
    return _MESSAGES[causes[0].code].format(subject), notes


def _iter_misreported_platforms(audit: Audit) -> Iterator[str]:
    """The source reports only the first few hashes that the checksums contradict."""
    for origin in filter(None, [audit.origin]):
        listed = {hash_ for hash_list in origin.lists for hash_ in hash_list.hashes}
        for hash_, observation in origin.observations:
            if isinstance(observation, ReportedByRegistry) and hash_.scheme == ZH and hash_ not in listed:
                yield str(observation.platform or "")
