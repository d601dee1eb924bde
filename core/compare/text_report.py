"""Text output of `compare-registries`. The caller must escape control characters."""

from collections.abc import Iterable, Iterator
from typing import Final

from lockwarden.core.compare.registry_comparison import (
    ComparedFile,
    ComparedHash,
    Likeness,
    PackageComparison,
    RegistryComparison,
    RegistryRelease,
)
from lockwarden.core.evidence.source_answers import Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.platforms import Platform

MARKS: Final = {Likeness.SAME: "✓", Likeness.OTHER: "✗", Likeness.UNKNOWN: "?"}
_PACKAGE_MARKS: Final = {PackageComparison.SAME_BYTES: "✓", PackageComparison.UNKNOWN: "?"}
_MAX_LISTED_PLATFORMS: Final = 6
COMPARISON_LABELS: Final = {
    ExitCode.OK: "the registries match",
    ExitCode.FINDINGS: "the registries differ",
    ExitCode.INCOMPLETE: "the comparison is incomplete",
}


def render_registries_text(files: Iterable[ComparedFile]) -> Iterator[str]:
    for number, file in enumerate(files):
        if number:
            yield ""
        if not file.comparisons:
            yield f"{file.path}: no providers from the compared registries"
        else:
            yield f"{file.path}: {COMPARISON_LABELS[file.exit_code]}"
        for comparison in file.comparisons:
            yield from (f"  {line}" for line in _render_comparison(comparison))
        for address in file.skipped:
            yield f"  · skipped {address}: it belongs to another registry"


def _render_comparison(compared: RegistryComparison) -> Iterator[str]:
    first, second = compared.first, compared.second
    yield f"{compared.locked} {compared.version}: {first.host} and {second.host}"
    if compared.availability is not Likeness.SAME:
        yield from (f"  {format_availability(registry)}" for registry in (first, second))
    else:
        yield f"  {format_platform_comparison(compared)}"
        yield f"  {format_signer_comparison(compared)}"
        yield from (f"  {line}" for line in format_package_comparisons(compared))
    yield from (f"  {line}" for line in format_hash_comparisons(compared))


def format_availability(release: RegistryRelease) -> str:
    detail = f": {release.detail}" if release.detail else ""
    match release.outcome:
        case Outcome.ANSWERED:
            return f"✓ available on {release.host}"
        case Outcome.NOT_THERE:
            return f"✗ not found on {release.host}{detail}"
        case _:
            return f"? could not query {release.host}{detail}"


def format_platform_comparison(compared: RegistryComparison) -> str:
    first, second = compared.first.platforms or frozenset(), compared.second.platforms or frozenset()
    if compared.platforms is Likeness.SAME:
        return f"✓ the same {format_count(len(first), 'platform')}"
    if compared.platforms is Likeness.UNKNOWN:
        return "? a registry does not list its platforms"
    differences = (
        f"only {host} has {format_platform_list(extra)}"
        for host, extra in ((compared.first.host, first - second), (compared.second.host, second - first))
        if extra
    )
    return f"✗ different platforms: {'; '.join(differences)}"


def format_signer_comparison(compared: RegistryComparison) -> str:
    first, second = (", ".join(sorted(registry.signers)) or "none" for registry in (compared.first, compared.second))
    if compared.signers is Likeness.SAME:
        return (
            f"✓ the same signers: {first}" if compared.first.signers else "· no accepted signature at either registry"
        )
    return f"✗ different signers: {first} at {compared.first.host}, {second} at {compared.second.host}"


def format_package_comparisons(compared: RegistryComparison, *, skip_same: bool = False) -> Iterator[str]:
    for result in PackageComparison:
        if skip_same and result is PackageComparison.SAME_BYTES:
            continue
        platforms = [package.platform for package in compared.packages if package.result is result]
        if platforms and result not in {PackageComparison.ONLY_FIRST, PackageComparison.ONLY_SECOND}:
            mark = _PACKAGE_MARKS.get(result, "✗")
            suffix = "" if result is PackageComparison.SAME_BYTES else f": {format_platform_list(platforms)}"
            yield f"{mark} {format_count(len(platforms), 'package')}, {result.label}{suffix}"


def format_hash_comparisons(compared: RegistryComparison, *, skip_same: bool = False) -> Iterator[str]:
    for result in Likeness:
        hashes = [hash_ for hash_ in compared.hashes if hash_.result is result]
        if not hashes or (skip_same and result is Likeness.SAME):
            continue
        if result is Likeness.SAME:
            yield f"✓ {format_count(len(hashes), 'locked hash', 'locked hashes')}, identical at both registries"
        else:
            yield from (f"{MARKS[result]} {format_hash_verdicts(hash_, compared)}" for hash_ in hashes)


def format_hash_verdicts(hash_: ComparedHash, compared: RegistryComparison) -> str:
    verdicts = f"{hash_.first} at {compared.first.host}, {hash_.second} at {compared.second.host}"
    return f"{hash_.locked.hash} (line {hash_.locked.line}): {verdicts}"


def format_platform_list(platforms: Iterable[Platform]) -> str:
    names = [str(platform) for platform in sorted(platforms)]
    more = f" and {len(names) - _MAX_LISTED_PLATFORMS} more" if len(names) > _MAX_LISTED_PLATFORMS else ""
    return f"{', '.join(names[:_MAX_LISTED_PLATFORMS])}{more}"
