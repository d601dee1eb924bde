"""Merge settings from configuration files and the environment.

| Setting | Precedence |
| --- | --- |
| `plugin_cache_dir` | the variable, the main file, the first file in the directory that sets it |
| `plugin_cache_may_break_dependency_lock_file` | true, wherever it is set |
| `host`, `credentials`, `credentials_helper` | the last file for each label (the main file is read first) |
| `registry_protocols` | each variable, then the main file; files in the directory are ignored |
| `provider_installation`, `oci_default_credentials` | the first one; a second one is an error |
| `oci_credentials` | the first block for each label; a duplicate is an error |
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Final, Protocol

from lockwarden.core.sources.cli_config.credentials.tokens import TOKEN_VARIABLE_PREFIX, parse_token_variable
from lockwarden.core.sources.cli_config.parser import installation, oci_blocks
from lockwarden.core.sources.cli_config.parser.diagnostics import IgnoredKind, IgnoredSetting
from lockwarden.core.sources.cli_config.parser.settings import (
    CliConfig,
    FileSettings,
    HostServices,
    OciCredentials,
    RegistryProtocols,
    ServiceCredentials,
    Setting,
)
from lockwarden.core.values import Severity
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.origins import Origin
from lockwarden.core.values.text.late_patterns import LazyPattern

CACHE_VARIABLE: Final = "TF_PLUGIN_CACHE_DIR"
MAY_BREAK_VARIABLE: Final = "TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE"
RETRY_VARIABLE: Final = "TF_REGISTRY_DISCOVERY_RETRY"
TIMEOUT_VARIABLE: Final = "TF_REGISTRY_CLIENT_TIMEOUT"
_POSITIVE: Final = LazyPattern(r"\+?0*([1-9][0-9]{0,6})")


class _HasOrigin(Protocol):
    @property
    def origin(self) -> Origin: ...


def merge_settings(
    main: FileSettings | None,
    directory_settings: Sequence[FileSettings],
    *,
    environ: Mapping[str, str],
    diagnostics: Iterable[Diagnostic] = (),
    ignored: Iterable[IgnoredSetting] = (),
) -> CliConfig:
    """Merge the settings, adding cross-file problems to the per-file `diagnostics` and `ignored` entries."""
    files = (*(() if main is None else (main,)), *directory_settings)
    problems = [*diagnostics]
    hosts = _keep_last(_collect(files, lambda file: file.hosts), lambda block: block.label)
    credentials = _keep_last(_collect(files, lambda file: file.credentials), lambda block: block.label)
    helpers = _keep_last(_collect(files, lambda file: file.credentials_helpers), lambda block: block.name)
    installations = _collect(files, lambda file: file.provider_installations)
    defaults = _collect(files, lambda file: file.oci_defaults)
    oci = _collect(files, lambda file: file.oci_credentials)
    problems += _check_duplicate_hosts(hosts)
    problems += _check_duplicate_hosts(credentials)
    problems += _check_single_block(
        helpers, "credentials_helper", "Which block Terraform or OpenTofu uses is unpredictable"
    )
    problems += _check_single_block(installations, installation.NAME, "Only the first block is used")
    problems += _check_single_block(defaults, oci_blocks.DEFAULTS, "Only the first block is used")
    problems += _check_duplicate_oci_blocks(oci)
    return CliConfig(
        files=tuple(file.path for file in files),
        plugin_cache_dir=_merge_cache_dir(files, environ),
        plugin_cache_may_break_dependency_lock_file=_merge_may_break(files, environ),
        hosts=hosts,
        credentials=credentials,
        credentials_helper=helpers[0] if helpers else None,
        registry_protocols=_merge_protocols(main, environ),
        provider_installation=installations[0] if installations else None,
        oci_defaults=defaults[0] if defaults else None,
        oci_credentials=_keep_first(oci),
        diagnostics=tuple(problems),
        ignored=(*ignored, *_find_ignored_protocols(directory_settings), *_find_ignored_variables(environ)),
    )


def _collect[T](files: Iterable[FileSettings], select: Callable[[FileSettings], Iterable[T]]) -> tuple[T, ...]:
    return tuple(value for file in files for value in select(file))


def _keep_last[T](values: Iterable[T], label: Callable[[T], str]) -> tuple[T, ...]:
    """Deduplicate by label, keeping the value and position of the last occurrence."""
    by_label: dict[str, T] = {}
    for value in values:
        by_label.pop(label(value), None)
        by_label[label(value)] = value
    return tuple(by_label.values())


def _keep_first(blocks: Iterable[OciCredentials]) -> tuple[OciCredentials, ...]:
    by_label: dict[str, OciCredentials] = {}
    for block in blocks:
        by_label.setdefault(block.label, block)
    return tuple(by_label.values())


def _merge_cache_dir(files: Iterable[FileSettings], environ: Mapping[str, str]) -> Setting[str] | None:
    if variable := environ.get(CACHE_VARIABLE):
        return Setting(variable, Origin.of_variable(CACHE_VARIABLE))
    return next((file.plugin_cache_dir for file in files if file.plugin_cache_dir is not None), None)


def _merge_may_break(files: Iterable[FileSettings], environ: Mapping[str, str]) -> Setting[bool] | None:
    if environ.get(MAY_BREAK_VARIABLE, "") not in ("", "0"):
        return Setting(value=True, origin=Origin.of_variable(MAY_BREAK_VARIABLE))
    settings = [file.plugin_cache_may_break_dependency_lock_file for file in files]
    explicit = [setting for setting in settings if setting is not None]
    return next((setting for setting in explicit if setting.value), explicit[0] if explicit else None)


def _merge_protocols(main: FileSettings | None, environ: Mapping[str, str]) -> RegistryProtocols:
    configured = (main and main.registry_protocols) or RegistryProtocols()
    return RegistryProtocols(
        retry_count=_read_positive_variable(environ, RETRY_VARIABLE) or configured.retry_count,
        request_timeout_seconds=_read_positive_variable(environ, TIMEOUT_VARIABLE)
        or configured.request_timeout_seconds,
    )


def _read_positive_variable(environ: Mapping[str, str], name: str) -> Setting[int] | None:
    match = _POSITIVE.fullmatch(environ.get(name, ""))
    return Setting(int(match[1]), Origin.of_variable(name)) if match else None


def _find_ignored_protocols(directory_settings: Iterable[FileSettings]) -> Iterable[IgnoredSetting]:
    for file in directory_settings:
        protocols = file.registry_protocols or RegistryProtocols()
        for name in ("retry_count", "request_timeout_seconds"):
            setting: Setting[int] | None = getattr(protocols, name)
            if setting is not None:
                yield IgnoredSetting(
                    kind=IgnoredKind.ARGUMENT,
                    name=f"registry_protocols.{name}",
                    origin=setting.origin,
                    reason="only applies in the main CLI configuration file (such as ~/.tofurc)",
                )


def _find_ignored_variables(environ: Mapping[str, str]) -> Iterable[IgnoredSetting]:
    for name in environ:
        if name.startswith(TOKEN_VARIABLE_PREFIX) and parse_token_variable(name) is None:
            yield IgnoredSetting(
                kind=IgnoredKind.VARIABLE,
                name=name,
                origin=Origin.of_variable(name),
                reason="the text after TF_TOKEN_ is not a valid hostname",
            )


def _check_duplicate_hosts[B: (HostServices, ServiceCredentials)](blocks: Sequence[B]) -> Iterable[Diagnostic]:
    """Warn about different labels that normalize to the same host."""
    by_host: dict[Hostname, B] = {}
    for block in blocks:
        other = block if block.hostname is None else by_host.setdefault(block.hostname, block)
        if other is not block:
            yield Diagnostic(
                severity=Severity.WARNING,
                summary="Duplicate host",
                message=f"the block for “{block.label}” configures the same host as “{other.label}” at "
                f"{other.origin}. Which block Terraform or OpenTofu uses is unpredictable",
                origin=block.origin,
                hint="remove the duplicate block for this host",
            )


def _check_single_block(blocks: Sequence[_HasOrigin], name: str, consequence: str) -> Iterable[Diagnostic]:
    for block in blocks[1:]:
        yield _build_error(
            f"No more than one {name} block may be specified",
            f"`{name}` is already defined at {blocks[0].origin}. {consequence}",
            block.origin,
        )


def _check_duplicate_oci_blocks(blocks: Sequence[OciCredentials]) -> Iterable[Diagnostic]:
    first: dict[str, OciCredentials] = {}
    for block in blocks:
        other = first.setdefault(block.label, block)
        if other is not block:
            yield _build_error(
                "Duplicate oci_credentials block",
                f"this `oci_credentials` block is ignored because credentials for “{block.label}” are "
                f"already defined at {other.origin}",
                block.origin,
            )


def _build_error(summary: str, message: str, origin: Origin) -> Diagnostic:
    return Diagnostic(severity=Severity.ERROR, summary=summary, message=message, origin=origin)
