"""Look up OCI credentials in configuration files and helpers. Provider registry tokens are not used."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path, PurePath
from threading import Lock
from typing import assert_never

from msgspec import Struct

from lockwarden.core.sources.cli_config.credentials.docker_files import DockerFile, DockerFileError, read_docker_file
from lockwarden.core.sources.cli_config.credentials.oci_selection import (
    MalformedEntry,
    MalformedEntryError,
    OciCandidate,
    iter_candidates,
    select_candidate,
)
from lockwarden.core.sources.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.sources.cli_config.parser.settings import (
    BasicCredential,
    CliConfig,
    HelperCredential,
    TokenCredential,
)
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NoAnswerError, Stage

DockerHelperQuery = Callable[[str, str], BasicCredential | None]
"""Takes a helper name and a registry domain. Raises NoAnswerError."""


class OciLookupResult(Struct, frozen=True, kw_only=True):
    """A repository's credentials and their source. They are valid only for the requested domain."""

    credential: BasicCredential | TokenCredential | None
    """None for anonymous access."""
    candidate: OciCandidate | None
    """The selected source, even if it is a helper that returned nothing. None if no source matches."""

    @property
    def description(self) -> str:
        """The source of the credentials for display. Contains no secrets."""
        if self.candidate is None:
            return "anonymous"
        return (
            self.candidate.description
            if self.credential
            else f"anonymous: no credentials from {self.candidate.description}"
        )


class ContainerFiles(Struct, frozen=True, kw_only=True):
    """The Docker-style credential files in effect."""

    files: tuple[DockerFile, ...] = ()
    warning: str = ""
    """Set if a discovered file is unusable, in which case all discovered files are ignored."""
    error: str = ""
    """Set if an explicitly configured file is unusable, in which case every lookup fails."""


def read_container_files(
    config: CliConfig, default_paths: Sequence[PurePath], files: ConfigFiles = ON_DISK
) -> ContainerFiles:
    """Read the configured credential files, or else `default_paths`. Performs blocking I/O.

    Raises only if `files` rejects an untrusted path.
    """
    defaults = config.oci_defaults
    if defaults is not None and not defaults.discover_ambient_credentials:
        return ContainerFiles()
    explicit_paths = None if defaults is None else defaults.docker_style_config_files
    parsed: list[DockerFile] = []
    errors: list[str] = []
    for path in map(Path, default_paths if explicit_paths is None else explicit_paths):
        try:
            file = read_docker_file(path, files)
        except DockerFileError as error:
            errors.append(str(error))
            continue
        if file is not None:
            parsed.append(file)
        elif explicit_paths is not None:
            errors.append(f"the configured credentials file {path} does not exist")
    if not errors:
        return ContainerFiles(files=tuple(parsed))
    text = "; ".join(errors)
    return ContainerFiles(warning=text) if explicit_paths is None else ContainerFiles(error=text)


@dataclass(slots=True)
class OciCredentialStore:
    """Thread-safe OCI credential lookup for one CLI configuration. Every method may block."""

    config: CliConfig
    default_paths: Sequence[PurePath]
    query_helper: DockerHelperQuery
    config_files: ConfigFiles = ON_DISK
    _lock: Lock = field(default_factory=Lock)
    _files: ContainerFiles | None = None
    _helper_results: dict[tuple[str, str], BasicCredential | NoAnswerError | None] = field(
        default_factory=dict, repr=False
    )

    def load_files(self) -> ContainerFiles:
        """Return the Docker-style credential files, reading them on first use."""
        with self._lock:
            if self._files is None:
                self._files = read_container_files(self.config, self.default_paths, self.config_files)
            return self._files

    def list_candidates(self, domain: str, repository: str) -> tuple[OciCandidate | MalformedEntry, ...]:
        """List the sources that match a repository, in tie-breaking order. Runs no helpers."""
        config = self.config
        return tuple(
            iter_candidates(
                domain,
                repository,
                blocks=config.oci_credentials,
                defaults=config.oci_defaults,
                files=self.load_files().files,
            )
        )

    def find(self, domain: str, repository: str, *, catch_all: bool = True) -> OciLookupResult:
        """Return the credentials for a repository. `domain` includes the port, if any.

        If the selected helper has none, access is anonymous, with no fallback to a less specific source. Raises
        NoAnswerError if that helper fails, if both malformed and usable sources match, or if a configured file is
        unusable.
        """
        if error := self.load_files().error:
            raise _build_credentials_error(
                domain,
                error,
                "list only valid Docker configuration files in the `docker_style_config_files` setting",
            )
        try:
            chosen = select_candidate(self.list_candidates(domain, repository))
        except MalformedEntryError as failure:
            raise _build_credentials_error(
                domain,
                failure.entry.message,
                "log in to the registry again, for example with `docker login`, or remove the invalid credentials",
            ) from failure
        if chosen is None or (chosen.is_catch_all and not catch_all):
            return OciLookupResult(credential=None, candidate=None)
        match chosen.credential:
            case BasicCredential() | TokenCredential() as credential:
                return OciLookupResult(credential=credential, candidate=chosen)
            case HelperCredential(name=name):
                return OciLookupResult(credential=self._query_cached(name, domain), candidate=chosen)
            case _:
                assert_never(chosen.credential)

    def _query_cached(self, name: str, domain: str) -> BasicCredential | None:
        with self._lock:
            if (name, domain) not in self._helper_results:
                try:
                    self._helper_results[name, domain] = self.query_helper(name, domain)
                except NoAnswerError as error:
                    self._helper_results[name, domain] = error
            result = self._helper_results[name, domain]
        if isinstance(result, NoAnswerError):
            raise result
        return result


def _build_credentials_error(domain: str, reason: str, hint: str) -> NoAnswerError:
    message = f"cannot use the credentials for {domain}: {reason}"
    return NoAnswerError(message, stage=Stage.CREDENTIALS, code=ProblemCode.CREDENTIALS_UNUSABLE, hint=hint)
