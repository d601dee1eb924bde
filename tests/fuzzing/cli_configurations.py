"""Fuzz targets for CLI and Docker configuration: typed errors, no silently ignored settings, no leaked secrets."""

import re

from fuzzing.oracle import ensure
from lockwarden.core.sources.cli_config.credentials.docker_files import DockerFileError, parse_docker_file
from lockwarden.core.sources.cli_config.merging import merge_settings
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.file_settings import read_settings
from lockwarden.core.sources.cli_config.parser.reading import ConfigurationDocument, parse_config_file
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem

CANARY = "c4n4ry-t0k3n"
"""The token used in the corpus. It must not appear in diagnostics or reprs."""
_TOKEN_LINE = re.compile(rf'^ *token = "{CANARY}"$'.encode(), re.MULTILINE)
_ENVIRONMENT = {"HOME": "/home/user", "EMPTY": ""}
_ANY_CASE = frozenset(
    {
        "plugin_cache_dir",
        "plugin_cache_may_break_dependency_lock_file",
        "host",
        "credentials",
        "credentials_helper",
    }
)
_EXACT = frozenset({"provider_installation", "registry_protocols", "oci_credentials", "oci_default_credentials"})


def cli_config(data: bytes) -> None:
    """Parse an HCL or JSON CLI configuration and build its settings."""
    diagnostics = ConfigurationDiagnostics("file")
    try:
        document = parse_config_file(data, path="file")
    except SyntaxProblem as problem:
        ensure(0 <= problem.line <= data.count(b"\n") + 1, "an error names a line of the file")
        _check_no_leak(data, problem.message, problem.hint)
        return
    settings = read_settings(document, diagnostics, environ=_ENVIRONMENT)
    config = merge_settings(
        settings, [], environ=_ENVIRONMENT, diagnostics=diagnostics.diagnostics, ignored=diagnostics.ignored
    )
    _check_no_leak(data, repr(settings), repr(config), *map(repr, diagnostics.diagnostics))
    if not any(diagnostic.unreadable for diagnostic in diagnostics.diagnostics):
        _check_unknown_settings_reported(document, diagnostics)


def _check_unknown_settings_reported(document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics) -> None:
    ignored = {setting.name for setting in diagnostics.ignored}
    for item in document.items:
        known = item.name.casefold() in _ANY_CASE or item.name in _EXACT
        ensure(known or ".".join(filter(None, item.keys)) in ignored, f"the unknown setting {item.name!r} is named")


def docker_file(data: bytes) -> None:
    """Parse a Docker credentials file."""
    try:
        config = parse_docker_file(data, path="file")
    except DockerFileError as error:
        _check_no_leak(data, str(error), repr(error.__cause__))
        return
    _check_no_leak(data, repr(config))


def _check_no_leak(data: bytes, *texts: str) -> None:
    """Check for leaks only if the canary is certainly a token: once, on its own line, outside any template."""
    if data.count(CANARY.encode()) == 1 and _TOKEN_LINE.search(data) and b"${" not in data and b"<<" not in data:
        ensure(not any(CANARY in text for text in texts), "a token is never shown")
