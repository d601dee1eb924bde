"""Build the `compare-registries` report for the text and Markdown formats."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.extras.compare.registry_comparison import (
    ComparedFile,
    ComparedHash,
    Likeness,
    PackageComparison,
    RegistryComparison,
    RegistryRelease,
)
from lockwarden.core.reports.model.concerns import ATTENTION_BY_EXIT_CODE
from lockwarden.core.reports.model.report import Item, Report, Section
from lockwarden.core.reports.text.conclusion import conclude
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import Platform
from lockwarden.core.values.text.amounts import format_count, summarize_names

_MARKS: Final = {Likeness.SAME: "✓", Likeness.OTHER: "✗", Likeness.UNKNOWN: "?"}
_PACKAGE_MARKS: Final = {PackageComparison.SAME_BYTES: "✓", PackageComparison.UNKNOWN: "?"}
_MAX_LISTED_PLATFORMS: Final = 6
_COMPARISON_LABELS: Final = {
    ExitCode.OK: "the registries match",
    ExitCode.FINDINGS: "the registries differ",
    ExitCode.INCOMPLETE: "the comparison is incomplete",
}


def build_comparison_report(files: Sequence[ComparedFile], exit_code: ExitCode) -> Report:
    addresses = {comparison.locked for file in files for comparison in file.comparisons}
    providers = format_count(len(addresses), "provider")
    conclusion = conclude(ATTENTION_BY_EXIT_CODE[exit_code], f"{providers} compared.")
    return Report(diagnostics=(), details=tuple(map(_build_section, files)), conclusion=conclusion)


def _build_section(file: ComparedFile) -> Section:
    skipped = (Item(f"· skipped {address}: not from either of the compared registries") for address in file.skipped)
    in_house = (Item(f"· skipped {address}: in-house") for address in file.in_house)
    return Section(f"{file.path}: {_describe_status(file)}", (*map(_build_item, file.comparisons), *skipped, *in_house))


def _describe_status(file: ComparedFile) -> str:
    if not file.comparisons:
        return "no locked provider comes from either of the compared registries"
    if file.exit_code is ExitCode.FINDINGS and not any(comparison.differs for comparison in file.comparisons):
        return "a registry serves a broken release"
    return _COMPARISON_LABELS[file.exit_code]


def _build_item(compared: RegistryComparison) -> Item:
    first, second = compared.first, compared.second
    if compared.availability is Likeness.SAME:
        details = [_format_platform_comparison(compared), _format_signer_comparison(compared)]
        details += _format_package_comparisons(compared)
    else:
        details = [_format_availability(first), _format_availability(second)]
    details += _format_hash_comparisons(compared)
    details += (*_format_faults(first), *_format_faults(second))
    return Item(f"{compared.locked} {compared.version}: {first.host} and {second.host}", details=tuple(details))


def _format_faults(release: RegistryRelease) -> Iterator[str]:
    """A fault usually repeats for every platform, so each code gets one line."""
    for code, count in Counter(fault.code for fault in release.faults).items():
        message = next(fault.message for fault in release.faults if fault.code is code)
        others = f" (and {count - 1} more)" if count > 1 else ""
        yield f"✗ {code} at {release.host}: {message}{others}"
    if unusable := release.unusable_packages:
        text = f"✗ `init` fails on {_format_platform_list(package.platform for package in unusable)} at {release.host}"
        yield text if release.faults else f"{text}: {unusable[0].client_refusal or unusable[0].detail}"
    if failed := release.failed_downloads:
        platforms = _format_platform_list(package.platform for package in failed)
        yield f"? could not download {platforms} from {release.host}: {failed[0].detail}"


def _format_availability(release: RegistryRelease) -> str:
    detail = f": {release.detail}" if release.detail else ""
    match release.outcome:
        case Outcome.ANSWERED:
            return f"✓ available on {release.host}"
        case Outcome.NOT_THERE:
            return f"✗ not found on {release.host}{detail}"
        case _:
            return f"? could not query {release.host}{detail}"


def _format_platform_comparison(compared: RegistryComparison) -> str:
    first, second = compared.first.platforms or frozenset(), compared.second.platforms or frozenset()
    if compared.platforms is Likeness.SAME:
        return f"✓ both registries list the same {format_count(len(first), 'platform')}"
    if compared.platforms is Likeness.UNKNOWN:
        return "? cannot compare platforms: at least one registry does not list them"
    differences = (
        f"only {host} has {_format_platform_list(extra)}"
        for host, extra in ((compared.first.host, first - second), (compared.second.host, second - first))
        if extra
    )
    return f"✗ different platforms: {'; '.join(differences)}"


def _format_signer_comparison(compared: RegistryComparison) -> str:
    first, second = (", ".join(sorted(registry.signers)) or "none" for registry in (compared.first, compared.second))
    if compared.signers is Likeness.SAME:
        return (
            f"✓ the same signers at both registries: {first}"
            if compared.first.signers
            else "· no signers to compare: neither registry has a signature that Lockwarden accepts"
        )
    return f"✗ different signers: {first} at {compared.first.host}, {second} at {compared.second.host}"


def _format_package_comparisons(compared: RegistryComparison) -> Iterator[str]:
    for result in PackageComparison:
        platforms = [package.platform for package in compared.packages if package.result is result]
        if platforms and result not in {PackageComparison.ONLY_FIRST, PackageComparison.ONLY_SECOND}:
            mark = _PACKAGE_MARKS.get(result, "✗")
            suffix = "" if result is PackageComparison.SAME_BYTES else f": {_format_platform_list(platforms)}"
            yield f"{mark} {format_count(len(platforms), 'package')}, {result.label}{suffix}"


def _format_hash_comparisons(compared: RegistryComparison) -> Iterator[str]:
    for result in Likeness:
        hashes = [hash_ for hash_ in compared.hashes if hash_.result is result]
        if not hashes:
            continue
        if result is Likeness.SAME:
            yield f"✓ {format_count(len(hashes), 'locked hash', 'locked hashes')} valid at both registries"
        else:
            yield from (f"{_MARKS[result]} {_format_hash_verdicts(hash_, compared)}" for hash_ in hashes)


def _format_hash_verdicts(hash_: ComparedHash, compared: RegistryComparison) -> str:
    verdicts = f"{hash_.first} at {compared.first.host}, {hash_.second} at {compared.second.host}"
    return f"{hash_.locked.hash} (line {hash_.locked.line}): {verdicts}"


def _format_platform_list(platforms: Iterable[Platform]) -> str:
    return summarize_names(sorted(platforms), _MAX_LISTED_PLATFORMS)
