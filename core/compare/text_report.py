"""Text output of `compare-registries`. The caller must escape control characters."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.compare.registry_comparison import (
    AtRegistry,
    ComparedFile,
    Likeness,
    MovedHash,
    PackageComparison,
    RegistryComparison,
)
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.platforms import Platform

MARKS: Final = {Likeness.SAME: "✓", Likeness.OTHER: "✗", Likeness.UNKNOWN: "?"}
_PACKAGE_MARKS: Final = {PackageComparison.SAME_BYTES: "✓", PackageComparison.UNKNOWN: "?"}
_NAMED: Final = 6
IN_WORDS: Final = {
    ExitCode.NOTHING_TO_OBJECT: "the registries match",
    ExitCode.FINDINGS: "the registries differ",
    ExitCode.INCOMPLETE: "the comparison is incomplete",
}


def registry_lines(files: Iterable[ComparedFile]) -> Iterator[str]:
    for number, file in enumerate(files):
        if number:
            yield ""
        if not file.comparisons:
            yield f"{file.path}: no providers from the compared registries"
        else:
            yield f"{file.path}: {IN_WORDS[file.exit_code]}"
        for comparison in file.comparisons:
            yield from (f"  {line}" for line in _comparison(comparison))
        for address in file.passed_over:
            yield f"  · skipped {address}: it belongs to another registry"


def _comparison(compared: RegistryComparison) -> Iterator[str]:
    first, second = compared.first, compared.second
    yield f"{compared.locked} {compared.version}: {first.host} and {second.host}"
    if compared.there is not Likeness.SAME:
        yield from (f"  {outcome_line(registry)}" for registry in (first, second))
    else:
        yield f"  {platforms_line(compared)}"
        yield f"  {signers_line(compared)}"
        yield from (f"  {line}" for line in package_lines(compared))
    yield from (f"  {line}" for line in hash_lines(compared))


def outcome_line(at: AtRegistry) -> str:
    detail = f": {at.detail}" if at.detail else ""
    match at.outcome:
        case Outcome.ANSWERED:
            return f"✓ available on {at.host}"
        case Outcome.NOT_THERE:
            return f"✗ not found on {at.host}{detail}"
        case _:
            return f"? could not query {at.host}{detail}"


def platforms_line(compared: RegistryComparison) -> str:
    first, second = compared.first.platforms or frozenset(), compared.second.platforms or frozenset()
    if compared.platforms is Likeness.SAME:
        return f"✓ the same {counted(len(first), 'platform')}"
    if compared.platforms is Likeness.UNKNOWN:
        return "? a registry does not list its platforms"
    differences = (
        f"only {host} has {platforms_named(extra)}"
        for host, extra in ((compared.first.host, first - second), (compared.second.host, second - first))
        if extra
    )
    return f"✗ different platforms: {'; '.join(differences)}"


def signers_line(compared: RegistryComparison) -> str:
    first, second = (", ".join(sorted(registry.signers)) or "none" for registry in (compared.first, compared.second))
    if compared.signers is Likeness.SAME:
        return (
            f"✓ the same signers: {first}" if compared.first.signers else "· no accepted signature at either registry"
        )
    return f"✗ different signers: {first} at {compared.first.host}, {second} at {compared.second.host}"


def package_lines(compared: RegistryComparison, *, skip_same: bool = False) -> Iterator[str]:
    for result in PackageComparison:
        if skip_same and result is PackageComparison.SAME_BYTES:
            continue
        platforms = [package.platform for package in compared.packages if package.standing is result]
        if platforms and result not in {PackageComparison.ONLY_FIRST, PackageComparison.ONLY_SECOND}:
            mark = _PACKAGE_MARKS.get(result, "✗")
            suffix = "" if result is PackageComparison.SAME_BYTES else f": {platforms_named(platforms)}"
            yield f"{mark} {counted(len(platforms), 'package')}, {result.label}{suffix}"


def hash_lines(compared: RegistryComparison, *, skip_same: bool = False) -> Iterator[str]:
    for result in Likeness:
        hashes = [hash_ for hash_ in compared.hashes if hash_.standing is result]
        if not hashes or (skip_same and result is Likeness.SAME):
            continue
        if result is Likeness.SAME:
            yield f"✓ {counted(len(hashes), 'locked hash', 'locked hashes')}, identical at both registries"
        else:
            yield from (f"{MARKS[result]} {hash_line(hash_, compared)}" for hash_ in hashes)


def hash_line(moved: MovedHash, compared: RegistryComparison) -> str:
    verdicts = f"{moved.first} at {compared.first.host}, {moved.second} at {compared.second.host}"
    return f"{moved.locked.hash} (line {moved.locked.line}): {verdicts}"


def platforms_named(platforms: Iterable[Platform]) -> str:
    names = [str(platform) for platform in sorted(platforms)]
    more = f" and {len(names) - _NAMED} more" if len(names) > _NAMED else ""
    return f"{', '.join(names[:_NAMED])}{more}"
