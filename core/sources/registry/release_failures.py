"""Describe the requests for a release that failed, and the responses that rule out a download."""

from collections.abc import Iterator
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts
from lockwarden.core.sources.missing_release import describe_source_error
from lockwarden.core.sources.registry.checks import find_metadata_rejection
from lockwarden.core.sources.registry.checksum_coverage import ChecksumCoverage
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.packages import find_response_problems
from lockwarden.core.values import ClientSettings, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import LOCKWARDEN_ONLY_FAILURES, BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.problem import Problem

_INTERRUPTED_TRANSFERS: Final = frozenset({ProblemCode.SHORT_BODY, ProblemCode.NOT_CONTINUED})
_PREVENTS_DOWNLOAD: Final = frozenset({ProblemCode.PROTOCOL_UNSUPPORTED, ProblemCode.ANSWER_FOR_OTHER_RELEASE})
_PER_PLATFORM_STAGES: Final = frozenset({Stage.METADATA, Stage.PACKAGE})


class ReleaseFailures(Struct, frozen=True, kw_only=True):
    """Turns one release's failures into package results (`describe_…`) and problems (`report_…`).

    A package result and a problem with the same `Cause` are reported once.
    """

    source: str
    address: ProviderAddress
    version: Version
    settings: ClientSettings

    def describe_unusable_response(self, response: PackageResponse) -> PackageFacts | None:
        """Return the result for a package that its metadata rules out, or None if the metadata is usable."""
        client_refusal = find_metadata_rejection(response, self.settings)
        # `init` accepts a file that is named after another release or platform. Lockwarden does not.
        other_package = response.other_release or response.other_file
        if client_refusal:
            detail = client_refusal
        elif other_package:
            detail = f"the registry returned the package for {other_package[:80]} instead of the requested package"
        else:
            return None
        return PackageFacts(
            platform=response.platform,
            outcome=Outcome.NO_ANSWER,
            client_refusal=client_refusal,
            detail=detail,
            cause=self._identify_unusable_response(response.platform),
        )

    def describe_failed_request(self, platform: Platform, error: SourceError, *, is_absent: bool) -> PackageFacts:
        """Return the result for a package whose metadata, checksums or archive could not be fetched."""
        package = PackageFacts(
            platform=platform,
            outcome=Outcome.NO_ANSWER,
            detail=error.message,
            cause=self._identify_failed_request(platform, error),
            hint=error.hint,
        )
        if is_absent:
            package = replace(package, outcome=Outcome.NOT_THERE)
        if _would_fail_init(error):
            package = replace(package, client_refusal=error.message)
        return package

    def report_response(self, response: PackageResponse) -> Iterator[Problem]:
        """Yield the problems in a platform's metadata."""
        for problem in find_response_problems(response, self.settings, source=self.source):
            if problem.code in _PREVENTS_DOWNLOAD:
                yield replace(problem, cause=self._identify_unusable_response(response.platform))
            else:
                yield problem

    def report_failed_request(self, platform: Platform, error: SourceError) -> Problem:
        """Return a warning, because a failed request is no evidence against the lock file."""
        return Problem(
            code=error.code or ProblemCode.NO_ANSWER,
            severity=Severity.WARNING,
            message=describe_source_error(error, self.address.hostname.ascii),
            hint=error.hint,
            source=self.source,
            cause=self._identify_failed_request(platform, error),
        )

    def report_missing_package(self, platform: Platform, error: NotThereError, coverage: ChecksumCoverage) -> Problem:
        """Report "not found" for a platform that the checksums or the version list mention."""
        listing = [checksums for checksums in coverage.authoritative_sums if platform in checksums.platforms]
        if listing:
            message = (
                f"{listing[0].document.name} lists a {platform} package for {self.version}, but the registry reports "
                "it as not found"
            )
        else:
            message = (
                f"the registry lists {platform} as available for version {self.version}, but reports the package "
                "as not found"
            )
        return Problem(
            code=ProblemCode.PLATFORM_MISSING,
            severity=Severity.WARNING,
            message=message,
            hint=error.hint or "ask the registry's administrator to restore the missing package",
            source=self.source,
        )

    def _identify_failed_request(self, platform: Platform, error: SourceError) -> Cause:
        subject = f"{self.address} {self.version}"
        # The platforms share the checksums and their signature, so that such a failure is reported once.
        if error.stage in _PER_PLATFORM_STAGES:
            subject += f" {platform}"
        return Cause.from_error(error, source=self.source, subject=subject, default_host=self.address.hostname.ascii)

    def _identify_unusable_response(self, platform: Platform) -> Cause:
        subject = f"{self.address} {self.version} {platform}"
        return Cause(code=ProblemCode.PACKAGE_FAILED, source=self.source, stage=Stage.METADATA, subject=subject)


def _would_fail_init(error: SourceError) -> bool:
    """Return whether `init` would fail in the same way. An interrupted transfer may succeed the next time."""
    if error.code in _INTERRUPTED_TRANSFERS or error.code in LOCKWARDEN_ONLY_FAILURES:
        return False
    return isinstance(error, BadAnswerError)
