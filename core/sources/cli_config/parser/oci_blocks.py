"""Parse `oci_credentials` and `oci_default_credentials` blocks."""

import ntpath
import posixpath
from collections.abc import Sequence
from typing import Final

from lockwarden.core.sources.cli_config.parser.decoding import (
    DecodeProblem,
    decode_last_bool,
    decode_last_list,
    decode_last_string,
    filter_unknown,
)
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.reading import ConfigurationDocument
from lockwarden.core.sources.cli_config.parser.repositories import RepositoryAddressError, RepositoryPrefix
from lockwarden.core.sources.cli_config.parser.settings import (
    BasicCredential,
    ConfiguredCredential,
    HelperCredential,
    InvalidCredential,
    OciCredentials,
    OciDefaults,
    TokenCredential,
)
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem
from lockwarden.core.values.secret import Secret

CREDENTIALS: Final = "oci_credentials"
DEFAULTS: Final = "oci_default_credentials"
_HELPER: Final = "docker_credentials_helper"
_CREDENTIALS_SUMMARY: Final = "Invalid oci_credentials block"
_DEFAULTS_SUMMARY: Final = "Invalid oci_default_credentials block"
_GROUPS: Final = (("username", "password"), ("access_token", "refresh_token"), (_HELPER,))
_GROUP_CHOICES: Final = "`username` and `password`, `access_token` and `refresh_token`, or `docker_credentials_helper`"
_DEFAULT_ARGUMENTS: Final = ("discover_ambient_credentials", "docker_style_config_files", _HELPER)


class _BlockProblem(Exception):  # noqa: N818
    """An OCI credentials block is invalid."""

    def __init__(self, message: str, *, hint: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.hint = hint


def read_oci_credentials(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics
) -> tuple[OciCredentials, ...]:
    """Return the file's valid `oci_credentials` blocks."""
    blocks = []
    for item in document.items:
        if item.name == CREDENTIALS:
            try:
                blocks.append(_read_credentials_block(_with_one_label(item, json=document.json), diagnostics))
            except _BlockProblem as problem:
                diagnostics.error(item.line, _CREDENTIALS_SUMMARY, problem.message, hint=problem.hint)
            except DecodeProblem as problem:
                diagnostics.error(problem.line, _CREDENTIALS_SUMMARY, problem.message)
    return tuple(blocks)


def read_oci_defaults(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics, *, windows: bool
) -> tuple[OciDefaults, ...]:
    """Return the file's valid `oci_default_credentials` blocks. `windows` selects the path syntax."""
    blocks = []
    for item in document.items:
        if item.name == DEFAULTS:
            try:
                blocks.append(_read_defaults_block(item, document, diagnostics, windows=windows))
            except _BlockProblem as problem:
                diagnostics.error(item.line, _DEFAULTS_SUMMARY, problem.message, hint=problem.hint)
            except DecodeProblem as problem:
                diagnostics.error(problem.line, _DEFAULTS_SUMMARY, problem.message)
    return tuple(blocks)


def is_valid_helper_name(name: str) -> bool:
    """Return whether the name is safe to use as part of a program name."""
    return bool(name) and not any(char in name for char in "/\\\0")


def _with_one_label(item: HclItem, *, json: bool) -> HclItem:
    """Keep only the first label. In JSON, any further labels are really the block's contents."""
    if not json or len(item.labels) <= 1:
        return item
    inner = HclItem(item.keys[2:], item.value, item.line, assigned=False)
    return HclItem(item.keys[:2], HclBody((inner,), item.line), item.line, assigned=False)


def _read_credentials_block(item: HclItem, diagnostics: ConfigurationDiagnostics) -> OciCredentials:
    if len(item.labels) != 1 or not isinstance(item.value, HclBody):
        raise _BlockProblem("`oci_credentials` must be a block with one label: the registry or repository prefix")
    label = item.labels[0]
    try:
        prefix = RepositoryPrefix.parse(label)
    except RepositoryAddressError as error:
        raise _BlockProblem(f"invalid `oci_credentials` label: {error.message}", hint=error.hint) from error
    items = item.value.items
    values = {name: decode_last_string(items, name) for group in _GROUPS for name in group}
    used_groups = [group for group in _GROUPS if any(values[name] is not None for name in group)]
    if len(used_groups) != 1:
        raise _BlockProblem(
            f"the `oci_credentials` block must set {'only ' if used_groups else ''}one of: {_GROUP_CHOICES}"
        )
    missing = [name for name in used_groups[0] if values[name] is None]
    if missing:
        raise _BlockProblem(
            f"the `oci_credentials` block must set both {' and '.join(used_groups[0])}, but {missing[0]} is missing"
        )
    texts = tuple(argument[0] for argument in map(values.__getitem__, used_groups[0]) if argument is not None)
    credential = _build_credential(used_groups[0], texts, prefix)
    diagnostics.ignore(filter_unknown(items, values), CREDENTIALS)
    return OciCredentials(label=label, prefix=prefix, credential=credential, origin=diagnostics.locate(item.line))


def _build_credential(group: tuple[str, ...], texts: tuple[str, ...], prefix: RepositoryPrefix) -> ConfiguredCredential:
    if group == (_HELPER,):
        if prefix.path:
            raise _BlockProblem(
                f"`{_HELPER}` applies to a whole registry, so the `oci_credentials` label must not include a "
                "repository path",
                hint=f"change the block's label to “{prefix.domain}”",
            )
        _check_helper(texts[0])
        return HelperCredential(name=texts[0])
    first, second = texts
    if not first:
        return InvalidCredential(message=f"the `oci_credentials` block has an empty `{group[0]}`")
    if group[0] == "username":
        return BasicCredential(username=first, password=Secret(second))
    return TokenCredential(access_token=Secret(first), refresh_token=Secret(second))


def _check_helper(name: str) -> None:
    if not is_valid_helper_name(name):
        raise _BlockProblem(
            f"invalid Docker credential helper name “{name}”",
            hint="use only the part of the program name after `docker-credential-`, and put the program on PATH",
        )


def _read_defaults_block(
    item: HclItem, document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics, *, windows: bool
) -> OciDefaults:
    if item.assigned or not isinstance(item.value, HclBody):
        raise _BlockProblem("`oci_default_credentials` must be a block without an equals sign")
    if item.labels and not document.json:
        raise _BlockProblem("the `oci_default_credentials` block must not have labels")
    items = item.value.items
    discover = decode_last_bool(items, "discover_ambient_credentials")
    files = decode_last_list(items, "docker_style_config_files")
    helper = decode_last_string(items, _HELPER)
    diagnostics.ignore(filter_unknown(items, _DEFAULT_ARGUMENTS), DEFAULTS)
    _check_default_arguments(discover, files, helper, diagnostics)
    return OciDefaults(
        origin=diagnostics.locate(item.line),
        discover_ambient_credentials=discover is None or discover[0],
        docker_style_config_files=files and _resolve_paths(files[0], document.path, windows=windows),
        docker_credentials_helper=helper[0] if helper and is_valid_helper_name(helper[0]) else "",
    )


def _check_default_arguments(
    discover: tuple[bool, int] | None,
    files: tuple[tuple[str, ...], int] | None,
    helper: tuple[str, int] | None,
    diagnostics: ConfigurationDiagnostics,
) -> None:
    """Report invalid arguments. As in the clients, the block still applies."""
    if helper is not None and not is_valid_helper_name(helper[0]):
        message = f"invalid Docker credential helper name “{helper[0]}”"
        diagnostics.error(helper[1], _DEFAULTS_SUMMARY, message)
    if discover is not None and not discover[0] and files is not None:
        diagnostics.error(
            files[1],
            _DEFAULTS_SUMMARY,
            "`docker_style_config_files` has no effect when `discover_ambient_credentials` is false",
            hint="remove `docker_style_config_files`, or set `discover_ambient_credentials = true`",
        )


def _resolve_paths(files: Sequence[str], config_file: str, *, windows: bool) -> tuple[str, ...]:
    """Resolve paths against the configuration file's directory."""
    paths = ntpath if windows else posixpath
    directory = paths.dirname(config_file)
    return tuple(paths.normpath(paths.join(directory, file)) for file in files)
