"""Offline checks on a single registry metadata file."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime
from itertools import pairwise
from typing import Final

from lockwarden.core.extras.backfill.metadata.findings import MetadataFinding
from lockwarden.core.extras.backfill.metadata.model import (
    EMPTY_DIGEST,
    EMPTY_H1,
    MetadataVersion,
    ProviderMetadata,
    Target,
)
from lockwarden.core.extras.backfill.metadata.plan import classify_version_coverage, urlsplit_or_none
from lockwarden.core.values import Hash, ProblemCode, Severity
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.text.amounts import format_count

SYSTEMS: Final = ("darwin", "freebsd", "linux", "windows", "openbsd", "solaris")
ARCHITECTURES: Final = ("386", "amd64", "arm", "arm64")
"""The only platforms that the registry indexes, in the order it writes them."""
PROTOCOLS: Final = frozenset({"1.0", "1.0.0", "4.0", "5.0", "6.0"})
_SHASUM_DIGITS: Final = 64
_DISCOVERED: Final = re.compile(r"(\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2})(\.\d{1,9})?Z\Z")
_REINDEX_HINT: Final = (
    "regenerate this version's metadata with the registry's tools, or correct the metadata file by hand"
)


class MetadataChecker:
    """Validates one provider's metadata."""

    def __init__(self, metadata: ProviderMetadata, *, namespace: str, name: str, now: datetime) -> None:
        """`now` is in UTC."""
        self.metadata = metadata
        self.namespace = namespace
        self.name = name
        self.now = now

    def check(self) -> Iterator[MetadataFinding]:
        """Yield all findings, in file order."""
        versions = self.metadata.listed_versions
        if not versions:
            yield MetadataFinding(
                code=ProblemCode.METADATA_RULE,
                severity=Severity.ERROR,
                message="the metadata file lists no provider versions",
                hint=_REINDEX_HINT,
            )
        yield from self._check_order()
        yield from self._check_coverage()
        for version_index, version in enumerate(versions):
            for code, severity, message, hint in self._check_version(version):
                yield MetadataFinding(code=code, severity=severity, message=message, hint=hint, version=version_index)
            for target_index, target in enumerate(version.packages):
                for code, severity, message, hint in self._check_target(version, target):
                    text = f"{version.version} {target.platform}: {message}"
                    yield MetadataFinding(
                        code=code,
                        severity=severity,
                        message=text,
                        hint=hint,
                        version=version_index,
                        target=target_index,
                    )

    def _check_order(self) -> Iterator[MetadataFinding]:
        parsed = [version.parsed_version for version in self.metadata.listed_versions]
        for version_index, (before, after) in enumerate(pairwise(parsed)):
            if before is not None and after is not None and before < after:
                yield MetadataFinding(
                    code=ProblemCode.METADATA_ORDER,
                    severity=Severity.WARNING,
                    message=f"version {after} is listed after {before}, but the newest version should come first",
                    version=version_index + 1,
                )
                return

    def _check_coverage(self) -> Iterator[MetadataFinding]:
        versions = self.metadata.listed_versions
        coverage = classify_version_coverage(versions)
        counts = Counter(coverage)
        incomplete = counts["unfilled"] + counts["partial"]
        if not incomplete:
            return
        trailing_unfilled = next(
            (index for index, state in enumerate(reversed(coverage)) if state != "unfilled"), len(coverage)
        )
        detail = f" ({counts['partial']} partly filled)" if counts["partial"] else ""
        if 1 < trailing_unfilled < len(coverage):
            detail += (
                ". `lockwarden registry backfill` may have been interrupted at version "
                f"{versions[-trailing_unfilled].version}"
            )
        yield MetadataFinding(
            code=ProblemCode.METADATA_UNFILLED,
            severity=Severity.WARNING,
            message=f"h1 hashes and sizes are missing for {incomplete} of "
            f"{format_count(len(versions), 'version')}{detail}",
            hint="run `lockwarden registry backfill` so that OpenTofu 1.12 and later can install these versions",
        )

    def _check_version(self, version: MetadataVersion) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        name = version.version
        if version.parsed_version is None or not re.match(r"\d+\.\d+\.\d+", name):
            yield (ProblemCode.METADATA_RULE, Severity.ERROR, f"“{name}” is not a semantic version", _REINDEX_HINT)
        for protocol in version.protocols or ():
            if protocol not in PROTOCOLS:
                yield (
                    ProblemCode.METADATA_RULE,
                    Severity.ERROR,
                    f"version {name} lists the unknown plugin protocol “{protocol}”",
                    _REINDEX_HINT,
                )
        if not version.packages:
            yield (
                ProblemCode.METADATA_RULE,
                Severity.ERROR,
                f"version {name} lists no platforms in `targets`, so it cannot be installed",
                _REINDEX_HINT,
            )
        yield from self._check_platforms(version)
        yield from _check_duplicate_hashes(version)
        yield from _check_release_urls(version)
        yield from self._check_discovered(version)

    def _check_platforms(self, version: MetadataVersion) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        platforms = [package.platform for package in version.packages]
        for platform in _find_duplicates(platforms):
            message = f"{version.version} lists {platform} more than once"
            yield (ProblemCode.METADATA_RULE, Severity.ERROR, message, _REINDEX_HINT)
        ranks = [_rank_platform(package) for package in version.packages]
        supported = [rank for rank in ranks if rank is not None]
        if supported != sorted(supported):
            message = f"the `targets` of version {version.version} are not in the registry's standard platform order"
            yield (ProblemCode.METADATA_ORDER, Severity.WARNING, message, "")

    def _check_discovered(self, version: MetadataVersion) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        text = version.discovered
        if text is None:
            return
        match = _DISCOVERED.match(text)
        try:
            timestamp = None if match is None else datetime.fromisoformat(match[1]).replace(tzinfo=UTC)
        except ValueError:
            timestamp = None
        if timestamp is None or timestamp > self.now:
            reason = "is not a valid UTC timestamp" if timestamp is None else "is in the future"
            message = f"{version.version}: `discovered` value “{text}” {reason}"
            yield (ProblemCode.METADATA_DISCOVERED, Severity.WARNING, message, "")

    def _check_target(
        self, version: MetadataVersion, target: Target
    ) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        if _rank_platform(target) is None:
            message = "the registry does not support this platform"
            yield (ProblemCode.METADATA_RULE, Severity.ERROR, message, _REINDEX_HINT)
        if not target.filename or not target.download_url.endswith(f"/{target.filename}"):
            message = "`download_url` does not end with the value of `filename`"
            yield (ProblemCode.METADATA_RULE, Severity.ERROR, message, _REINDEX_HINT)
        yield from self._check_names(version, target)
        yield from _check_hash_fields(target)

    def _check_names(
        self, version: MetadataVersion, target: Target
    ) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        stem, suffix = f"terraform-provider-{self.name}_", f"_{target.platform}.zip"
        expected = {f"{stem}{prefix}{version.version}{suffix}".lower() for prefix in ("", "v")}
        if target.filename.lower() not in expected:
            message = f"file name “{target.filename[:120]}” does not match this provider, version and platform"
            yield (ProblemCode.METADATA_PATH, Severity.WARNING, message, "")
        parts = urlsplit_or_none(target.download_url)
        if parts is None or parts.netloc.lower() != "github.com":
            return
        owner = "opentofu" if self.namespace.lower() == "hashicorp" else self.namespace.lower()
        repository = f"/{owner}/terraform-provider-{self.name}/".lower()
        if not parts.path.lower().startswith(repository):
            message = f"`download_url` is outside the expected repository, {repository.strip('/')}"
            yield (
                ProblemCode.METADATA_PATH,
                Severity.WARNING,
                message,
                "confirm that the repository in `download_url` belongs to the provider's publisher",
            )


def check_version_lists(metadata: ProviderMetadata, blacklisted: Iterable[str]) -> Iterator[MetadataFinding]:
    """Report published versions that are also blacklisted or recorded as failed."""
    indexes = {
        metadata_version.version: version_index
        for version_index, metadata_version in reversed([*enumerate(metadata.listed_versions)])
    }
    failed = {error.version.removeprefix("v") for error in metadata.versions_errors or ()}
    for version in sorted(failed & set(indexes)):
        yield MetadataFinding(
            code=ProblemCode.METADATA_LISTED,
            severity=Severity.NOTE,
            message=f"version {version} is published, but `versions_errors` still lists it as failed",
            version=indexes[version],
        )
    for version in sorted(set(blacklisted) & set(indexes)):
        yield MetadataFinding(
            code=ProblemCode.METADATA_LISTED,
            severity=Severity.WARNING,
            message=f"version {version} is on the registry's blacklist but is still published",
            hint="to stop publishing this version, remove it from the metadata file. Blacklisting does not "
            "remove a version that is already published",
            version=indexes[version],
        )


def check_metadata_format(key_anomalies: Sequence[str], *, canonical: bool) -> Iterator[MetadataFinding]:
    if not canonical:
        yield MetadataFinding(
            code=ProblemCode.METADATA_FORM,
            severity=Severity.WARNING,
            message="the metadata file is not in the registry's canonical JSON format",
            hint="reformat the metadata file in its own commit to keep later diffs small. `lockwarden registry "
            "backfill` keeps the existing formatting",
        )
    for message in key_anomalies:
        yield MetadataFinding(code=ProblemCode.METADATA_FORM, severity=Severity.WARNING, message=message)


def _check_hash_fields(target: Target) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
    hint = "download the package and recompute its `shasum`, `h1` and `size`"
    if not Hash(f"{ZH}:{target.shasum}").usable:
        expected = "64 characters long" if len(target.shasum) != _SHASUM_DIGITS else "a lower-case hexadecimal string"
        message = f"`shasum` is not {expected}, so `init` rejects the package"
        yield (ProblemCode.METADATA_HASH, Severity.ERROR, message, _REINDEX_HINT)
    if target.shasum == EMPTY_DIGEST or target.h1 == EMPTY_H1:
        message = (
            "`shasum` or `h1` is the hash of empty content, so the package was probably missing when it was hashed"
        )
        yield (ProblemCode.METADATA_EMPTY, Severity.ERROR, message, hint)
    if target.h1 and not (target.h1.startswith(f"{H1}:") and Hash(target.h1).usable):
        message = f"“{target.h1[:80]}” is not a valid h1 hash, so no package can match it"
        yield (ProblemCode.METADATA_HASH, Severity.ERROR, message, hint)
    if (target.size or 0) < 0:
        yield (ProblemCode.METADATA_HASH, Severity.ERROR, f"the package `size` is negative: {target.size}", hint)
    if target.is_half_filled:
        present, missing = ("h1", "size") if target.h1 else ("size", "h1")
        message = f"the package's `{present}` is set but `{missing}` is missing"
        yield (ProblemCode.METADATA_HASH, Severity.ERROR, message, hint)


def _check_duplicate_hashes(version: MetadataVersion) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
    for field_name, values in (
        ("shasum", [package.shasum for package in version.packages]),
        ("h1", [package.h1 for package in version.packages]),
    ):
        for value in _find_duplicates([digest for digest in values if digest]):
            message = f"two `targets` of version {version.version} have the same {field_name}, {value[:80]}"
            hint = (
                "correct the `targets` entry that points to the wrong package. Two platforms with the same "
                "hash can crash Terraform and OpenTofu"
            )
            yield (ProblemCode.METADATA_REPEATED, Severity.ERROR, message, hint)


def _check_release_urls(version: MetadataVersion) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
    urls = [*(package.download_url for package in version.packages), version.shasums_url, version.shasums_signature_url]
    directories = list(dict.fromkeys(url.rpartition("/")[0] for url in urls if url))
    if len(directories) > 1:
        message = (
            f"some download URLs of version {version.version} may belong to another release. The URLs point "
            f"to {len(directories)} different directories, including {directories[1][:200]}"
        )
        yield (
            ProblemCode.METADATA_RELEASE,
            Severity.WARNING,
            message,
            "correct any download URL that points to another version's release",
        )
    elif directories and version.version not in directories[0]:
        message = (
            f"the download URLs of version {version.version} do not contain the version number, so they may "
            f"belong to another release: {directories[0][:200]}"
        )
        yield (
            ProblemCode.METADATA_RELEASE,
            Severity.WARNING,
            message,
            "correct any download URL that points to another version's release",
        )


def _rank_platform(target: Target) -> tuple[int, int] | None:
    if target.os not in SYSTEMS or target.arch not in ARCHITECTURES:
        return None
    return SYSTEMS.index(target.os), ARCHITECTURES.index(target.arch)


def _find_duplicates(values: Iterable[str]) -> Iterator[str]:
    yield from (value for value, count in Counter(values).items() if count > 1)
