"""Convert installation methods to sources and select those that serve a provider."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Final, assert_never

from msgspec.structs import replace

from lockwarden.core.audit.scheduler import ReleasePlan
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.cli_config.method_selection import ContainsProvider, contains_provider, serves_provider
from lockwarden.core.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.cli_config.parser.settings import (
    Direct,
    FilesystemMirror,
    Method,
    NetworkMirror,
    OciMirror,
    ProviderInstallation,
)
from lockwarden.core.evidence.source_answers import DIRECT, Problem, SourceKind
from lockwarden.core.values import Action, Client, Hint, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.mirror_locations import comparable_location
from lockwarden.core.values.origins import BY_DEFAULT
from lockwarden.core.values.urls import redact_url

if TYPE_CHECKING:
    from lockwarden.core.values.oci_templates import RepositoryNames

ORIGINS: Final = SourceSpec(kind=SourceKind.DIRECT, location=DIRECT)
"""The default source: each provider's origin registry."""


def list_configured_sources(
    installation: ProviderInstallation, client_env: ClientEnvironment
) -> tuple[SourceSpec, ...]:
    """Return one source per installation method, in order."""
    return tuple(_build_spec(method, client_env) for method in installation.methods)


def _build_spec(method: Method, client_env: ClientEnvironment) -> SourceSpec:
    match method:
        case Direct():
            direct = replace(method, unless_in=_exclude_working_directory(method.unless_in, client_env))
            return ORIGINS if direct == Direct(origin=BY_DEFAULT) else replace(ORIGINS, method=direct)
        case FilesystemMirror():
            kind, location = SourceKind.FILESYSTEM_MIRROR, str(client_env.make_absolute(method.path))
        case NetworkMirror():
            kind, location = SourceKind.NETWORK_MIRROR, _redact_url(method)
        case OciMirror():
            kind, location = SourceKind.OCI_MIRROR, f"oci://{method.template.text}"
        case _:
            assert_never(method)
    return SourceSpec(kind=kind, location=location, method=method)


def _exclude_working_directory(directories: Iterable[str], client_env: ClientEnvironment) -> tuple[str, ...]:
    """Drop implied mirrors under the working directory, so that they cannot replace the origin registry.

    The lock file's author could write those mirrors too, and comparing the two would prove nothing.
    """
    cwd = Path(client_env.directory)
    return tuple(
        directory for directory in directories if not Path(str(client_env.make_absolute(directory))).is_relative_to(cwd)
    )


def _redact_url(mirror: NetworkMirror) -> str:
    import httpx

    try:
        return redact_url(httpx.URL(mirror.base_url))
    except httpx.InvalidURL:
        return mirror.redacted_url


def get_repository_template(location: str, method: Method | None) -> RepositoryNames:
    """Return an OCI mirror's repository template. Raises InputError if it is invalid."""
    if isinstance(method, OciMirror):
        return method.template
    from lockwarden.core.values.oci_templates import UriTemplate

    return UriTemplate.parse(location)


def is_served(
    spec: SourceSpec,
    address: ProviderAddress,
    *,
    reader: Client | None = None,
    contains: ContainsProvider = contains_provider,
) -> bool:
    """Return whether the source serves the provider under `reader`'s rules. May block."""
    if spec.unproxied_host not in {"", address.hostname.ascii}:
        return False
    if spec.saved:
        return any(pattern.matches(address) for pattern in spec.saved_for)
    return spec.method is None or serves_provider(spec.method, address, reader=reader, contains=contains)


def with_sources(
    release: ReleasePlan,
    sources: Mapping[str, SourceSpec],
    *,
    chained: bool = False,
    reader: Client | None = None,
    contains: ContainsProvider = contains_provider,
) -> ReleasePlan:
    """Return the plan with the sources that serve its provider, or with a problem if none does. May block.

    `sources` maps IDs to sources in priority order, and the first of any duplicates wins. `chained` means that `init`
    tries them in this order.
    """
    chosen: dict[tuple[SourceKind, str], str] = {}
    for id_, spec in sources.items():
        if is_served(spec, release.address, reader=reader, contains=contains):
            chosen.setdefault((spec.kind, comparable_location(spec.location)), id_)
    problems = release.problems if chosen else (*release.problems, build_no_source_problem(release.address, reader))
    methods = tuple(id_ for id_ in chosen.values() if not sources[id_].added)
    if any(sources[id_].unproxied_host for id_ in chosen.values()):
        chained = False  # `init` would use the proxy, which is not queried.
    chain = methods if chained and len(chosen) > 1 else ()  # A single source needs no chain.
    return replace(release, sources=frozenset(chosen.values()), chain=chain, problems=problems)


def report_skipped_sources(release: ReleasePlan, skipped: Iterable[SourceSpec]) -> ReleasePlan:
    """Add a warning for each of the provider's saved mirrors that the change under review can modify."""
    warnings = (
        Problem(
            code=ProblemCode.SAVED_SOURCE_SKIPPED,
            severity=Severity.WARNING,
            message=f"skipped the policy's mirror {spec.location}: it is in the working tree, so the change under "
            "review can modify it",
            hint="move the mirror outside the working tree",
        )
        for spec in skipped
        if is_served(spec, release.address)
    )
    return replace(release, problems=(*release.problems, *warnings))


def matches_client_sources(installation: ProviderInstallation, client_env: ClientEnvironment) -> bool:
    """Return whether the audit uses exactly the sources that `init` would.

    They differ if an implied mirror under the working directory would make `init` skip the origin registry.
    """
    origins = (method for method in installation.methods if isinstance(method, Direct))
    return all(_exclude_working_directory(origin.unless_in, client_env) == origin.unless_in for origin in origins)


def build_no_source_problem(address: ProviderAddress, reader: Client | None = None) -> Problem:
    clients = "Terraform and OpenTofu" if reader is None else CLIENT_NAMES[reader]
    return Problem(
        code=ProblemCode.NO_SOURCE,
        severity=Severity.WARNING,
        message="this provider was not checked because no installation method in the CLI configuration matches it. "
        f"{clients} cannot install it with this configuration",
        hint=Hint(
            f"use `--source direct` to check the origin registry, or run `lockwarden config {address}` to "
            "list the installation methods",
            Action.ADD_SOURCE,
        ),
    )


def apply_dev_override(release: ReleasePlan, installation: ProviderInstallation) -> ReleasePlan:
    """Add a note to the plan if `dev_overrides` replaces its provider with a local build."""
    override = installation.dev_overrides.get(release.address)
    if override is None:
        return release
    note = Problem(
        code=ProblemCode.DEV_OVERRIDE,
        severity=Severity.NOTE,
        message=f"{override.origin} overrides this provider with the development build in {override.value}",
        hint="remove the `dev_overrides` entry to enforce the lock file for this provider on this machine",
    )
    return replace(release, chain=(), problems=(*release.problems, note))
