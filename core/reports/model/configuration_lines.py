"""Describe the CLI configuration, which determines the sources that a run queries."""

from typing import Annotated, Self

from msgspec import UNSET, Meta, Struct, UnsetType

from lockwarden.core.reports.model.result import UsedConfiguration, UsedSettings
from lockwarden.core.values.origins import UsedFile

_COMMIT_DIGITS = 12
_SHORT_DIGEST = len("sha256:") + 12


def format_configuration_line(used: UsedConfiguration) -> str:
    return f"Configuration: {describe_configuration(used)}"


def describe_configuration(used: UsedConfiguration, *, short: bool = False) -> str:
    """List the configuration files with their digests, and the hosts whose services they override."""
    parts = [describe_used_file(file, short=short) for file in used.files] or ["no CLI configuration file"]
    if used.replaced_hosts:
        parts.append(describe_host_overrides(used))
    if used.settings is not None:
        parts.append(describe_used_settings(used.settings, short=short))
    return "; ".join(parts)


def describe_used_file(file: UsedFile, *, short: bool = False) -> str:
    at = f" at {file.revision[:_COMMIT_DIGITS]}" if file.revision else ""
    return f"{file.path}{at} ({file.digest[:_SHORT_DIGEST] if short else file.digest})"


def describe_host_overrides(used: UsedConfiguration) -> str:
    return f"`host` blocks override service discovery for {', '.join(used.replaced_hosts)}"


def describe_used_settings(settings: UsedSettings, *, short: bool = False) -> str:
    """Name the values taken from user settings, which the command line does not show and other users do not share."""
    names = " and ".join(
        name for name, applied in (("sources", settings.sources), ("platforms", settings.platforms)) if applied
    )
    return f"{names} from user settings {describe_used_file(settings.file, short=short)}"


class ConfigurationFileJson(Struct, frozen=True, kw_only=True):
    """A CLI configuration file."""

    path: str
    digest: Annotated[str, Meta(pattern="^sha256:[0-9a-f]{64}$")]
    revision: str | UnsetType = UNSET
    """The full ID of the commit that the file was read from. Absent if it was read from disk."""

    @classmethod
    def from_file(cls, file: UsedFile) -> Self:
        return cls(path=file.path, digest=file.digest, revision=file.revision or UNSET)


class SettingsJson(Struct, frozen=True, kw_only=True):
    """The user settings file that selected the sources or platforms."""

    path: str
    digest: Annotated[str, Meta(pattern="^sha256:[0-9a-f]{64}$")]
    sources: bool
    """Whether the sources came from this file."""
    platforms: bool
    """Whether the platforms came from this file."""

    @classmethod
    def from_settings(cls, used: UsedSettings | None) -> Self | UnsetType:
        if used is None:
            return UNSET
        return cls(path=used.file.path, digest=used.file.digest, sources=used.sources, platforms=used.platforms)


class ConfigurationJson(Struct, frozen=True, kw_only=True):
    """The CLI configuration used for the run."""

    files: list[ConfigurationFileJson]
    """The files that were read, in order of precedence."""
    replaced_hosts: list[str]
    """Hosts whose service discovery is overridden by a `host` block."""
    settings: SettingsJson | UnsetType = UNSET
    """The Lockwarden settings file that selected the sources or platforms. Absent if it selected neither."""

    @classmethod
    def from_configuration(cls, used: UsedConfiguration | None) -> Self | None:
        if used is None:
            return None
        return cls(
            files=[ConfigurationFileJson.from_file(file) for file in used.files],
            replaced_hosts=list(used.replaced_hosts),
            settings=SettingsJson.from_settings(used.settings),
        )
