"""Load the user's settings, unless the change under review could have modified them."""

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.cli.shared.output import apply_output_settings, print_diagnostic
from lockwarden.core.audit.release_scope.requested_platforms import get_explicit_platforms
from lockwarden.core.audit.settings.options import AuditOptions, RawOptions, parse_audit_options, parse_insecure_hosts
from lockwarden.core.audit.settings.user_settings import MAX_BYTES, UserSettings, read_user_settings
from lockwarden.core.reports.model.result import UsedSettings
from lockwarden.core.system.environment import get_settings_path
from lockwarden.core.system.project_files import read_project_file
from lockwarden.core.values.errors import SettingsError
from lockwarden.core.values.origins import UsedFile
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

NO_SETTINGS: Final = UserSettings()


def load_settings(
    paths: Iterable[str] = (), *, recursive: bool = False, insecure_http: tuple[str, ...] = ()
) -> UserSettings:
    """Return the settings, or defaults if the file is missing or untrusted. Raises SettingsError."""
    path = get_settings_path()
    data = read_project_file(path, name=str(path), limit=MAX_BYTES, error=SettingsError, follow_links=True)
    if data is None:
        return NO_SETTINGS
    if _is_under_review(path, tuple(paths) or (".",), recursive=recursive):
        print_diagnostic(
            f"ignoring the settings in {path}: the file is inside the working tree under review, so it is not trusted",
            prefix="lockwarden: note: ",
        )
        return NO_SETTINGS
    settings = read_user_settings(
        data, path=path, current=current_platform(), insecure_hosts=parse_insecure_hosts(insecure_http)
    )
    apply_output_settings(settings)
    return settings


def _is_under_review(path: Path, paths: tuple[str, ...], *, recursive: bool) -> bool:
    """Return whether the file, or any path component leading to it, is inside a reviewed repository."""
    if UntrustedPaths.from_paths(paths).locate(path, Path.cwd()) is not None:
        return True
    roots = UntrustedPaths.from_paths((str(path.parent),)).roots if recursive else ()
    searched = [Path(os.path.realpath(name)) for name in paths]
    return any(root.is_relative_to(directory) for root in roots for directory in searched)


def merge_options(settings: UserSettings, raw_options: RawOptions) -> AuditOptions:
    """Parse the options, taking default sources and platforms from the settings. Raises InputError."""
    options = parse_audit_options(raw_options, directory=Path.cwd(), current=current_platform())
    options = replace(options, cache_size=settings.cache_size)
    sources = settings.sources if not raw_options.source else ()
    platforms = settings.platforms if not raw_options.platform else None
    if not sources and platforms is None:
        return options
    used = UsedSettings(
        file=UsedFile(path=settings.path, digest=settings.digest),
        sources=bool(sources),
        platforms=platforms is not None,
    )
    if platforms is not None:
        platforms = replace(platforms, trust_registry_hashes=raw_options.trust_registry_hashes)
    if platforms is not None and not platforms.all_platforms:
        options = replace(options, named_platforms=get_explicit_platforms(platforms, current_platform()))
    return replace(options, sources=sources or options.sources, platforms=platforms or options.platforms, settings=used)


def load_options(raw_options: RawOptions, paths: Iterable[str] = (), *, recursive: bool = False) -> AuditOptions:
    """Load the settings and merge them with the options. Raises InputError."""
    return merge_options(
        load_settings(paths, recursive=recursive, insecure_http=raw_options.insecure_http), raw_options
    )
