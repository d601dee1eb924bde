"""Select the credential source for an OCI repository, without running helpers.

The most specific source wins: longest repository prefix, then registry, then global. Ties go to `oci_credentials`
blocks, then the `oci_default_credentials` helper, then the files in order. Within a file, the order is `auths`,
`credHelpers`, `credsStore`.
"""

from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.sources.cli_config.credentials.docker_files import DockerFile
from lockwarden.core.sources.cli_config.parser.settings import (
    ConfiguredCredential,
    HelperCredential,
    InvalidCredential,
    OciCredentials,
    OciDefaults,
    UsableCredential,
)
from lockwarden.core.values.origins import Origin

_GLOBAL_SPECIFICITY: Final = -1
"""Ranks below a registry match, which has zero path segments."""


class OciSource(StrEnum):
    BLOCK = "oci_credentials block"
    DEFAULT_HELPER = "oci_default_credentials helper"
    AUTHS = "auths entry"
    CRED_HELPERS = "credHelpers entry"
    CREDS_STORE = "credsStore"


class OciCandidate(Struct, frozen=True, kw_only=True):
    """A usable credential source that matches a repository."""

    specificity: int
    credential: UsableCredential
    source: OciSource
    origin: Origin

    @property
    def is_catch_all(self) -> bool:
        """Whether the source applies to every registry."""
        return self.specificity == _GLOBAL_SPECIFICITY

    @property
    def description(self) -> str:
        """The source of the credentials for display. Contains no secrets."""
        helper = f" “{self.credential.name}”" if isinstance(self.credential, HelperCredential) else ""
        return f"{self.source}{helper} ({self.origin})"


class MalformedEntry(Struct, frozen=True, kw_only=True):
    """A matching credential source with unusable contents."""

    message: str
    source: OciSource
    origin: Origin

    @property
    def description(self) -> str:
        """The source of the credentials for display. Contains no secrets."""
        return f"{self.source} ({self.origin}), which cannot be used"


class MalformedEntryError(Exception):
    """The lookup failed because a malformed source matched alongside a usable one."""

    def __init__(self, entry: MalformedEntry) -> None:
        super().__init__(entry.message)
        self.entry = entry


def select_candidate(candidates: Iterable[OciCandidate | MalformedEntry]) -> OciCandidate | None:
    """Return the most specific usable candidate, or None.

    Raises MalformedEntryError if there are both malformed and usable candidates, regardless of specificity.
    """
    chosen: OciCandidate | None = None
    malformed: MalformedEntry | None = None
    for candidate in candidates:
        if isinstance(candidate, MalformedEntry):
            malformed = malformed or candidate
        elif chosen is None or candidate.specificity > chosen.specificity:
            chosen = candidate
    if chosen is not None and malformed is not None:
        raise MalformedEntryError(malformed)
    return chosen


def iter_candidates(
    domain: str,
    repository: str,
    *,
    blocks: Iterable[OciCredentials],
    defaults: OciDefaults | None,
    files: Sequence[DockerFile],
) -> Iterator[OciCandidate | MalformedEntry]:
    """Yield the sources that match a repository, in tie-breaking order."""
    for block in blocks:
        segments = block.prefix.count_matching_segments(domain, repository)
        if segments is not None:
            yield _build_candidate(segments, block.credential, OciSource.BLOCK, block.origin)
    if defaults is not None and defaults.docker_credentials_helper:
        yield OciCandidate(
            specificity=_GLOBAL_SPECIFICITY,
            credential=HelperCredential(name=defaults.docker_credentials_helper),
            source=OciSource.DEFAULT_HELPER,
            origin=defaults.origin,
        )
    for file in files:
        yield from _iter_file_candidates(file, domain, repository)


def _iter_file_candidates(file: DockerFile, domain: str, repository: str) -> Iterator[OciCandidate | MalformedEntry]:
    origin = Origin.of_file(file.path)
    for entry in file.auths:
        segments = entry.prefix.count_matching_segments(domain, repository)
        if segments is not None:
            yield _build_candidate(segments, entry.credential, OciSource.AUTHS, origin)
    for helper_domain, name in file.helpers:
        if helper_domain == domain:
            helper = HelperCredential(name=name)
            yield OciCandidate(specificity=0, credential=helper, source=OciSource.CRED_HELPERS, origin=origin)
    if file.store:
        helper = HelperCredential(name=file.store)
        yield OciCandidate(
            specificity=_GLOBAL_SPECIFICITY, credential=helper, source=OciSource.CREDS_STORE, origin=origin
        )


def _build_candidate(
    segments: int, credential: ConfiguredCredential, source: OciSource, origin: Origin
) -> OciCandidate | MalformedEntry:
    if isinstance(credential, InvalidCredential):
        return MalformedEntry(message=credential.message, source=source, origin=origin)
    return OciCandidate(specificity=segments, credential=credential, source=source, origin=origin)
