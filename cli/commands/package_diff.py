"""`lockwarden package-diff`: compare the files and builds of two provider packages, without extracting them."""

import os
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from msgspec import Struct

from lockwarden.cli.shared.output import print_diagnostic, write_stdout
from lockwarden.cli.shared.signals import run_interruptible
from lockwarden.core import __version__
from lockwarden.core.audit.packages.trees import InspectedPackage, inspect_package_path, inspect_package_with_build
from lockwarden.core.audit.settings.options import RawOptions
from lockwarden.core.reports.build_summary import BUILD_HEADING, list_module_changes, summarize_builds
from lockwarden.core.reports.modules.text_package_diff import render_package_diff
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.contents.package_diff import PackageDiff
from lockwarden.core.review.contents.package_diff import diff_packages as diff_package_trees
from lockwarden.core.review.contents.verified_packages import UnavailablePackage
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code
from lockwarden.core.review.rereleases.model import PackageRelation
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.system.environment import get_cache_dir, get_state_dir, get_utc_now
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import ArchiveError, InputError, InvalidHashError
from lockwarden.core.values.hashes import ZH

_HINT = "pass a provider zip archive, the `zh:` hash of a cached package, or a release such as hashicorp/aws@6.0.0"


class _Pair(Struct, frozen=True):
    before: InspectedPackage
    after: InspectedPackage
    provenance: tuple[str, str]
    """For each package that was named as a release, its source and signer. Empty for the others."""

    @property
    def relation(self) -> PackageRelation:
        before, after = self.before, self.after
        return PackageRelation.from_hashes(before.zh, after.zh, before.facts.h1_directory, after.facts.h1_directory)


def diff_packages(before: str, after: str, raw_options: RawOptions, *, output_format: str) -> int:
    """Print the diff. Return 0 if the archives are identical, 1 if they differ, and 3 if a source did not respond.

    Raises InputError, also for a release that does not exist or does not verify.
    """
    names = dict.fromkeys((before, after))
    releases = [name for name in names if _is_release(name)]
    # Files are read first, so that a mistyped path fails before any download.
    packages = run_interruptible(_inspect_local([name for name in names if name not in releases]))
    provenance = dict.fromkeys(names, "")
    if releases:
        from lockwarden.cli.commands.named_packages import fetch_releases

        for name, fetched in zip(releases, fetch_releases(releases, raw_options), strict=True):
            if isinstance(fetched, UnavailablePackage):
                return _report_unavailable(fetched)
            packages[name], provenance[name] = fetched.package, fetched.provenance

    pair = _Pair(packages[before], packages[after], (provenance[before], provenance[after]))
    diff = diff_package_trees(pair.before.tree, pair.after.tree)
    code = select_exit_code(failed=pair.relation is not PackageRelation.SAME_BYTES)
    write_stdout(_render_json(pair, diff, code) if output_format == "json" else join_escaped(_format_diff(pair, diff)))
    return int(code)


def _is_release(name: str) -> bool:
    """Return whether an argument is `PROVIDER@VERSION`. A path may contain `@` too, and takes precedence."""
    is_path = name.endswith(".zip") or os.path.lexists(name)
    return "@" in name and not is_path


def _report_unavailable(package: UnavailablePackage) -> int:
    # Exit code 1 would say that the packages were compared.
    if not package.is_incomplete:
        raise InputError(package.reason, hint=package.hint)
    print_diagnostic(package.reason, hint=package.hint)
    return int(ExitCode.INCOMPLETE)


async def _inspect_local(names: Sequence[str]) -> dict[str, InspectedPackage]:
    if not names:
        return {}
    key = UserKey.load_or_create(get_state_dir() / KEY_FILE)
    async with PackageStore(get_cache_dir(), key=key, now=lambda: get_utc_now().timestamp()) as store:
        return {name: await _inspect_package(name, store) for name in names}


async def _inspect_package(name: str, store: PackageStore) -> InspectedPackage:
    try:
        if name.startswith(f"{ZH}:"):
            zh = Hash.parse(name)
            cached = await store.read(zh, partial(inspect_package_with_build, zh=zh, name=name))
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
    for sign, package, provenance in zip("-+", (pair.before, pair.after), pair.provenance, strict=True):
        yield f"  {sign} {package.zh}, {package.size} bytes"
        yield f"    {package.facts.h1_directory or 'h1 cannot be computed reliably'}"
        if provenance:
            yield f"    {provenance}"
        for anomaly in package.facts.oddities:
            yield f"    ▲ {anomaly.message}"
    yield from render_package_diff(diff)

    # The builds come last, because a long diff of the changelog would scroll them out of view.
    if diff.builds is not None:
        yield from ("", BUILD_HEADING)
        yield from (f"  {line}" for line in summarize_builds(diff.builds))
        yield from (f"    {line}" for line in list_module_changes(diff.builds))


def _render_json(pair: _Pair, diff: PackageDiff, code: ExitCode) -> str:
    from lockwarden.core.reports.json.provider_diff import ComparedArchiveJson, render_provider_diff_json

    packages = [
        ComparedArchiveJson.from_model(package.tree.name, package.zh, package.size, package.facts.h1_directory)
        for package in (pair.before, pair.after)
    ]
    return render_provider_diff_json(packages[0], packages[1], diff, pair.relation, code, version=__version__)
