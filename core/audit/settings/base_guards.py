"""Prevent a change under review from influencing its own audit through variables, programs or mirrors.

Configuration files are read from the base revision (see `files_at_base`). Programs and directories cannot be, so they
are skipped if that has no other effect, and rejected otherwise.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import Direct, FilesystemMirror, Method, ProviderInstallation
from lockwarden.core.sources.http.transport.client_certificates import CLIENT_CERT_VARIABLE, CLIENT_KEY_VARIABLE
from lockwarden.core.system.on_demand import find_committed_mirror
from lockwarden.core.system.processes import find_program
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.git.untrusted_paths import (
    UntrustedPaths,
    reject_untrusted_program,
    remove_untrusted_programs,
)

if TYPE_CHECKING:
    from lockwarden.core.sources.cli_config.credentials.service_helpers import HelperProgram

_MOVE_OUTSIDE_HINT: Final = Hint(
    "when you pass `--base`, use a path outside the working tree", Action.MOVE_FILE_OUTSIDE
)
_PYTHON_VARIABLES: Final = ("PYTHONPATH", "PYTHONHOME", "PYTHONUSERBASE")
_CODE_VARIABLES: Final = (*_PYTHON_VARIABLES, "DASK_CONFIG", "DASK_ROOT_CONFIG")
"""Search paths that control which code Python or Dask runs. An empty entry means the current directory."""
_TLS_VARIABLES: Final = (
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "GIT_SSL_CAINFO",
    "GIT_SSL_CAPATH",
    CLIENT_CERT_VARIABLE,
    CLIENT_KEY_VARIABLE,
)
"""Variables that select trusted CAs and the client certificate."""


def sanitize_environment(environ: Mapping[str, str], directory: str, untrusted: UntrustedPaths) -> dict[str, str]:
    """Return the environment without untrusted PATH entries and Git configuration.

    Raises InputError if a variable that loads code or configures TLS points to an untrusted path, and ToolError if
    the only Git is there.
    """
    environ = drop_ignored_python_paths(environ, directory, untrusted)
    for name in (*_CODE_VARIABLES, *_TLS_VARIABLES):
        for text in _split_paths(environ.get(name, ""), name):
            if untrusted.locate(text or ".", directory) is not None:
                raise _build_variable_error(name, text)
    return guard_programs(environ, directory, untrusted)


def guard_programs(environ: Mapping[str, str], directory: str, untrusted: UntrustedPaths) -> dict[str, str]:
    """Like `remove_untrusted_programs`, but raise ToolError if the only Git is untrusted."""
    sanitized = remove_untrusted_programs(environ, directory, untrusted)
    if untrusted.roots and find_program("git", sanitized) is None:
        reject_untrusted_program(("git",), environ, untrusted)
    return sanitized


def drop_ignored_python_paths(environ: Mapping[str, str], directory: str, untrusted: UntrustedPaths) -> dict[str, str]:
    """Under `python -I`, drop the Python variables with an untrusted path. Only a child process would use them."""
    kept = dict(environ)
    if not sys.flags.isolated:
        return kept
    for name in _PYTHON_VARIABLES:
        entries = _split_paths(environ.get(name, ""), name)
        if any(untrusted.locate(entry or ".", directory) is not None for entry in entries):
            del kept[name]
    return kept


def check_user_site(site_dir: str, directory: str, untrusted: UntrustedPaths) -> None:
    """Raise InputError if the user site-packages directory exists and is untrusted."""
    if Path(site_dir).is_dir() and untrusted.locate(site_dir, directory) is not None:
        raise InputError(
            f"{site_dir} is inside the working tree, so Python may have run code from the change under review",
            hint="run `python -I -m lockwarden.cli`, or set HOME to a directory outside the working tree",
        )


def _split_paths(value: str, name: str) -> Iterator[str]:
    if value:
        yield from value.split(os.pathsep) if name in {*_CODE_VARIABLES, "SSL_CERT_DIR"} else (value,)


def _build_variable_error(name: str, text: str) -> InputError:
    if name in _CODE_VARIABLES:
        entry = f"“{text}”" if text else "an empty entry means the current directory"
        return InputError(
            f"{name} points into the working tree ({entry}), so Python may have run code from the change under review",
            hint=Hint(f"unset {name} for this command, or omit `--base`", Action.UNSET_VARIABLE, name=name),
        )
    return InputError(
        f"cannot trust {name}: it points to {text} inside the working tree, which the change under review can modify",
        hint=_MOVE_OUTSIDE_HINT,
    )


def remove_untrusted_mirrors(
    installation: ProviderInstallation, client_env: ClientEnvironment, untrusted: UntrustedPaths
) -> tuple[ProviderInstallation, tuple[str, ...]]:
    """Return the installation without untrusted mirrors, and the paths of the removed mirrors.

    The lock file's author could supply matching packages there. Removed mirrors no longer suppress queries to the
    origin registry.
    """
    methods: list[Method] = []
    skipped: list[str] = []
    for method in installation.methods:
        match method:
            case FilesystemMirror(path=path) if _is_untrusted(path, client_env, untrusted):
                if (committed := find_committed_mirror(str(client_env.make_absolute(path)))) is None:
                    skipped.append(path)
                else:
                    methods.append(replace(method, path=committed))
            case Direct(unless_in=directories):
                outside = tuple(
                    directory for directory in directories if not _is_untrusted(directory, client_env, untrusted)
                )
                methods.append(replace(method, unless_in=outside))
            case _:
                methods.append(method)
    return replace(installation, methods=tuple(methods)), tuple(skipped)


def check_helper_path(helper: HelperProgram | None, client_env: ClientEnvironment, untrusted: UntrustedPaths) -> None:
    """Raise InputError if the change under review can modify the credentials helper."""
    if helper is not None and _is_untrusted(str(helper.path), client_env, untrusted):
        raise InputError(
            f"refusing to run the credentials helper {helper.path}: it is inside the working tree, which the "
            "change under review can modify",
            hint=_MOVE_OUTSIDE_HINT,
        )


def check_source_path(location: str, directory: str | Path, untrusted: UntrustedPaths) -> None:
    """Raise InputError if the change under review can modify a source directory."""
    path = Path(directory, location)
    if untrusted.locate(location, directory) is not None and find_committed_mirror(path) != str(path):
        raise InputError(
            f"cannot trust the source {location}: it is inside the working tree, so the change under review "
            "could supply packages that match its own lock file",
            hint="when comparing with a base revision, use a directory outside the working tree",
        )


def _is_untrusted(path: str, client_env: ClientEnvironment, untrusted: UntrustedPaths) -> bool:
    return untrusted.locate(str(client_env.make_absolute(path)), client_env.directory) is not None
