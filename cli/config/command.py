"""`lockwarden config`: show the effective CLI configuration and each provider's installation methods."""

import os
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.cli.config.json_report import render_config_json
from lockwarden.cli.config.text_report import ConfigReport, RegistryListing, ServedProvider, format_config_report
from lockwarden.cli.shared.output import print_load_errors, print_styled, write_stdout
from lockwarden.cli.shared.process_runtime import print_config_diagnostics
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.cli.shared.user_settings import load_settings
from lockwarden.core.audit.process_runtime import build_process_runtime
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runner import AuditRunner, open_audit_runner
from lockwarden.core.audit.settings.client_configuration import ClientConfiguration
from lockwarden.core.audit.settings.options import AuditOptions, parse_insecure_hosts, parse_token_hosts
from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.sources.cli_config.credentials.stores import find_helper
from lockwarden.core.sources.cli_config.describe import ResolvedConfig, describe_config, match_methods
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import OciMirror
from lockwarden.core.system.environment import get_environ
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Client, ProviderAddress, Severity
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.workspace.discovery.lock_files import LoadedLockFile, load_lock_file


def run_config(
    addresses: tuple[str, ...],
    *,
    output_format: str,
    ask: bool,
    insecure_http: tuple[str, ...],
    token_host: tuple[str, ...],
    client: str | None = None,
) -> int:
    """Print the configuration and return the exit code. Raises InputError.

    The code is 1 for configuration errors or a provider with no installation method, 2 for an unreadable file, and 3 if
    a registry queried by `--ask` did not respond.
    """
    load_settings()
    options = _build_options(insecure_http, token_host)
    local = tuple(_load_local_lock_file())
    detected = next((file.lock_file.client for file in local if file.lock_file is not None), Client.OPENTOFU)
    selected = Client(client or detected)
    requested = tuple(ProviderAddress.parse(text, default_registry=selected.default_registry) for text in addresses)
    configured = ClientConfiguration.load(replace(ClientEnvironment.from_process(get_environ()), client=selected))
    loaded = () if requested else local
    print_load_errors(loaded)
    print_config_diagnostics(diagnostic for diagnostic in configured.config.diagnostics if diagnostic.unreadable)
    locked = (entry.address for file in loaded if file.lock_file is not None for entry in file.lock_file.providers)
    providers = tuple(_match_methods(configured, requested or locked))
    registries = run_interruptible(_query_registries(configured, options)) if ask else ()
    report = ConfigReport(
        lines=describe_config(_collect_config(configured)),
        providers=providers,
        registries=registries,
        exit_code=_compute_exit_code(configured, loaded, providers, registries),
    )
    if output_format == "json":
        write_stdout(render_config_json(report))
    else:
        print_styled(join_escaped(format_config_report(report)))
    return int(report.exit_code)


def _build_options(insecure_http: tuple[str, ...], token_host: tuple[str, ...]) -> AuditOptions:
    return AuditOptions(
        sources=(),
        platforms=PlatformChoice(requested=frozenset()),
        use_cache=False,
        insecure_hosts=parse_insecure_hosts(insecure_http),
        token_hosts=parse_token_hosts(token_host),
    )


def _load_local_lock_file() -> Iterator[LoadedLockFile]:
    if os.path.lexists(LOCK_FILE_NAME):
        yield load_lock_file(".", SecondReader())


def _collect_config(configured: ClientConfiguration) -> ResolvedConfig:
    return ResolvedConfig(
        config=configured.config,
        installation=configured.installation,
        variables=configured.tokens.variables,
        helper=find_helper(configured.config, configured.client_env),
        containers=configured.oci_credentials.load_files(),
        netrc=configured.netrc,
    )


def _match_methods(configured: ClientConfiguration, addresses: Iterable[ProviderAddress]) -> Iterator[ServedProvider]:
    installation = configured.installation
    for address in addresses:
        override = installation.dev_overrides.get(address)
        yield ServedProvider(address=address, methods=match_methods(installation, address), override=override)


async def _query_registries(configured: ClientConfiguration, options: AuditOptions) -> tuple[RegistryListing, ...]:
    mirrors = [method for method in configured.installation.methods if isinstance(method, OciMirror)]
    async with open_audit_runner(options, build_process_runtime(get_environ(), configured), ignore_event) as runner:
        return tuple([await _query_registry(runner, mirror) for mirror in mirrors])


async def _query_registry(runner: AuditRunner, mirror: OciMirror) -> RegistryListing:
    template = mirror.template.text
    try:
        repositories = await runner.list_repositories(mirror.template)
    except NotThereError as error:
        return RegistryListing(template=template, offered=False, answered=True, detail=error.message, hint=error.hint)
    except SourceError as error:
        return RegistryListing(template=template, offered=False, answered=False, detail=error.message, hint=error.hint)
    names = tuple(f"{repository.domain}/{repository.path}" for repository in repositories)
    summary = "1 matching repository" if len(names) == 1 else f"{len(names)} matching repositories"
    detail = f"the registry lists {summary}"
    return RegistryListing(template=template, offered=True, answered=True, detail=detail, repositories=names)


def _compute_exit_code(
    configured: ClientConfiguration,
    loaded: Iterable[LoadedLockFile],
    providers: Iterable[ServedProvider],
    registries: Iterable[RegistryListing],
) -> ExitCode:
    diagnostics = configured.config.diagnostics
    return select_exit_code(
        unusable=any(diagnostic.unreadable for diagnostic in diagnostics)
        or any(file.lock_file is None for file in loaded),
        failed=any(diagnostic.severity is Severity.ERROR for diagnostic in diagnostics)
        or not all(provider.is_installable for provider in providers),
        incomplete=not all(registry.answered for registry in registries),
    )
