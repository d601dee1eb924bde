"""Find and load the CLI configuration."""

import hashlib
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.sources.cli_config.merging import merge_settings
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics, IgnoredSetting
from lockwarden.core.sources.cli_config.parser.file_settings import read_settings
from lockwarden.core.sources.cli_config.parser.files import ON_DISK, ConfigFiles
from lockwarden.core.sources.cli_config.parser.locations import (
    CONFIG_SUFFIXES,
    OPENTOFU_NAMES,
    ClientEnvironment,
    MainFile,
    locate_config_directory,
    locate_main_file,
)
from lockwarden.core.sources.cli_config.parser.reading import parse_config_file
from lockwarden.core.sources.cli_config.parser.settings import CliConfig, FileSettings, FilesystemMirror, Setting
from lockwarden.core.terraform.hcl.syntax import SyntaxProblem
from lockwarden.core.values import Client, Severity
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.origins import OriginKind, UsedFile

MAX_FILES: Final = 1_000
"""Limit on the number of files in the configuration directory."""

_PERMISSIONS_HINT: Final = "make the CLI configuration readable by the current user"
_BOTH_CLIENTS: Final = (Client.OPENTOFU, Client.TERRAFORM)


def load_cli_config(client_env: ClientEnvironment, files: ConfigFiles = ON_DISK) -> CliConfig:
    """Load the configuration from files and variables, without running helpers. Performs blocking I/O.

    Invalid contents become diagnostics: call `raise_for_errors` on the result to raise CliConfigError for unusable
    files. Errors from `files` other than OSError propagate.
    """
    loader = _Loader(client_env, files)
    main = locate_main_file(client_env, files.exists)
    directory = locate_config_directory(client_env, files.exists)
    main_settings = None if main is None else loader.read_main(main)
    directory_settings = [] if directory is None else loader.read_directory(Path(directory))
    config = merge_settings(
        main_settings,
        directory_settings,
        environ=client_env.environ,
        diagnostics=loader.diagnostics,
        ignored=loader.ignored,
    )
    config = replace(config, used=tuple(loader.used))
    return config.with_diagnostics(tuple(_check_directories(config, client_env)))


class _Loader:
    """Reads configuration files and collects diagnostics."""

    def __init__(self, client_env: ClientEnvironment, files: ConfigFiles) -> None:
        self.diagnostics: list[Diagnostic] = []
        self.ignored: list[IgnoredSetting] = []
        self.used: list[UsedFile] = []
        self._client_env = client_env
        self._files = files

    def read_main(self, main: MainFile) -> FileSettings | None:
        """Return the main file's settings, or None if it is missing or unusable."""
        path = Path(main.path)
        try:
            data = self._files.read(path)
        except FileNotFoundError, NotADirectoryError:
            if main.variable:
                self._warn(
                    path,
                    f"the CLI configuration file set in {main.variable} does not exist. Terraform and "
                    "OpenTofu continue without it",
                )
            return None
        except (OSError, ValueError) as error:
            self._warn(
                path,
                f"cannot open the CLI configuration file{_format_reason(error)}. Terraform and OpenTofu "
                "continue without it",
                hint=_PERMISSIONS_HINT,
            )
            return None
        except SyntaxProblem as problem:
            self._report_unreadable(path, problem)
            return None
        return self._parse_settings(path, data, clients=_get_readers(main))

    def read_directory(self, directory: Path) -> list[FileSettings]:
        """Return the settings of each configuration file in the directory, in filename order."""
        try:
            names = sorted(
                (name for name in self._files.list_names(directory) if name.endswith(CONFIG_SUFFIXES)), key=os.fsencode
            )
        except FileNotFoundError, NotADirectoryError:
            return []
        except OSError as error:
            message = f"cannot read the CLI configuration directory{_format_reason(error)}"
            self._report_unreadable(directory, SyntaxProblem(0, message, hint=_PERMISSIONS_HINT))
            return []
        if len(names) > MAX_FILES:
            message = f"the CLI configuration directory exceeds the limit of {MAX_FILES} configuration files"
            self._report_unreadable(directory, SyntaxProblem(0, message))
            return []
        results = (self._read(directory / name) for name in names)
        return [settings for settings in results if settings is not None]

    def _read(self, path: Path) -> FileSettings | None:
        try:
            data = self._files.read(path)
        except OSError as error:
            if isinstance(error, FileNotFoundError) and self._files.get_revision(path):
                return None  # The file exists only in the working tree, not in the base revision.
            message = f"cannot read the CLI configuration file{_format_reason(error)}"
            self._report_unreadable(path, SyntaxProblem(0, message, hint=_PERMISSIONS_HINT))
        except SyntaxProblem as problem:
            self._report_unreadable(path, problem)
        else:
            return self._parse_settings(path, data)
        return None

    def _parse_settings(
        self, path: Path, data: bytes, *, clients: tuple[Client, ...] = _BOTH_CLIENTS
    ) -> FileSettings | None:
        diagnostics = ConfigurationDiagnostics(str(path), clients)
        try:
            document = parse_config_file(data, path=str(path))
        except SyntaxProblem as problem:
            self._report_unreadable(path, problem)
            return None
        client_env = self._client_env
        digest = f"sha256:{hashlib.sha256(data).hexdigest()}"
        self.used.append(UsedFile(path=str(path), digest=digest, revision=self._files.get_revision(path)))
        settings = read_settings(document, diagnostics, environ=client_env.environ, windows=client_env.is_windows)
        self.diagnostics += diagnostics.diagnostics
        self.ignored += diagnostics.ignored
        return settings

    def _report_unreadable(self, path: Path, problem: SyntaxProblem) -> None:
        diagnostics = ConfigurationDiagnostics(str(path))
        summary = f"Error parsing {path}"
        diagnostics.error(problem.line, summary, problem.message, hint=problem.hint, unreadable=True)
        self.diagnostics += diagnostics.diagnostics

    def _warn(self, path: Path, message: str, *, hint: str = "") -> None:
        diagnostics = ConfigurationDiagnostics(str(path))
        diagnostics.warning(0, "Unable to open CLI configuration file", message, hint=hint)
        self.diagnostics += diagnostics.diagnostics


def _format_reason(error: Exception) -> str:
    reason = error.strerror if isinstance(error, OSError) else "invalid path"
    return f": {reason}" if reason else ""


def _get_readers(main: MainFile) -> tuple[Client, ...]:
    """Return the clients that may read the main file.

    Only OpenTofu reads its own default files. It falls back to Terraform's, and a file selected by a variable may be
    intended for either client.
    """
    return (Client.OPENTOFU,) if main.path.name in OPENTOFU_NAMES and not main.variable else _BOTH_CLIENTS


def _check_directories(config: CliConfig, client_env: ClientEnvironment) -> Iterator[Diagnostic]:
    if config.plugin_cache_dir is not None and (problem := _check_plugin_cache(config.plugin_cache_dir)) is not None:
        yield problem
    for method in () if config.provider_installation is None else config.provider_installation.methods:
        if isinstance(method, FilesystemMirror) and (
            message := _describe_missing_mirror(method.path, str(client_env.make_absolute(method.path)))
        ):
            yield Diagnostic(
                severity=Severity.WARNING,
                summary="Filesystem mirror not found",
                message=message,
                origin=method.origin,
                hint="use an absolute path. Terraform and OpenTofu do not expand `~` or `$HOME` in mirror paths"
                if method.path.startswith("~") or "$" in method.path
                else "create the mirror directory, or remove the `filesystem_mirror` block",
            )


def _describe_missing_mirror(name: str, path: str) -> str:
    """Explain why the path is not a usable mirror. Return an empty string if it may be a directory."""
    if os.path.isfile(path):  # noqa: PTH113
        return f"the filesystem mirror {name} is a file instead of a directory, so `init` will find no providers there"
    if _may_exist(path):
        return ""
    if os.path.lexists(path):
        return f"the filesystem mirror {name} is a broken symlink, so `init` will find no providers there"
    return f"the filesystem mirror {name} does not exist, so `init` will fail for every provider that uses this mirror"


def _may_exist(path: str) -> bool:
    try:
        os.stat(path)  # noqa: PTH116 - the value may not be a valid path
    except FileNotFoundError, NotADirectoryError, ValueError:
        return False
    except OSError:
        return True
    return True


def _check_plugin_cache(cache: Setting[str]) -> Diagnostic | None:
    try:
        os.stat(cache.value)  # noqa: PTH116 - the value may not be a valid path
    except (OSError, ValueError) as error:
        if cache.origin.kind is OriginKind.FILE:
            expansion = "In `plugin_cache_dir`, `$HOME` is expanded but `~` is not"
        else:
            expansion = "In TF_PLUGIN_CACHE_DIR, `~` and `$HOME` are not expanded"
        return Diagnostic(
            severity=Severity.ERROR,
            summary="The specified plugin cache dir cannot be opened",
            message=f"cannot open the plugin cache {cache.value}{_format_reason(error)}",
            origin=cache.origin,
            hint=f"create the plugin cache directory. {expansion}",
        )
    return None
