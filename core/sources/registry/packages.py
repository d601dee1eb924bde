"""Verify a package against the origin registry's metadata and checksums.

A package is accepted if it matches both the response's `shasum` and its entry in an accepted SHA256SUMS file. This
establishes where it came from, not that it is safe.
"""

from collections.abc import Iterator
from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.archives.facts import ArchiveFacts
from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts
from lockwarden.core.sources.package_content import (
    describe_exceeded_limit,
    find_archive_problems,
    find_archive_rejection,
    iter_archive_observations,
)
from lockwarden.core.sources.registry.checks import PACKAGES_READERS, find_client_rejection
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values import Client, ClientSettings, Hash, ProblemCode, Severity
from lockwarden.core.values.problem import Problem


class ReceivedPackage(Struct, frozen=True, kw_only=True):
    """A downloaded or cached package with its metadata and checksums."""

    response: PackageResponse
    checksums: SignedSums
    conflicts: frozenset[str]
    """File names that have more than one checksum."""
    unsigned_rejection: str = ""
    """Set if the package is only in an unsigned checksums file although the release has a signed one."""
    settings: ClientSettings
    source: str
    location: str
    """The URL without its query and userinfo."""
    zh: Hash
    size: int
    facts: ArchiveFacts | None
    """None if the package is not an archive."""
    archive_error: str = ""
    computed_on: datetime | None = None
    """When a cached result was computed. None if the package was downloaded during this audit."""

    @property
    def names(self) -> frozenset[str]:
        """The file names for this platform in the checksums, falling back to the response's `filename`."""
        platform, filename = self.response.platform, self.response.metadata.filename
        listed = self.checksums.names_by_platform.get(platform)
        if not listed or self.checksums.may_be_edition(filename, platform):
            return frozenset({filename})
        return frozenset(listed)

    @property
    def refers_to_other_file(self) -> bool:
        """Whether the response's `filename` is a listed file other than this platform's package."""
        filename = self.response.metadata.filename
        return filename not in self.names and filename in self.checksums.sums.by_name

    @property
    def listed_hashes(self) -> frozenset[Hash]:
        """The package's hashes in the checksums file."""
        return frozenset().union(*(self.checksums.sums.by_name.get(name, frozenset()) for name in self.names))

    @property
    def rejection(self) -> str:
        """Why the package is not accepted as the registry's, or an empty string."""
        name = self.checksums.document.name
        if self.zh.value != self.response.digest:
            return "the package does not match the checksum in the registry's response"
        if self.checksums.rejection:
            return f"{name} was rejected: {self.checksums.rejection}"
        if not self.listed_hashes:
            return f"the package is not listed in {name}"
        if self.names & self.conflicts:
            return f"the registry lists conflicting checksums for {min(self.names & self.conflicts)}"
        if self.zh not in self.listed_hashes:
            if self.refers_to_other_file:
                return (
                    f"the registry's response and {name} disagree about which file is the "
                    f"{self.response.platform} package"
                )
            return f"the package does not match its checksum in {name}"
        return self.unsigned_rejection

    @property
    def package_facts(self) -> PackageFacts:
        filename_hashes = self.checksums.sums.by_name.get(
            self.response.metadata.filename, frozenset()
        )  # used by `init`
        matches = self.zh.value == self.response.digest and self.zh in self.listed_hashes | filename_hashes
        return PackageFacts(
            platform=self.response.platform,
            outcome=Outcome.ANSWERED,
            location=self.location,
            size=self.size,
            zh=self.zh,
            h1_archive=None if self.facts is None else self.facts.h1_archive,
            h1_directory=None if self.facts is None else self.facts.h1_directory,
            unpacked=None if self.facts is None else self.facts.unpacked,
            promised=frozenset({self.zh}) if matches else frozenset(),
            client_refusal=self._client_rejection,
            detail=self.rejection
            or self.archive_error
            or ("" if self.facts is None else describe_exceeded_limit(self.facts)),
        )

    @property
    def _client_rejection(self) -> str:
        rejection = find_client_rejection(self.response, self.checksums, self.settings, zh=self.zh, size=self.size)
        if rejection:
            return rejection
        if self.facts is None:
            return f"the package is not a valid archive: {self.archive_error}"
        return find_archive_rejection(self.facts, self.checksums.address.type)

    def iter_observations(self) -> Iterator[tuple[Hash, Observation]]:
        """Yield the computed hashes, marked as refused if the package is rejected."""
        return iter_archive_observations(
            self.zh,
            self.facts,
            source=self.source,
            platform=self.response.platform,
            location=self.location,
            computed_on=self.computed_on,
            refused=self.rejection,
        )

    def iter_problems(self) -> Iterator[Problem]:
        """Report mismatches between the metadata, checksums and package, and any archive anomalies."""
        platform = str(self.response.platform)
        for code, severity, message, hint in self._find_mismatches():
            yield Problem(
                code=code, severity=severity, message=message, hint=hint, source=self.source, subject=platform
            )
        if self.facts is not None:
            address = self.checksums.address
            host = address.hostname.display
            # Messages name the host, while `Problem.source` remains the source's ID.
            for problem in find_archive_problems(
                self.facts, address.type, platform=self.response.platform, source=host
            ):
                yield replace(problem, source=self.source)

    def _find_mismatches(self) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        platform, name = self.response.platform, self.checksums.document.name
        digest, metadata = self.response.digest, self.response.metadata
        listed = sorted(hash_.value for hash_ in self.listed_hashes)
        mismatch_hint = (
            "compare the checksums with those on the publisher's release page. The registry may be out of "
            "date, or the release may have been republished or tampered with"
        )
        if not listed:
            yield (
                ProblemCode.PACKAGE_NOT_LISTED,
                Severity.ERROR,
                f"{name} has no hash for the {platform} package “{metadata.filename}”",
                (
                    "ask the registry's administrator why the package is missing from SHA256SUMS. No "
                    "signature covers the package, and `init` rejects it"
                ),
            )
        elif metadata.filename not in self.checksums.sums.by_name:
            yield (
                ProblemCode.PACKAGE_LISTED_OTHERWISE,
                Severity.WARNING,
                (
                    f"the registry names the {platform} package “{metadata.filename[:120]}”, but {name} "
                    "lists it under a different name"
                ),
                (
                    "ask the registry's administrator to use the file name from SHA256SUMS. `init` rejects the "
                    "package unless the names match exactly"
                ),
            )
        if listed and digest and digest not in listed:
            file_note = f" (for a different file, “{metadata.filename[:120]}”)" if self.refers_to_other_file else ""
            yield (
                ProblemCode.SHASUM_CONTRADICTS_SUMS,
                Severity.ERROR,
                (
                    f"checksum mismatch for {platform}: the registry reports {digest}{file_note}, but {name} "
                    f"lists {' and '.join(listed)}. The package's actual checksum is {self.zh.value}"
                ),
                (
                    "ask the registry's administrator to serve the right file for this platform. `init` may "
                    "accept the wrong file because SHA256SUMS lists it too"
                )
                if self.refers_to_other_file
                else mismatch_hint,
            )
        # A stale checksum explains the mismatch only if the package is the one in the checksums file.
        has_stale_checksum = digest not in listed and self.zh.value in listed
        if digest and self.zh.value != digest and not has_stale_checksum:
            yield (
                ProblemCode.PACKAGE_CONTRADICTS_SHASUM,
                Severity.ERROR,
                (
                    f"checksum mismatch: the {platform} package has SHA-256 {self.zh.value}, but the registry "
                    f"reports {digest}"
                ),
                self.archive_error or mismatch_hint,
            )
        yield from self._check_size()
        if self.facts is None:
            host = self.checksums.address.hostname.display
            message = f"the {platform} package from {host} is not a valid archive: {self.archive_error}"
            yield (
                ProblemCode.PACKAGE_NOT_AN_ARCHIVE,
                Severity.ERROR,
                message,
                (
                    "inspect the file at the download URL. If it is not a zip archive, report it to the registry's "
                    "administrator"
                ),
            )

    def _check_size(self) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        claim = self.response.metadata.packages.get_claim(self.response.platform)
        if claim is not None and claim.size > 0 and claim.size != self.size:
            yield (
                ProblemCode.PACKAGE_SIZE_DIFFERS,
                Severity.ERROR,
                (
                    f"size mismatch: the registry reports {claim.size} bytes for the {claim.platform} "
                    f"package, but its actual size is {self.size} bytes"
                ),
                (
                    "ask the registry's administrator why the package does not have the listed size. OpenTofu "
                    "rejects the package"
                ),
            )


def find_response_problems(response: PackageResponse, settings: ClientSettings, *, source: str) -> Iterator[Problem]:
    """Report the problems in package metadata that need no download."""
    for code, severity, message, hint in _check_response(response, settings):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def _check_response(
    response: PackageResponse, settings: ClientSettings
) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
    platform, metadata = response.platform, response.metadata
    contact_hint = "ask the registry's administrator to correct the package metadata"
    if response.other_release:
        message = (
            f"requested {response.type_name} {response.version} for {platform}, but the registry returned "
            f"“{metadata.filename[:120]}”, a file from release {response.other_release[:80]}"
        )
        yield (
            ProblemCode.ANSWER_FOR_OTHER_RELEASE,
            Severity.ERROR,
            message,
            f"{contact_hint}. Files from the wrong release cannot confirm any hash",
        )
    if response.other_target:
        message = f"requested {platform}, but the registry returned a package for {response.other_target[:80]}"
        yield (
            ProblemCode.ANSWER_FOR_OTHER_PLATFORM,
            Severity.ERROR,
            message,
            f"{contact_hint}. `init` rejects a package for another platform",
        )
    elif response.other_file:
        message = (
            f"requested {platform}, but the registry returned “{metadata.filename[:120]}”, the package for "
            f"{response.other_file}"
        )
        hint = (
            f"{contact_hint}. `init` accepts the package even though it is for the wrong platform. Lockwarden "
            "ignores it"
        )
        yield (ProblemCode.ANSWER_FOR_OTHER_PLATFORM, Severity.ERROR, message, hint)
    if not response.digest:
        message = f"the registry's response for {platform} has an invalid SHA-256 digest: “{metadata.shasum[:80]}”"
        yield (
            ProblemCode.ANSWER_WITHOUT_DIGEST,
            Severity.ERROR,
            message,
            f"{contact_hint}. `init` rejects a package without a valid checksum",
        )
    if rejection := response.protocol_rejection:
        message = f"`init` will reject the {platform} package: {rejection}"
        yield (
            ProblemCode.PROTOCOL_UNSUPPORTED,
            Severity.WARNING,
            message,
            "choose a version of the provider that uses a supported plugin protocol",
        )
    if metadata.surplus_keys:
        message = f"the registry offers too many signing keys, so Lockwarden ignored the last {metadata.surplus_keys}"
        yield (ProblemCode.TOO_MANY_SIGNING_KEYS, Severity.WARNING, message, contact_hint)
    if settings.client is not Client.OPENTOFU or not metadata.packages.claims:
        return
    claim = metadata.packages.get_claim(platform)
    if claim is None:
        message = f"the registry's response has no entry for {platform} in its `packages` field"
        yield (
            ProblemCode.PACKAGES_INCOMPLETE,
            Severity.WARNING,
            message,
            f"{contact_hint}. Until then, {PACKAGES_READERS} reject this package",
        )
    elif claim.size <= 0:
        message = f"the registry reports an invalid size for the {platform} package: {claim.size} bytes"
        yield (
            ProblemCode.PACKAGE_SIZE_INVALID,
            Severity.WARNING,
            message,
            f"{contact_hint}. Until then, {PACKAGES_READERS} reject this package",
        )
