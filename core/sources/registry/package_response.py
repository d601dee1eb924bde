"""A registry's response for one platform, and the checks that need no download."""

import re
from functools import cached_property
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import Document
from lockwarden.core.sources.protocols.registry_documents import RegistryPackageMetadata
from lockwarden.core.sources.registry.package_names import FileLabel, classify_file_name
from lockwarden.core.values import Platform, ProblemCode, Version
from lockwarden.core.values.errors import BadAnswerError, InvalidVersionError, Stage
from lockwarden.core.values.platforms import POPULARITY
from lockwarden.core.values.urls.parsing import resolve_url

LOWEST_PROTOCOL: Final = 5
"""The oldest plugin protocol that current Terraform and OpenTofu support."""
HIGHEST_PROTOCOL: Final = 6

_SHA256: Final = re.compile(r"[0-9a-fA-F]{64}")


class PackageResponse(Struct, frozen=True, kw_only=True, dict=True):
    """Package metadata together with the request that produced it."""

    type_name: str
    """The type, version and platform are the requested values."""
    version: Version
    platform: Platform
    document: Document
    url: str
    """The final URL, which is the base for relative URLs. It may contain secrets."""
    metadata: RegistryPackageMetadata

    @cached_property
    def _file_label(self) -> FileLabel:
        return classify_file_name(self.metadata.filename, type_name=self.type_name, version=self.version)

    @property
    def other_target(self) -> str:
        """The response's platform if it differs from the request, or an empty string."""
        target = f"{self.metadata.os}_{self.metadata.arch}"
        return "" if target == str(self.platform) else target

    @property
    def other_release(self) -> str:
        """The type and version in the file name if they differ from the request, or an empty string."""
        return self._file_label.release

    @property
    def other_file(self) -> str:
        """The platform in the file name if it is well known and differs from the request, or an empty string.

        Terraform does not check this. An unknown name such as `armv6` may be the publisher's alias for the requested
        platform.
        """
        file_platform = self._file_label.platform
        return (
            str(file_platform)
            if file_platform is not None and file_platform != self.platform and str(file_platform) in POPULARITY
            else ""
        )

    @cached_property
    def is_mismatched(self) -> bool:
        """Whether the response is for another release or platform. If so, it and its linked files are ignored."""
        return bool(self.other_target or self.other_release or self.other_file)

    @property
    def digest(self) -> str:
        """The lower-case `shasum`, or an empty string if it is invalid."""
        return self.metadata.shasum.lower() if _SHA256.fullmatch(self.metadata.shasum) else ""

    @property
    def usable(self) -> bool:
        """Whether the response matches the request and has a valid digest."""
        return not self.is_mismatched and bool(self.digest)

    def resolve_url(self, url: str, *, stage: Stage) -> str:
        """Make a URL from this response absolute. Raises BadAnswerError if it is missing or invalid."""
        if not url:
            raise BadAnswerError(
                f"the registry's response for {self.platform} has no URL for the {stage.label}",
                stage=stage,
                code=ProblemCode.URL_MISSING,
                hint="ask the registry's administrator to add the missing URL to the package metadata",
            )
        return resolve_url(self.url, url, stage=stage)

    @cached_property
    def protocol_rejection(self) -> str:
        """Why the plugin protocols are unsupported. Empty if one is supported or none is listed."""
        versions: list[Version] = []
        for text in self.metadata.protocols:
            try:
                versions.append(Version.parse(text))
            except InvalidVersionError:
                return f"the registry's response has an invalid plugin protocol version “{text[:80]}”"
        if not versions or any(LOWEST_PROTOCOL <= version.major <= HIGHEST_PROTOCOL for version in versions):
            return ""
        version_names = ", ".join(f"{version.major}.{version.minor}" for version in versions[:8])
        return (
            f"the provider uses plugin protocol {version_names}, but Terraform and OpenTofu support only "
            f"{LOWEST_PROTOCOL} and {HIGHEST_PROTOCOL}"
        )
