"""Look up OCI credentials in configuration files and helpers. Provider registry tokens are not used."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path, PurePath
from threading import Lock
from typing import assert_never

from msgspec import Struct

from lockwarden.core.cli_config.credentials.docker_files import DockerFile, DockerFileError, read_docker_file
from lockwarden.core.cli_config.credentials.oci_selection import (
    MalformedEntry,
    MalformedEntryError,
    OciCandidate,
    candidates_for,
    choose,
)
from lockwarden.core.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.cli_config.parser.settings import (
    BasicCredential,
    CliConfig,
    HelperCredential,
    TokenCredential,
)
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.problem_codes import ProblemCode

AskDockerHelper = Callable[[str, str], BasicCredential | None]
"""Takes a helper name and a registry domain. Raises NoAnswerError."""


class OciAnswer(Struct, frozen=True, kw_only=True):
    """A repository's credentials and their source. They are valid only for the requested domain."""

    credential: BasicCredential | TokenCredential | None
    """None for anonymous access."""
    candidate: OciCandidate | None
    """The selected source, even if it is a helper that returned nothing. None if no source matches."""

    @property
    def shown(self) -> str:
        """The source of the credentials for display. Contains no secrets."""
        if self.candidate is None:
            return "anonymous"
        return self.candidate.shown if self.credential else f"anonymous: no credentials from {self.candidate.shown}"


class ContainerFiles(Struct, frozen=True, kw_only=True):
    """The Docker-style credential files in effect."""

    files: tuple[DockerFile, ...] = ()
    warning: str = ""
    """Set if a discovered file is unusable, in which case all discovered files are ignored."""
    error: str = ""
    """Set if an explicitly configured file is unusable, in which case every lookup fails."""


def read_container_files(
    config: CliConfig, standard_places: Sequence[PurePath], files: ConfigFiles = ON_DISK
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
    for path in map(Path, standard_places if explicit_paths is None else explicit_paths):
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
    standard_places: Sequence[PurePath]
    ask_helper: AskDockerHelper
    where: ConfigFiles = ON_DISK
    _lock: Lock = field(default_factory=Lock)
    _files: ContainerFiles | None = None
    _answers: dict[tuple[str, str], BasicCredential | NoAnswerError | None] = field(default_factory=dict, repr=False)

    def files(self) -> ContainerFiles:
        """Return the Docker-style credential files, reading them on first use."""
        with self._lock:
            if self._files is None:
                self._files = read_container_files(self.config, self.standard_places, self.where)
            return self._files

    def candidates(self, domain: str, repository: str) -> tuple[OciCandidate | MalformedEntry, ...]:
        """List the sources that match a repository, in tie-breaking order. Runs no helpers."""
        config = self.config
        return tuple(
            candidates_for(
                domain,
                repository,
                blocks=config.oci_credentials,
                defaults=config.oci_defaults,
                files=self.files().files,
            )
        )

    def find(self, domain: str, repository: str) -> OciAnswer:
        """Return the credentials for a repository. `domain` includes the port, if any.

        If the selected helper has none, access is anonymous, with no fallback to a less specific source. Raises
        NoAnswerError if that helper fails, if both malformed and usable sources match, or if a configured file is
        unusable.
        """
        if error := self.files().error:
            raise _unusable(domain, error, "correct `docker_style_config_files` in `oci_default_credentials`")
        try:
            chosen = choose(self.candidates(domain, repository))
        except MalformedEntryError as failure:
            raise _unusable(domain, failure.entry.message, "log in again, or remove the entry") from failure
        if chosen is None:
            return OciAnswer(credential=None, candidate=None)
        match chosen.credential:
            case BasicCredential() | TokenCredential() as credential:
                return OciAnswer(credential=credential, candidate=chosen)
            case HelperCredential(name=name):
                return OciAnswer(credential=self._asked(name, domain), candidate=chosen)
            case _:
                assert_never(chosen.credential)

    def _asked(self, name: str, domain: str) -> BasicCredential | None:
        with self._lock:
            if (name, domain) not in self._answers:
                try:
                    self._answers[name, domain] = self.ask_helper(name, domain)
                except NoAnswerError as error:
                    self._answers[name, domain] = error
            result = self._answers[name, domain]
        if isinstance(result, NoAnswerError):
            raise result
        return result


def _unusable(domain: str, why: str, hint: str) -> NoAnswerError:
    message = f"cannot use the credentials for {domain}: {why}"
    return NoAnswerError(message, stage=Stage.CREDENTIALS, code=ProblemCode.CREDENTIALS_UNUSABLE, hint=hint)
