"""Load the user's settings, unless the change under review could have modified them."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.cli.shared.output import complain, let_output_know
from lockwarden.core.audit.options import AuditOptions, GivenOptions, insecure_hosts, read_options
from lockwarden.core.audit.user_settings import MAX_BYTES, UserSettings, read_user_settings
from lockwarden.core.git.untrusted_paths import Reach
from lockwarden.core.reports.model.result import UsedSettings
from lockwarden.core.system.environment import settings_file
from lockwarden.core.system.project_files import read_own_file
from lockwarden.core.values.errors import SettingsError
from lockwarden.core.values.origins import UsedFile
from lockwarden.core.values.platforms import current_platform

NO_SETTINGS: Final = UserSettings()


def settings_here(
    paths: Iterable[str] = (), *, recursive: bool = False, insecure_http: tuple[str, ...] = ()
) -> UserSettings:
    """Return the settings, or defaults if the file is missing or untrusted. Raises SettingsError."""
    path = settings_file()
    data = read_own_file(path, name=str(path), limit=MAX_BYTES, error=SettingsError, follow_links=True)
    if data is None:
        return NO_SETTINGS
    if _under_review(path, tuple(paths) or (".",), recursive=recursive):
        complain(
            f"ignoring the settings in {path}: the file is inside the working tree under review",
            prefix="lockwarden: note: ",
        )
        return NO_SETTINGS
    settings = read_user_settings(
        data, path=path, current=current_platform(), insecure_hosts=insecure_hosts(insecure_http)
    )
    let_output_know(settings)
    return settings


def _under_review(path: Path, paths: tuple[str, ...], *, recursive: bool) -> bool:
    """Return whether the file, or any path component leading to it, is inside a reviewed repository."""
    if Reach.of(paths).entered(path, Path.cwd()) is not None:
        return True
    roots = Reach.of((str(path.parent),)).roots if recursive else ()
    searched = [Path(os.path.realpath(name)) for name in paths]
    return any(root.is_relative_to(directory) for root in roots for directory in searched)


def options_with(settings: UserSettings, given: GivenOptions) -> AuditOptions:
    """Parse the options, taking default sources and platforms from the settings. Raises InputError."""
    options = read_options(given, directory=Path.cwd(), current=current_platform())
    sources = settings.sources if not given.source else ()
    platforms = settings.platforms if not given.platform else None
    if not sources and platforms is None:
        return options
    used = UsedSettings(
        file=UsedFile(path=settings.path, digest=settings.digest),
        sources=bool(sources),
        platforms=platforms is not None,
    )
    return replace(
        options,
        sources=sources or options.sources,
        platforms=platforms or options.platforms,
        settings=used,
    )


def options_here(given: GivenOptions, paths: Iterable[str] = (), *, recursive: bool = False) -> AuditOptions:
    """Load the settings and merge them with the options. Raises InputError."""
    return options_with(settings_here(paths, recursive=recursive, insecure_http=given.insecure_http), given)
