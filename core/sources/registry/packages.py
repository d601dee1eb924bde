"""Verify a package against the origin registry's metadata and checksums.

A package is accepted if it matches both the response's `shasum` and its entry in an accepted SHA256SUMS file. This
establishes where it came from, not that it is safe.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.archives.facts import ArchiveFacts
from lockwarden.core.evidence.observations import Observation
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, Problem
from lockwarden.core.sources.package_content import (
    archive_doubt,
    archive_observations,
    archive_problems,
    archive_refusal,
)
from lockwarden.core.sources.registry.checks import client_refusal
from lockwarden.core.sources.registry.package_response import PlatformAnswer
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity


class ReceivedPackage(Struct, frozen=True, kw_only=True):
    """A downloaded or cached package with its metadata and checksums."""

    answer: PlatformAnswer
    listed: SignedSums
    conflicts: frozenset[str]
    """File names that have more than one checksum."""
    beyond: str = ""
    """Set if the package is only in an unsigned checksums file although the release has a signed one."""
    settings: ClientSettings
    source: str
    location: str
    """The URL without its query and userinfo."""
    zh: Hash
    size: int
    facts: ArchiveFacts | None
    """None if the package is not an archive."""
    flaw: str = ""
    computed_on: datetime | None = None
    """When a cached result was computed. None if the package was downloaded during this audit."""

    @property
    def names(self) -> frozenset[str]:
        """The file names for this platform in the checksums, falling back to the response's `filename`."""
        return self.listed.names_of.get(self.answer.platform) or frozenset({self.answer.metadata.filename})

    @property
    def beside(self) -> bool:
        """Whether the response's `filename` is a listed file other than this platform's package."""
        filename = self.answer.metadata.filename
        return filename not in self.names and filename in self.listed.sums.by_name

    @property
    def listed_hashes(self) -> frozenset[Hash]:
        """The package's hashes in the checksums file."""
        return frozenset().union(*(self.listed.sums.by_name.get(name, frozenset()) for name in self.names))

    @property
    def refused(self) -> str:
        """Why the package is not accepted as the registry's, or an empty string."""
        name = self.listed.document.name
        if self.zh.value != self.answer.digest:
            return "the package does not match the checksum in the registry's response"
        if self.listed.refused:
            return f"{name} was rejected: {self.listed.refused}"
        if not self.listed_hashes:
            return f"the package is not listed in {name}"
        if self.names & self.conflicts:
            return f"the registry lists several hashes for {min(self.names & self.conflicts)}"
        if self.zh not in self.listed_hashes:
            if self.beside:
                return f"{name} lists it as a different file, not as the {self.answer.platform} package"
            return f"the package does not match its checksum in {name}"
        return self.beyond

    @property
    def package_facts(self) -> PackageFacts:
        filename_hashes = self.listed.sums.by_name.get(self.answer.metadata.filename, frozenset())  # used by `init`
        matches = self.zh.value == self.answer.digest and self.zh in self.listed_hashes | filename_hashes
        return PackageFacts(
            platform=self.answer.platform,
            outcome=Outcome.ANSWERED,
            location=self.location,
            size=self.size,
            zh=self.zh,
            h1_archive=None if self.facts is None else self.facts.h1_archive,
            h1_directory=None if self.facts is None else self.facts.h1_directory,
            promised=frozenset({self.zh}) if matches else frozenset(),
            client_refusal=self._client_refusal,
            detail=self.refused or self.flaw or ("" if self.facts is None else archive_doubt(self.facts)),
        )

    @property
    def _client_refusal(self) -> str:
        rejection = client_refusal(self.answer, self.listed, self.settings, zh=self.zh, size=self.size)
        if rejection:
            return rejection
        if self.facts is None:
            return f"it is not a valid archive: {self.flaw}"
        return archive_refusal(self.facts, self.listed.address.type)

    def observations(self) -> Iterator[tuple[Hash, Observation]]:
        """Yield the computed hashes, marked as refused if the package is rejected."""
        return archive_observations(
            self.zh,
            self.facts,
            source=self.source,
            platform=self.answer.platform,
            location=self.location,
            computed_on=self.computed_on,
            refused=self.refused,
        )

    def problems(self) -> Iterator[Problem]:
        """Report mismatches between the metadata, checksums and package, and any archive anomalies."""
        for code, severity, message, hint in self._problems():
            yield Problem(code=code, severity=severity, message=message, hint=hint, source=self.source)
        if self.facts is not None:
            address = self.listed.address
            host = address.hostname.display
            # Messages name the host, while `Problem.source` remains the source's ID.
            for problem in archive_problems(self.facts, address.type, platform=self.answer.platform, source=host):
                yield replace(problem, source=self.source)

    def _problems(self) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        platform, name = self.answer.platform, self.listed.document.name
        digest, metadata = self.answer.digest, self.answer.metadata
        listed = sorted(hash_.value for hash_ in self.listed_hashes)
        mismatch_hint = (
            "compare with the publisher's release. The registry may be stale, or the release may have been "
            "republished or tampered with"
        )
        if not listed:
            yield (
                ProblemCode.PACKAGE_NOT_LISTED,
                Severity.ERROR,
                f"{name} has no hash for the {platform} package “{metadata.filename}”",
                (
                    "contact the registry's administrator. `init` needs an entry with this exact name, and no "
                    "signature covers the package"
                ),
            )
        elif metadata.filename not in self.listed.sums.by_name:
            yield (
                ProblemCode.PACKAGE_LISTED_OTHERWISE,
                Severity.WARNING,
                (
                    f"the registry names the {platform} package “{metadata.filename[:120]}”, but {name} "
                    "lists it under a different name"
                ),
                "contact the registry's administrator. `init` rejects the package unless the names match exactly",
            )
        if listed and digest and digest not in listed:
            file_note = f" (for a different file, “{metadata.filename[:120]}”)" if self.beside else ""
            yield (
                ProblemCode.SHASUM_CONTRADICTS_SUMS,
                Severity.ERROR,
                (
                    f"checksum mismatch for {platform}: the registry reports {digest}{file_note}, but {name} "
                    f"lists {' and '.join(listed)}. The package has {self.zh.value}"
                ),
                "contact the registry's administrator. `init` accepts this file because its name is in SHA256SUMS"
                if self.beside
                else mismatch_hint,
            )
        if digest and self.zh.value != digest and (not listed or digest in listed):
            yield (
                ProblemCode.PACKAGE_CONTRADICTS_SHASUM,
                Severity.ERROR,
                (
                    f"checksum mismatch: the {platform} package has SHA-256 {self.zh.value}, but the registry "
                    f"reports {digest}"
                ),
                self.flaw or mismatch_hint,
            )
        yield from self._size_problems()
        if self.facts is None:
            host = self.listed.address.hostname.display
            message = f"the {platform} package from {host} is not a valid archive: {self.flaw}"
            yield (ProblemCode.PACKAGE_NOT_AN_ARCHIVE, Severity.ERROR, message, "check what the download URL serves")

    def _size_problems(self) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
        claim = self.answer.metadata.packages.claim(self.answer.platform)
        if claim is not None and claim.size > 0 and claim.size != self.size:
            yield (
                ProblemCode.PACKAGE_SIZE_DIFFERS,
                Severity.ERROR,
                (
                    f"size mismatch: the registry reports {claim.size} bytes for the {claim.platform} package, "
                    f"but it has {self.size}"
                ),
                "ask the registry's administrator to re-index the package. OpenTofu rejects it",
            )


def answer_problems(answer: PlatformAnswer, settings: ClientSettings, *, source: str) -> Iterator[Problem]:
    """Report the problems in package metadata that need no download."""
    for code, severity, message, hint in _answer_problems(answer, settings):
        yield Problem(code=code, severity=severity, message=message, hint=hint, source=source)


def _answer_problems(
    answer: PlatformAnswer, settings: ClientSettings
) -> Iterator[tuple[ProblemCode, Severity, str, str]]:
    platform, metadata = answer.platform, answer.metadata
    contact_hint = "contact the registry's administrator"
    if answer.other_release:
        message = (
            f"requested {answer.type_name} {answer.version} for {platform}, but the registry returned "
            f"“{metadata.filename[:120]}”, which belongs to {answer.other_release[:80]}"
        )
        yield (
            ProblemCode.ANSWER_FOR_OTHER_RELEASE,
            Severity.ERROR,
            message,
            f"{contact_hint}. Lockwarden ignores this response and the files it links to",
        )
    if answer.other_target:
        message = f"requested {platform}, but the registry returned a package for {answer.other_target[:80]}"
        yield (
            ProblemCode.ANSWER_FOR_OTHER_PLATFORM,
            Severity.ERROR,
            message,
            f"{contact_hint}. `init` rejects this response",
        )
    elif answer.other_file:
        message = (
            f"requested {platform}, but the registry returned “{metadata.filename[:120]}”, the package for "
            f"{answer.other_file}"
        )
        hint = f"{contact_hint}. Lockwarden ignores this response, but `init` accepts it"
        yield (ProblemCode.ANSWER_FOR_OTHER_PLATFORM, Severity.ERROR, message, hint)
    if not answer.digest:
        message = f"the registry's response for {platform} has an invalid SHA-256 digest: “{metadata.shasum[:80]}”"
        yield (
            ProblemCode.ANSWER_WITHOUT_DIGEST,
            Severity.ERROR,
            message,
            f"{contact_hint}. `init` rejects this response",
        )
    if rejection := answer.protocol_refusal:
        message = f"`init` will reject the {platform} package: {rejection}"
        yield (ProblemCode.PROTOCOL_UNSUPPORTED, Severity.WARNING, message, "choose a newer version of the provider")
    if metadata.surplus_keys:
        message = f"the registry offers too many signing keys, so Lockwarden ignored the last {metadata.surplus_keys}"
        yield (ProblemCode.TOO_MANY_SIGNING_KEYS, Severity.WARNING, message, contact_hint)
    if settings.client is not Client.OPENTOFU or not metadata.packages.claims:
        return
    claim = metadata.packages.claim(platform)
    if claim is None:
        message = f"the registry's `packages` object has no entry for {platform}"
        yield (
            ProblemCode.PACKAGES_INCOMPLETE,
            Severity.WARNING,
            message,
            f"{contact_hint}. OpenTofu rejects this package",
        )
    elif claim.size <= 0:
        message = f"the registry's `packages` object has an invalid size for {platform}: {claim.size} bytes"
        yield (
            ProblemCode.PACKAGE_SIZE_INVALID,
            Severity.WARNING,
            message,
            f"{contact_hint}. OpenTofu rejects this package",
        )
