"""Resolve the providers that the user asks to upgrade, and select the lock files that have them."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.model import FixTarget, Upgrade
from lockwarden.core.reports.model.edits import Exclusions
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.reports.model.result import SkippedPaths
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import InputError, InvalidVersionError, UnknownProviderError
from lockwarden.core.values.levels import Level
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.text.argument_lists import split_lists, split_release
from lockwarden.core.workspace.discovery.named_releases import match_providers

_ALL: Final = "all"
_SHORT_VERSION: Final = re.compile(r"\d+(\.\d+)?")
_MAX_CHOICES: Final = 20
_MAX_ROOTS: Final = 3


def match_upgrades(
    arguments: Iterable[str],
    targets: Sequence[FixTarget],
    *,
    upgrade_all: bool = False,
    level: Level = Level.MAJOR,
    edits_constraints: bool = False,
    exclude: Iterable[str] = (),
) -> dict[ProviderAddress, Upgrade]:
    """Resolve `PROVIDER[=VERSION]` arguments. A provider is a type, `NAMESPACE/TYPE` or a full address.

    Raises InputError for an unknown or ambiguous provider or version.
    """
    addresses = {address for target in targets for address in target.addresses}
    excluded = {address for name in split_lists(exclude) for address in match_providers(name, addresses)}
    upgrades: dict[ProviderAddress, Upgrade] = {}
    to_newest = Upgrade(level=level, edits_constraints=edits_constraints)
    for argument in split_lists(arguments):
        if argument == _ALL and not match_providers(argument, addresses):
            upgrade_all = True
            continue
        name, version_text = split_release(argument)
        matches = _match_one_provider(name, addresses)
        if matches <= excluded:
            raise InputError(f"cannot both upgrade and exclude “{name}”", hint="remove one of the two arguments")
        upgrade = to_newest
        if version_text is not None:
            version = _parse_version(name, version_text, _list_locked_versions(matches, targets))
            upgrade = Upgrade(version, edits_constraints=edits_constraints)  # The level does not limit it.
        if any(upgrades.get(address, upgrade) != upgrade for address in matches):
            raise InputError(f"cannot upgrade “{name}” to two different versions", hint="name each provider once")
        upgrades |= dict.fromkeys(matches - excluded, upgrade)
    if upgrade_all:
        routine = replace(to_newest, keeps_ceilings=level is not Level.MAJOR)
        return dict.fromkeys(addresses - excluded, routine) | upgrades
    return upgrades


def describe_exclusions(exclude: Iterable[str], targets: Sequence[FixTarget]) -> Exclusions:
    """A name that matches nothing is no error, so that a scheduled job survives the removal of a provider."""
    names, warnings = [], []
    for name in dict.fromkeys(split_lists(exclude)):
        if any(match_providers(name, target.addresses) for target in targets):
            names.append(name)
        else:
            warnings.append(f"`--exclude {name}` has no effect, because no selected root uses a provider of that name")
    return Exclusions(names=tuple(names), warnings=tuple(warnings))


def is_upgradable(target: FixTarget, arguments: Iterable[str], *, upgrade_all: bool) -> bool:
    """Return whether the lock file may have a provider that the arguments name, before any module is downloaded."""
    if not _has_lock_file(target):
        return False
    names = [split_release(argument)[0] for argument in split_lists(arguments)]
    return upgrade_all or _ALL in names or any(match_providers(name, target.addresses) for name in names)


def limit_to_upgrades(targets: Iterable[FixTarget], providers: Collection[ProviderAddress]) -> list[FixTarget]:
    """Keep the existing lock files that use one of the providers. A new one would lack the other providers."""
    selected = frozenset(providers)
    limited = (replace(target, only=selected) for target in targets if _has_lock_file(target))
    return [target for target in limited if target.addresses]


def describe_unlocked_roots(
    targets: Iterable[FixTarget], providers: Collection[ProviderAddress]
) -> Iterator[SkippedPaths]:
    unlocked = (target for target in targets if not _has_lock_file(target))
    paths = [target.lock_file.path for target in unlocked if any(address in providers for address in target.addresses)]
    if paths:
        roots = f"{format_count(len(paths), 'root')} without a lock file ({summarize_roots(paths, _MAX_ROOTS)})"
        yield SkippedPaths(count=len(paths), message=f"skipped {roots}. `fix` creates lock files")


def _has_lock_file(target: FixTarget) -> bool:
    return bool(target.original and target.original.strip())


def _match_one_provider(name: str, addresses: Collection[ProviderAddress]) -> set[ProviderAddress]:
    """Return the provider's addresses. There are several if roots install it from different registries."""
    matches = match_providers(name, addresses)
    if len({address.namespace for address in matches}) == 1:
        return matches
    choices = ", ".join(sorted(map(str, matches or addresses))[:_MAX_CHOICES])
    hint = f"choose one of: {choices}" if choices else "specify the directory of a root module"
    if matches:
        raise InputError(f"cannot upgrade “{name}”: several providers have this name", hint=hint)
    message = f"cannot upgrade “{name}”: no such provider is in use"
    raise UnknownProviderError(message, name=name, choices=choices, hint=hint)


def _list_locked_versions(addresses: Collection[ProviderAddress], targets: Sequence[FixTarget]) -> list[Version]:
    return [entry.version for target in targets for entry in target.lock_file.entries if entry.address in addresses]


def _parse_version(name: str, text: str, locked: Collection[Version]) -> Version:
    try:
        version = Version.parse(text)
    except InvalidVersionError as error:
        raise InputError(
            f"cannot upgrade “{name}”: {error.message}", hint=f"use an exact version, such as {name}=1.2.3"
        ) from error
    # The clients read `1` as 1.0.0, but someone who has 1.1.0 probably means the newest 1.x.
    newest_locked = max(locked, default=version)
    if _SHORT_VERSION.fullmatch(text) and version < newest_locked:
        raise InputError(
            f"cannot upgrade “{name}”: version “{text}” is ambiguous, because {version} would be a downgrade from "
            f"{newest_locked}",
            hint=f"give the full version, such as {name}={version}, or omit it to get the newest allowed version",
        )
    return version
