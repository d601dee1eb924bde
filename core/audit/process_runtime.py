"""Build the runtime of this process from its environment and the Terraform or OpenTofu CLI configuration."""

from __future__ import annotations

import functools
import os
import site
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from lockwarden.core.audit.client_configuration import Configured, ConfiguredOciCredentials
from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.release_history import SeenReleases
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.source_specs import SourceSpec
from lockwarden.core.cache.hcl_tables import Tables
from lockwarden.core.cache.package_files import FACTS, PACKAGES, make_private
from lockwarden.core.cache.user_key import KEY_FILE
from lockwarden.core.cli_config.base_guards import guarded, refuse_source, refuse_user_site
from lockwarden.core.cli_config.parser.files import ON_DISK
from lockwarden.core.cli_config.parser.locations import Surroundings, has_opentofu_only_files
from lockwarden.core.evidence.source_answers import SourceKind
from lockwarden.core.git.untrusted_paths import NO_REACH, Reach
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.system.environment import cache_folder, clock, environment, proxies, state_folder
from lockwarden.core.values.clients import Client
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.context_finder import StandardsFinder

if TYPE_CHECKING:
    from lockwarden.core.cli_config.files_at_base import AtBase

_FOLDERS = frozenset((SourceKind.FILESYSTEM_MIRROR, SourceKind.PLUGIN_CACHE, SourceKind.INSTALLED))


def guarded_runtime(options: AuditOptions, paths: Iterable[str] = (), *, recursive: bool = False) -> Runtime:
    """Build the runtime with the CLI configuration for the current directory. Prints nothing.

    With `--base`, the working trees of `paths` are untrusted. Configuration inside them is read from the base revision,
    skipped, or rejected with InputError. Raises CliConfigError for an unreadable configuration file, because the
    intended sources are then unknown.
    """
    paths = tuple(paths) or (".",)
    untrusted = Reach.of(paths, recursive=recursive) if options.base else NO_REACH
    directory = str(Path.cwd())
    environ = guarded(environment(), directory, untrusted)
    if site.ENABLE_USER_SITE:
        refuse_user_site(site.getusersitepackages(), directory, untrusted)
    for source in options.sources:
        check_source(source, directory, untrusted)
    files = _at_base(untrusted, options.base, environ, directory) if untrusted.roots else None
    client_env = Surroundings.of_process(environ)

    @functools.cache
    def load_configuration(client: Client) -> Configured:
        configured = Configured.of(replace(client_env, client=client), untrusted, files or ON_DISK)
        configured.config.checked()
        if files is not None:
            configured.oci_credentials.files()  # Reject credential files in the working tree before any request.
        return configured

    clients: tuple[Client, ...] = (options.client or Client.OPENTOFU,)
    per_client = options.client is None and has_opentofu_only_files(client_env, (files or ON_DISK).exists)
    if per_client:
        from lockwarden.core.audit.client_selection import detect_clients

        finder = finder_for(options, Runtime(environ=environ, now=clock, cache_folder=None))
        clients = detect_clients(paths, finder, base=options.base, recursive=recursive)
    configurations = [load_configuration(client) for client in clients]
    diagnostics = (diagnostic for configured in configurations for diagnostic in configured.config.diagnostics)
    runtime = replace(
        own_runtime(environ, configurations[0]),
        load_configuration=load_configuration if per_client else None,
        reach=untrusted,
        diagnostics=tuple(dict.fromkeys(diagnostics)),
        notes=tuple(dict.fromkeys(note for configured in configurations for note in _notes(configured, files))),
    )
    return _without_cache_in_reach(runtime, directory)


def _at_base(reach: Reach, base: str, environ: Mapping[str, str], directory: str) -> AtBase:
    from lockwarden.core.cli_config.files_at_base import AtBase

    return AtBase(reach=reach, base=base, environ=environ, directory=directory)


def own_runtime(environ: Mapping[str, str], configured: Configured) -> Runtime:
    """Build a runtime with the real clock, proxies and user directories."""
    return Runtime(
        environ=environ,
        now=clock,
        cache_folder=cache_folder(),
        state_folder=state_folder(),
        proxies=proxies,
        oci_credentials=ConfiguredOciCredentials(configured),
        configured=configured,
    )


def check_source(source: SourceSpec, directory: str | Path, reach: Reach) -> None:
    """Raise InputError if the source is a directory that the change under review can modify."""
    if source.kind in _FOLDERS:
        refuse_source(source.location, directory, reach)


def finder_for(options: AuditOptions, runtime: Runtime) -> StandardsFinder:
    """Create the loader for policies, approvals and base revisions."""
    return StandardsFinder(
        environ=runtime.environ,
        directory=Path.cwd(),
        now=runtime.now,
        second_reader=runtime.second_reader,
        policy=options.policy,
        client=options.client,
        seen=SeenReleases.of_run(options, runtime),
    )


def _notes(configured: Configured, files: AtBase | None) -> Iterator[str]:
    yield from () if files is None else files.changed
    for path in configured.passed_over:
        yield f"skipped mirror {path}: it is inside the working tree, so the change under review can modify it"


def _without_cache_in_reach(runtime: Runtime, directory: str) -> Runtime:
    paths = (runtime.cache_folder, runtime.state_folder)
    untrusted_paths = [
        path for path in paths if path is not None and runtime.reach.entered(path, directory) is not None
    ]
    if not untrusted_paths:
        return runtime
    # An attacker who controls the cached metadata and its authentication key can forge any result.
    note = f"caching is disabled because {untrusted_paths[0]} is inside the working tree"
    return replace(runtime, cache_folder=None, state_folder=None, notes=(*runtime.notes, note))


def prepare_cache(runtime: Runtime, options: AuditOptions, warn: Callable[[Diagnostic], None]) -> Runtime:
    """Create the cache directories. If they are unusable, call `warn` and return a runtime without a cache."""
    cache, state = runtime.cache_folder, runtime.state_folder
    if cache is not None and options.keep_cache and (reason := _unusable(cache)):
        warn(
            Diagnostic(
                message=f"continuing without a cache because {cache} is unusable: {reason}",
                hint="set XDG_CACHE_HOME to a writable directory",
                severity=Severity.WARNING,
            )
        )
        cache = None
    if cache is not None and state is not None:
        runtime = replace(runtime, second_reader=SecondReader(Tables(folder=cache, key_file=state / KEY_FILE).parser))
    return replace(runtime, cache_folder=cache)


def _unusable(cache: Path) -> str:
    for directory in (cache / PACKAGES, cache / FACTS):
        try:
            make_private(directory)
        except OSError as error:
            return f"{directory.name}: {error.strerror or 'cannot create directory'}"
        if not os.access(directory, os.W_OK):
            return f"{directory.name}: not writable"
    return ""
