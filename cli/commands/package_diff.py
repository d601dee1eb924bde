"""`lockwarden package-diff`: compare two provider packages offline, without extracting them."""

from collections.abc import Iterator
from pathlib import Path

from msgspec import Struct

from lockwarden.cli.shared.output import write_stdout
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.core import __version__
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.compare.package_trees import InspectedPackage, inspect_package_path, inspect_package_tree
from lockwarden.core.reports.modules.text_package_diff import render_package_diff
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.review.package_diff import PackageDiff
from lockwarden.core.review.package_diff import diff_packages as diff_package_trees
from lockwarden.core.review.rereleases.model import PackageRelation
from lockwarden.core.system.environment import get_cache_dir, get_state_dir, get_utc_now
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import ArchiveError, InputError, InvalidHashError
from lockwarden.core.values.hashes import ZH

_HINT = "pass a provider zip archive or the `zh:` hash of a cached package"


class _Pair(Struct, frozen=True):
    before: InspectedPackage
    after: InspectedPackage

    @property
    def relation(self) -> PackageRelation:
        before, after = self.before, self.after
        return PackageRelation.from_hashes(before.zh, after.zh, before.facts.h1_directory, after.facts.h1_directory)


def diff_packages(before: str, after: str, *, output_format: str) -> int:
    """Print the diff. Return 0 if the archives are identical, otherwise 1. Raises InputError."""
    pair = run_interruptible(_inspect_pair(before, after))
    diff = diff_package_trees(pair.before.tree, pair.after.tree)
    code = select_exit_code(failed=pair.relation is not PackageRelation.SAME_BYTES)
    write_stdout(_render_json(pair, diff, code) if output_format == "json" else join_escaped(_format_diff(pair, diff)))
    return int(code)


async def _inspect_pair(before: str, after: str) -> _Pair:
    key = UserKey.load_or_create(get_state_dir() / KEY_FILE)
    async with PackageStore(get_cache_dir(), key=key, now=lambda: get_utc_now().timestamp()) as store:
        return _Pair(await _inspect_package(before, store), await _inspect_package(after, store))


async def _inspect_package(name: str, store: PackageStore) -> InspectedPackage:
    try:
        if name.startswith(f"{ZH}:"):
            zh = Hash.parse(name)
            cached = await store.read(zh, lambda file, stop: inspect_package_tree(file, zh, name, stop))
            if cached is None:
                raise InputError(f"{name} is not in the package cache", hint=_HINT)
            return cached
        return inspect_package_path(Path(name), name)
    except InvalidHashError as error:
        raise InputError(error.message, hint=_HINT) from error
    except ArchiveError as error:
        raise InputError(f"{name}: {error.message}", hint=error.hint or _HINT) from error
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid path"
        raise InputError(f"cannot read {name}: {reason}", hint=_HINT) from error


def _format_diff(pair: _Pair, diff: PackageDiff) -> Iterator[str]:
    yield pair.relation.label
    for sign, package in (("-", pair.before), ("+", pair.after)):
        yield f"  {sign} {package.zh}, {package.size} bytes"
        yield f"    {package.facts.h1_directory or 'h1 cannot be computed reliably'}"
        for anomaly in package.facts.oddities:
            yield f"    ▲ {anomaly.message}"
    yield from render_package_diff(diff)


def _render_json(pair: _Pair, diff: PackageDiff, code: ExitCode) -> str:
    from lockwarden.core.reports.json.provider_diff import ComparedArchiveJson, render_provider_diff_json

    packages = [
        ComparedArchiveJson.from_model(package.tree.name, package.zh, package.size, package.facts.h1_directory)
        for package in (pair.before, pair.after)
    ]
    return render_provider_diff_json(packages[0], packages[1], diff, pair.relation, code, version=__version__)
