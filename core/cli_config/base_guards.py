"""Prevent a change under review from influencing its own audit through variables, programs or mirrors.

Configuration files are read from the base revision (see `files_at_base`). Programs and directories cannot be, so they
are skipped if that has no other effect, and rejected otherwise.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from lockwarden.core.cli_config.parser.locations import Surroundings
from lockwarden.core.cli_config.parser.settings import Direct, FilesystemMirror, Method, ProviderInstallation
from lockwarden.core.git.untrusted_paths import Reach
from lockwarden.core.http.transport.client_certificates import CERTIFICATE, KEY
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hints import Action, Hint

if TYPE_CHECKING:
    from lockwarden.core.cli_config.credentials.service_helpers import HelperProgram

_OUTSIDE: Final = Hint("move it outside the working tree to use it with `--base`", Action.MOVE_FILE_OUTSIDE)
_CODE: Final = ("PYTHONPATH", "PYTHONHOME", "PYTHONUSERBASE", "DASK_CONFIG", "DASK_ROOT_CONFIG")
"""Search paths that control which code Python or Dask runs. An empty entry means the current directory."""
_TRUST: Final = ("SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO", "GIT_SSL_CAPATH", CERTIFICATE, KEY)
"""Variables that select trusted CAs and the client certificate."""
_GIT_HOMES: Final = ("HOME", "XDG_CONFIG_HOME")


def guarded(environ: Mapping[str, str], directory: str, reach: Reach) -> dict[str, str]:
    """Return the environment without untrusted PATH entries and Git configuration.

    Raises InputError if a variable that loads code or configures TLS points to an untrusted path.
    """
    for name in (*_CODE, *_TRUST):
        for text in _folders(environ.get(name, ""), name):
            if reach.entered(text or ".", directory) is not None:
                raise _refusal(name, text)
    sanitized = dict(environ)
    if "PATH" in sanitized:
        sanitized["PATH"] = os.pathsep.join(
            entry for entry in sanitized["PATH"].split(os.pathsep) if reach.entered(entry or ".", directory) is None
        )
    global_config = sanitized.get("GIT_CONFIG_GLOBAL")
    config_variables = _GIT_HOMES if global_config is None else ("GIT_CONFIG_GLOBAL",)
    if any(sanitized.get(name) and reach.entered(sanitized[name], directory) is not None for name in config_variables):
        sanitized["GIT_CONFIG_GLOBAL"] = os.devnull
    if (system := sanitized.get("GIT_CONFIG_SYSTEM")) and reach.entered(system, directory) is not None:
        sanitized["GIT_CONFIG_NOSYSTEM"] = "1"
    return sanitized


def refuse_user_site(folder: str, directory: str, reach: Reach) -> None:
    """Raise InputError if the user site-packages directory exists and is untrusted."""
    if Path(folder).is_dir() and reach.entered(folder, directory) is not None:
        raise InputError(
            f"{folder} is inside the working tree, so Python may have run code from the change under review",
            hint="run `python -I -m lockwarden.cli`, or set HOME to a directory outside the working tree",
        )


def _folders(value: str, name: str) -> Iterator[str]:
    if value:
        yield from value.split(os.pathsep) if name in {*_CODE, "SSL_CERT_DIR"} else (value,)


def _refusal(name: str, text: str) -> InputError:
    if name in _CODE:
        return InputError(
            f"{name} points into the working tree ({f'“{text}”' if text else 'through an empty entry'}), so Python may"
            " have run code from the change under review",
            hint=Hint(f"unset {name} for this command, or omit `--base`", Action.UNSET_VARIABLE, name=name),
        )
    return InputError(
        f"{name} points to {text} inside the working tree, where the change under review can replace it",
        hint=_OUTSIDE,
    )


def out_of_reach(
    installation: ProviderInstallation, surroundings: Surroundings, reach: Reach
) -> tuple[ProviderInstallation, tuple[str, ...]]:
    """Return the installation without untrusted mirrors, and the paths of the removed mirrors.

    The lock file's author could supply matching packages there. Removed mirrors no longer suppress queries to the
    origin registry.
    """
    methods: list[Method] = []
    skipped: list[str] = []
    for method in installation.methods:
        match method:
            case FilesystemMirror(path=path) if _is_in(path, surroundings, reach):
                skipped.append(path)
            case Direct(unless_in=directories):
                outside = tuple(directory for directory in directories if not _is_in(directory, surroundings, reach))
                methods.append(replace(method, unless_in=outside))
            case _:
                methods.append(method)
    return replace(installation, methods=tuple(methods)), tuple(skipped)


def refuse_helper(helper: HelperProgram | None, surroundings: Surroundings, reach: Reach) -> None:
    """Raise InputError if the change under review can modify the credentials helper."""
    if helper is not None and _is_in(str(helper.path), surroundings, reach):
        raise InputError(
            f"refusing to run the credentials helper {helper.path}: it is inside the working tree", hint=_OUTSIDE
        )


def refuse_source(location: str, directory: str | Path, reach: Reach) -> None:
    """Raise InputError if the change under review can modify a source directory."""
    if reach.entered(location, directory) is not None:
        raise InputError(
            f"cannot trust the source {location}: it is inside the working tree, so the change under review "
            "could supply packages that match its own lock file",
            hint="when comparing with a base revision, use a directory outside the working tree",
        )


def _is_in(path: str, surroundings: Surroundings, reach: Reach) -> bool:
    return reach.entered(str(surroundings.absolute(path)), surroundings.directory) is not None
