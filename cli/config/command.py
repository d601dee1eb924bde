"""`lockwarden config`: show the effective CLI configuration and each provider's installation methods."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.cli.config.json_report import as_json
from lockwarden.cli.config.text_report import AskedRegistry, ConfigReport, ServedProvider, text_lines
from lockwarden.cli.shared.output import complain_of, out, show
from lockwarden.cli.shared.process_runtime import tell
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.cli.shared.user_settings import settings_here
from lockwarden.core.audit.client_configuration import Configured
from lockwarden.core.audit.options import AuditOptions, insecure_hosts, token_hosts
from lockwarden.core.audit.process_runtime import own_runtime
from lockwarden.core.audit.runner import AuditRunner, audit_runner
from lockwarden.core.audit.scheduler import PlatformChoice
from lockwarden.core.cli_config.credentials.stores import find_helper
from lockwarden.core.cli_config.describe import ConfigFacts, describe, who_serves
from lockwarden.core.cli_config.parser.locations import Surroundings
from lockwarden.core.cli_config.parser.settings import OciMirror
from lockwarden.core.evidence.events import ignore
from lockwarden.core.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import ExitCode, code_for
from lockwarden.core.system.environment import environment
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.values.severity import Severity
from lockwarden.core.workspace.lock_files import Loaded, load


def config(
    addresses: tuple[str, ...],
    *,
    form: str,
    ask: bool,
    insecure_http: tuple[str, ...],
    token_host: tuple[str, ...],
    client: str | None = None,
) -> int:
    """Print the configuration and return the exit code. Raises InputError.

    The code is 1 for configuration errors or a provider with no installation method, 2 for an unreadable file, and 3 if
    a registry queried by `--ask` did not respond.
    """
    settings_here()
    options = _options(insecure_http, token_host)
    local = tuple(_here())
    detected = next((file.lock_file.client for file in local if file.lock_file is not None), Client.OPENTOFU)
    selected = Client(client or detected)
    requested = tuple(ProviderAddress.parse(text, default_registry=selected.default_registry) for text in addresses)
    configured = Configured.of(replace(Surroundings.of_process(environment()), client=selected))
    loaded = () if requested else local
    complain_of(loaded)
    tell(diagnostic for diagnostic in configured.config.diagnostics if diagnostic.unreadable)
    locked = (entry.address for file in loaded if file.lock_file is not None for entry in file.lock_file.providers)
    providers = tuple(_served(configured, requested or locked))
    registries = run_to_end(_registries(configured, options)) if ask else ()
    report = ConfigReport(
        lines=describe(_facts(configured)),
        providers=providers,
        registries=registries,
        exit_code=_code(configured, loaded, providers, registries),
    )
    if form == "json":
        out(as_json(report))
    else:
        show(shown(text_lines(report)))
    return int(report.exit_code)


def _options(insecure_http: tuple[str, ...], token_host: tuple[str, ...]) -> AuditOptions:
    return AuditOptions(
        sources=(),
        platforms=PlatformChoice(wanted=frozenset()),
        keep_cache=False,
        insecure_hosts=insecure_hosts(insecure_http),
        token_hosts=token_hosts(token_host),
    )


def _here() -> Iterator[Loaded]:
    if os.path.lexists(LOCK_FILE_NAME):
        yield load(".", SecondReader())


def _facts(configured: Configured) -> ConfigFacts:
    return ConfigFacts(
        config=configured.config,
        installation=configured.installation,
        variables=configured.tokens.variables,
        helper=find_helper(configured.config, configured.surroundings),
        containers=configured.oci_credentials.files(),
    )


def _served(configured: Configured, addresses: Iterable[ProviderAddress]) -> Iterator[ServedProvider]:
    installation = configured.installation
    for address in addresses:
        override = installation.dev_overrides.get(address)
        yield ServedProvider(address=address, methods=who_serves(installation, address), override=override)


async def _registries(configured: Configured, options: AuditOptions) -> tuple[AskedRegistry, ...]:
    mirrors = [method for method in configured.installation.methods if isinstance(method, OciMirror)]
    async with audit_runner(options, own_runtime(environment(), configured), ignore) as runner:
        return tuple([await _registry(runner, mirror) for mirror in mirrors])


async def _registry(runner: AuditRunner, mirror: OciMirror) -> AskedRegistry:
    template = mirror.template.text
    try:
        repositories = await runner.repositories(mirror.template)
    except NotThereError as error:
        return AskedRegistry(template=template, offered=False, answered=True, detail=error.message, hint=error.hint)
    except SourceError as error:
        return AskedRegistry(template=template, offered=False, answered=False, detail=error.message, hint=error.hint)
    names = tuple(f"{repository.domain}/{repository.path}" for repository in repositories)
    summary = "1 matching repository" if len(names) == 1 else f"{len(names)} matching repositories"
    detail = f"the registry has {summary}"
    return AskedRegistry(template=template, offered=True, answered=True, detail=detail, repositories=names)


def _code(
    configured: Configured,
    loaded: Iterable[Loaded],
    providers: Iterable[ServedProvider],
    registries: Iterable[AskedRegistry],
) -> ExitCode:
    diagnostics = configured.config.diagnostics
    return code_for(
        unusable=any(diagnostic.unreadable for diagnostic in diagnostics)
        or any(file.lock_file is None for file in loaded),
        objected=any(diagnostic.severity is Severity.ERROR for diagnostic in diagnostics)
        or not all(provider.served for provider in providers),
        incomplete=not all(registry.answered for registry in registries),
    )
