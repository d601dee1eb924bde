"""`lockwarden package-diff`: compare two provider packages offline, without extracting them."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.cli.shared.output import out
from lockwarden.cli.shared.signals import run_to_end
from lockwarden.core import __version__
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.compare.package_trees import LookedInto, look_into, look_into_path
from lockwarden.core.reports.modules.text_package_diff import package_lines
from lockwarden.core.reports.text.report import shown
from lockwarden.core.review.exit_codes import ExitCode, code_for
from lockwarden.core.review.package_diff import PackageDiff, package_diff
from lockwarden.core.review.rereleases.model import PackageRelation
from lockwarden.core.system.environment import cache_folder, clock, state_folder
from lockwarden.core.values.errors import ArchiveError, InputError, InvalidHashError
from lockwarden.core.values.hashes import ZH, Hash

_HINT = "pass a provider zip archive or the `zh:` hash of a cached package"


class _Pair(Struct, frozen=True):
    before: LookedInto
    after: LookedInto

    @property
    def relation(self) -> PackageRelation:
        before, after = self.before, self.after
        return PackageRelation.of(before.zh, after.zh, before.facts.h1_directory, after.facts.h1_directory)


def diff_packages(before: str, after: str, *, form: str) -> int:
    """Print the diff. Return 0 if the archives are identical, otherwise 1. Raises InputError."""
    pair = run_to_end(_looked_into(before, after))
    diff = package_diff(pair.before.tree, pair.after.tree)
    code = code_for(objected=pair.relation is not PackageRelation.SAME_BYTES)
    out(_json(pair, diff, code) if form == "json" else shown(_lines(pair, diff)))
    return int(code)


async def _looked_into(before: str, after: str) -> _Pair:
    key = UserKey.at(state_folder() / KEY_FILE)
    async with PackageStore(cache_folder(), key=key, now=lambda: clock().timestamp()) as store:
        return _Pair(await _one(before, store), await _one(after, store))


async def _one(name: str, store: PackageStore) -> LookedInto:
    try:
        if name.startswith(f"{ZH}:"):
            zh = Hash.parse(name)
            cached = await store.read(zh, lambda file, stop: look_into(file, zh, name, stop))
            if cached is None:
                raise InputError(f"{name} is not in the package cache", hint=_HINT)
            return cached
        return look_into_path(Path(name), name)
    except InvalidHashError as error:
        raise InputError(error.message, hint=_HINT) from error
    except ArchiveError as error:
        raise InputError(f"{name}: {error.message}", hint=error.hint or _HINT) from error
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        raise InputError(f"cannot read {name}: {reason}", hint=_HINT) from error


def _lines(pair: _Pair, diff: PackageDiff) -> Iterator[str]:
    yield pair.relation.label
    for sign, package in (("-", pair.before), ("+", pair.after)):
        yield f"  {sign} {package.zh}, {package.size} bytes"
        yield f"    {package.facts.h1_directory or 'h1 cannot be computed reliably'}"
        for anomaly in package.facts.oddities:
            yield f"    ▲ {anomaly.message}"
    yield from package_lines(diff)


def _json(pair: _Pair, diff: PackageDiff, code: ExitCode) -> str:
    from lockwarden.core.reports.json.provider_diff import ComparedArchiveJson, json_provider_diff

    packages = [
        ComparedArchiveJson.of(package.tree.name, package.zh, package.size, package.facts.h1_directory)
        for package in (pair.before, pair.after)
    ]
    return json_provider_diff(packages[0], packages[1], diff, pair.relation, code, version=__version__)
