"""The result of `fill-mirror`, and its text and JSON reports."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import Literal

from msgspec import Struct

from lockwarden.core.reports.mirror_platforms import LockedUse, PlatformStatus, list_unlocked_paths
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import SourceJson, ToolJson, encode_hash
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.coverage import collect_findings_with_coverage
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.mirrors.selection import FillStatus
from lockwarden.core.values import Hash, Platform, ProviderAddress, Severity, Version
from lockwarden.core.values.text.amounts import format_count, format_size, summarize_names

_MAX_EXAMPLES = 3
_LABELS = {
    FillStatus.COPIED: "copied",
    FillStatus.REPLACED: "replaced",
    FillStatus.PRESENT: "already present",
    FillStatus.SKIPPED: "skipped",
    FillStatus.CONFLICT: "in conflict",
    FillStatus.FAILED: "not written",
}
_DRY_RUN_LABELS = _LABELS | {FillStatus.COPIED: "to copy", FillStatus.REPLACED: "to replace"}


class MirroredPackage(Struct, frozen=True, kw_only=True):
    """The result for one package. With `dry_run`, the expected result."""

    provider: ProviderAddress
    version: Version
    platform: Platform
    status: FillStatus
    reason: str = ""
    """Why the package was not copied or verified."""
    is_kept: bool = False
    """Whether the package could not be checked, but the mirror already has an archive that matches the lock file."""
    path: str = ""
    """This and the remaining fields are set only if the mirror has the verified package."""
    size: int = 0
    h1: Hash | None = None
    zh: Hash | None = None


class FilledMirror(Struct, frozen=True, kw_only=True):
    run: RunResult
    """The audit, with errors for the packages that are not in the mirror. It determines the exit code."""
    output: str
    dry_run: bool
    packages: tuple[MirroredPackage, ...]
    platforms: tuple[PlatformStatus, ...]
    partly_read: tuple[str, ...]
    """The lock files whose roots may require more providers, for example through a remote module."""

    @property
    def installable_platforms(self) -> tuple[Platform, ...]:
        """The platforms on which every root can install its providers from the mirror, and no package has failed."""
        if list_unlocked_paths(self.run):
            return ()
        return tuple(status.platform for status in self.platforms if not status.missing and not status.failed)

    @property
    def has_failed_packages(self) -> bool:
        """Whether `init` can install a package that did not pass."""
        return any(status.failed for status in self.platforms)

    @property
    def size(self) -> int:
        """The bytes of all locked packages in the mirror."""
        return sum(package.size for package in self.packages)

    @property
    def kept_count(self) -> int:
        return sum(package.is_kept for package in self.packages)

    @property
    def copied_size(self) -> int:
        return sum(package.size for package in self.packages if package.status.is_written)


def summarize_mirror(mirror: FilledMirror) -> Iterator[str]:
    """Yield unescaped lines: one for each release and outcome, then the totals."""
    labels = _DRY_RUN_LABELS if mirror.dry_run else _LABELS
    groups: defaultdict[tuple[str, FillStatus, str], list[MirroredPackage]] = defaultdict(list)
    for package in mirror.packages:
        if package.status is not FillStatus.PRESENT:
            groups[f"{package.provider} {package.version}", package.status, package.reason].append(package)
    for (release, status, reason), packages in groups.items():
        platforms = ", ".join(str(package.platform) for package in packages)
        if status.is_written:
            yield f"+ {release}: {platforms} {labels[status]} ({_format_total(packages)})"
        elif all(package.is_kept for package in packages):
            yield f"? {release}: {platforms} kept unverified"
        else:
            yield f"✗ {release}: {platforms} {labels[status]}, because {reason}"

    counts = Counter(package.status for package in mirror.packages if not package.is_kept)
    totals = [f"{format_count(counts[status], 'package')} {labels[status]}" for status in FillStatus if counts[status]]
    size = f" Total size: {format_size(mirror.size)}."
    if mirror.kept_count:
        totals.append(f"{format_count(mirror.kept_count, 'package')} kept unverified")
    if mirror.kept_count or mirror.has_failed_packages:
        size = ""  # It would leave out those packages.
    note = " Nothing was written (dry run)." if mirror.dry_run else ""
    yield f"{mirror.output}: {', '.join(totals) or 'no packages'}.{size}{note}"


def _format_total(packages: Iterable[MirroredPackage]) -> str:
    return format_size(sum(package.size for package in packages))


def summarize_platforms(mirror: FilledMirror) -> Iterator[str]:
    """Yield unescaped lines: what each platform lacks, where the mirror is complete, and what it should not have."""
    for status in mirror.platforms:
        if status.missing:
            releases = summarize_names(map(_describe_missing, status.missing), _MAX_EXAMPLES)
            yield f"Missing for {status.platform}: {releases}."
    if unlocked := list_unlocked_paths(mirror.run):
        yield f"Missing for every platform: providers that are not locked ({summarize_names(unlocked, _MAX_EXAMPLES)})."
    if mirror.kept_count:
        kept = format_count(mirror.kept_count, "package in the mirror matches", "packages in the mirror match")
        yield f"Not verified: {kept} the lock files, but could not be checked against the sources."
    if mirror.partly_read:
        paths = summarize_names(mirror.partly_read, _MAX_EXAMPLES)
        yield (
            f"Not checked: whether modules or files that were not read require more providers ({paths}). "
            "Run `lockwarden check --fetch-modules`."
        )
    yield from _describe_complete_platforms(mirror)
    yield from _describe_failed_packages(mirror)


def _describe_complete_platforms(mirror: FilledMirror) -> Iterator[str]:
    can_install, is_missing = "can install", "is missing"
    if mirror.dry_run:
        can_install, is_missing = "would be able to install", "would be missing"
    platforms = summarize_names(mirror.installable_platforms, None)
    if not platforms:
        # A root can install a package that has failed, so this sentence would be false beside one.
        if not mirror.has_failed_packages:
            yield f"There is no platform on which every checked root {can_install} its providers from the mirror."
    elif mirror.run.exit_code in {ExitCode.OK, ExitCode.INCOMPLETE}:
        providers = "its locked providers" if mirror.partly_read else "its providers"
        yield f"Every checked root {can_install} {providers} from the mirror on {platforms}."
    else:
        # A failed report must not end like one that has passed.
        yield f"The run failed, although no locked package {is_missing} for {platforms}."


def _describe_failed_packages(mirror: FilledMirror) -> Iterator[str]:
    platforms: defaultdict[LockedUse, list[Platform]] = defaultdict(list)
    for status in mirror.platforms:
        for release in status.failed:
            platforms[release].append(status.platform)
    for release, names in platforms.items():
        yield (
            f"Still in the mirror: {release.provider} {release.version} for {summarize_names(names, None)}. "
            f"It did not pass in {summarize_names(release.paths, 1)}, but `init` can install it."
        )


def _describe_missing(release: LockedUse) -> str:
    return f"{release.provider} {release.version} ({summarize_names(release.paths, 1)})"


class MirroredPackageJson(Struct, frozen=True, kw_only=True):
    """The package of one provider version for one platform."""

    provider: str
    version: str
    platform: str
    status: FillStatus
    """The package is in the mirror if it is `copied`, `replaced` or `present`.

    A `skipped` package was not verified. With `conflict`, the mirror has another build. `failed` is a write error.
    """
    reason: str
    """Why the package was not copied or verified. Otherwise empty."""
    path: str | None
    """The archive in the mirror. Null unless the mirror has the verified package, as are `h1` and `zh`."""
    size: int
    """The archive's size in bytes, or 0 unless the mirror has the verified package."""
    h1: str | None
    zh: str | None


class MirrorFindingJson(Struct, frozen=True, kw_only=True):
    """An error, warning or note about a lock file."""

    code: str
    """A stable identifier, described in docs/problem-codes.md."""
    severity: Severity
    path: str
    line: int | None
    provider: str | None
    message: str
    details: list[str]
    """Reasons and hints."""


class MissingPackageJson(Struct, frozen=True, kw_only=True):
    """A package that some lock files need, and that the mirror lacks or has in a build that they do not accept."""

    provider: str
    version: str
    platform: str
    paths: list[str]
    """The lock files."""


class FailedPackageJson(Struct, frozen=True, kw_only=True):
    """A package in the mirror that did not pass for some lock files, although `init` installs it for them."""

    provider: str
    version: str
    platform: str
    paths: list[str]
    """The lock files."""


class MirrorJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden fill-mirror --format json`."""

    schema: Literal["lockwarden.mirror/1"] = "lockwarden.mirror/1"
    exit_code: ExitCode
    """0 passed, 1 findings, 2 unreadable lock file or write error, 3 verification incomplete."""
    output: str
    dry_run: bool
    """If true, nothing was written, and the other fields are a preview."""
    size: int
    """The bytes of all listed packages that are in the mirror and were verified."""
    copied_size: int
    """The bytes of the packages that were copied or replaced."""
    sources: list[SourceJson]
    packages: list[MirroredPackageJson]
    installable_platforms: list[str]
    """The platforms on which every root can install from the mirror. Empty if a known requirement is not locked.

    A platform with a package in `still_in_mirror` is left out.
    """
    missing: list[MissingPackageJson]
    """The packages that are missing for the other platforms."""
    still_in_mirror: list[FailedPackageJson] = []
    """The packages that did not pass, as after a denial, but that `init` can install from the mirror."""
    partly_read: list[str]
    """The lock files whose roots may require more providers, for example through a remote module."""
    findings: list[MirrorFindingJson]
    tool: ToolJson


def render_mirror_json(mirror: FilledMirror, *, version: str) -> str:
    packages = [
        MirroredPackageJson(
            provider=str(package.provider),
            version=str(package.version),
            platform=str(package.platform),
            status=package.status,
            reason=package.reason,
            path=package.path or None,
            size=package.size,
            h1=encode_hash(package.h1),
            zh=encode_hash(package.zh),
        )
        for package in mirror.packages
    ]
    findings = [
        MirrorFindingJson(
            code=located.finding.code,
            severity=located.finding.severity,
            path=located.path,
            line=located.finding.line,
            provider=None if located.provider is None else str(located.provider.address),
            message=located.finding.message,
            details=list(located.finding.lines),
        )
        for located in collect_findings_with_coverage(mirror.run)
    ]
    missing = [
        MissingPackageJson(
            provider=str(release.provider),
            version=str(release.version),
            platform=str(status.platform),
            paths=list(release.paths),
        )
        for status in mirror.platforms
        for release in status.missing
    ]
    failed = [
        FailedPackageJson(
            provider=str(release.provider),
            version=str(release.version),
            platform=str(status.platform),
            paths=list(release.paths),
        )
        for status in mirror.platforms
        for release in status.failed
    ]
    return format_json(
        MirrorJson(
            exit_code=mirror.run.exit_code,
            output=mirror.output,
            dry_run=mirror.dry_run,
            size=mirror.size,
            copied_size=mirror.copied_size,
            sources=[SourceJson.from_source(source) for source in mirror.run.sources],
            packages=packages,
            installable_platforms=list(map(str, mirror.installable_platforms)),
            missing=missing,
            still_in_mirror=failed,
            partly_read=list(mirror.partly_read),
            findings=findings,
            tool=ToolJson(version=version),
        )
    )
