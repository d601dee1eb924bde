"""The measured scenarios. Each yields one or more rows of the results table."""

import json
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from benchmarks.approved_build import PATCHED_PROVIDER, measure_approved_build
from benchmarks.branch_list import measure_branch_list
from benchmarks.bumps import measure_opentofu_bump, measure_small_bump, measure_terraform_bump
from benchmarks.commands import LONG_LIVED_PROVIDERS, measure_commands
from benchmarks.deferring_hook import WIDE_PROVIDER, measure_deferring_hook
from benchmarks.everyday import EVERYDAY_PROVIDERS, measure_everyday_checks
from benchmarks.fill_mirror import MIRRORED_PROVIDERS, measure_fill_mirror
from benchmarks.large_repositories import THREE_VERSIONS, measure_large_repositories
from benchmarks.machine import find_clients
from benchmarks.mirror_approval import REVIEWED_PROVIDERS, measure_mirror_approval
from benchmarks.pins import measure_pin_edits
from benchmarks.processes import LOCKWARDEN, RunError, Usage
from benchmarks.releases import HOST, OPENTOFU_HOST, PLATFORMS, TERRAFORM_HOST, ProviderSet, Release
from benchmarks.roots import COMMIT_ALL, verify_lock_file, write_root, write_tree
from benchmarks.runner import Runner
from benchmarks.slow_link import (
    LARGE_PACKAGES,
    REAL_SIZED_PACKAGES,
    SMALL_PACKAGES,
    measure_real_sized_packages,
    measure_slow_link,
    measure_slow_link_start,
)
from benchmarks.start_up import measure_start_up
from benchmarks.table import Row, compute_median, compute_ratio
from benchmarks.tui import measure_tui
from benchmarks.upgrade_one import MANY_PROVIDERS, measure_upgrade_of_one

_MB: Final = 1_000_000
_COMMON: Final = PLATFORMS[:3]


def _run_lock(runner: Runner, program: str, releases: Sequence[Release], platforms: Sequence[str]) -> Usage:
    """Add hashes to a lock file that has only versions, with an empty cache."""
    root = runner.create_directory(program)
    write_root(root, releases, ())
    command, flag = ((LOCKWARDEN,), "--platform") if program == "lockwarden" else ((program, "providers"), "-platform")
    usage = runner.run(root, *command, "lock", *(f"{flag}={platform}" for platform in platforms), cold=True)
    verify_lock_file(root, releases, platforms)
    return usage


def _compare_lock(runner: Runner) -> dict[str, list[Usage]]:
    lock = partial(_run_lock, runner, releases=runner.releases, platforms=runner.providers.platforms)
    return runner.measure({program: partial(lock, program) for program in (*find_clients(), "lockwarden")})


def _measure_latency(runner: Runner) -> Iterator[Row]:
    """Check a complete lock file again. The clients have no cache of hashes, so they download every package."""
    root = runner.create_directory("root")
    write_root(root, runner.releases, _COMMON)
    commands = {"lockwarden": partial(runner.run, root, LOCKWARDEN, "check")}
    commands["lockwarden"]()  # fills the cache
    platforms = [f"-platform={platform}" for platform in _COMMON]
    for client in find_clients():
        commands[client] = partial(runner.run, root, client, "providers", "lock", *platforms)

    runner.registry.latency = 0.1
    runs = runner.measure(commands)
    verify_lock_file(root, runner.releases, _COMMON)
    yield Row("Warm `check` of 5 providers (2 MB), with 100 ms of latency per request", runs)


def _measure_pull_request(runner: Runner) -> Iterator[Row]:
    root = runner.create_directory("repository")
    before, after = runner.releases[:-1], runner.releases[1:]
    write_root(root, before, _COMMON)
    runner.run(root, "sh", "-c", COMMIT_ALL)
    write_root(root, after, _COMMON)
    check = partial(runner.run, root, LOCKWARDEN, "check", "--base=main", cold=True)
    clients = {client: partial(_run_lock, runner, client, after, _COMMON) for client in find_clients()}
    changed_only = runner.measure({"lockwarden": partial(check, "--changed-only")})
    yield Row("Cold `check --changed-only`, 1 of 20 providers upgraded", changed_only)
    yield Row("Cold `check` of all 20 providers (2 MB)", runner.measure({"lockwarden": check, **clients}))

    # No user's registry responds at once.
    runner.registry.latency = 0.05
    runs = runner.measure({"lockwarden": check, **clients})
    yield Row("Cold `check` of all 20 providers (2 MB), with 50 ms per response", runs)


def _measure_large_package(runner: Runner) -> Iterator[Row]:
    content = runner.providers.content
    name, size = (
        (f"`{content.name}`", content.stat().st_size) if isinstance(content, Path) else ("generated data", content)
    )
    zipped = runner.registry.files[runner.releases[0].get_file_name(f"{PLATFORMS[0]}.zip")].stat().st_size
    runs = _compare_lock(runner)
    title = f"Cold `lock` of {name} ({size / _MB:,.0f} MB, {zipped / _MB:.0f} MB zipped)"
    yield Row(title, runs)


def _measure_upgrade(runner: Runner) -> Iterator[Row]:
    old, new = runner.releases

    def upgrade(*command: str) -> Usage:
        tree = runner.create_directory("tree")
        write_tree(tree, [old], _COMMON, roots=100)
        runner.run(tree, "sh", "-c", COMMIT_ALL)
        usage = runner.run(tree, *command, cold=True)
        for root in tree.glob("root*"):
            verify_lock_file(root, [new], _COMMON)
        return usage

    runs = runner.measure({"lockwarden": partial(upgrade, LOCKWARDEN, "upgrade", new.address)})
    flags = " ".join(f"-platform={platform}" for platform in _COMMON)
    for client in find_clients():
        # One round is enough, because it already repeats the commands 100 times.
        steps = f"{client} -chdir=$root init -upgrade -backend=false; {client} -chdir=$root providers lock {flags}"
        if client == "terraform":
            steps += " -enable-plugin-cache"  # OpenTofu 1.11 has no such option.
        plugin_cache = 'export TF_PLUGIN_CACHE_DIR="$HOME/plugins"; mkdir "$TF_PLUGIN_CACHE_DIR"'
        runs[client] = [upgrade("sh", "-ec", f"{plugin_cache}; for root in root*; do {steps}; done")]
    yield Row("Cold `upgrade`, 100 roots, 3 platforms (20 MB)", runs)


def _prepare_warm_check(runner: Runner, roots: int) -> partial[Usage]:
    tree = runner.create_directory("tree")
    write_tree(tree, runner.releases, _COMMON, roots=roots)
    runner.run(tree, LOCKWARDEN, "check", *map(str, sorted(tree.iterdir())[: len(runner.releases)]))
    return partial(runner.run, tree, LOCKWARDEN, "check", "-r")


def _measure_configuration(runner: Runner) -> Iterator[Row]:
    check = _prepare_warm_check(runner, 100)
    runs = runner.measure({"lockwarden": check, "no-config": partial(check, "--no-config")})
    overhead = 1 / compute_ratio(runs, "no-config") - 1
    note = f"{overhead:+.0%} over `--no-config` ({compute_median(runs['no-config']):.2f} s)."
    yield Row("Warm `check -r`, 100 roots", runs, note)


def _measure_large_tree(runner: Runner) -> Iterator[Row]:
    yield Row("Warm `check -r`, 1,000 roots", runner.measure({"lockwarden": _prepare_warm_check(runner, 1000)}))


def _measure_small_packages(runner: Runner) -> Iterator[Row]:
    yield Row("Cold `lock`, 10 providers, 5 platforms (20 MB)", _compare_lock(runner))
    check = partial(runner.run, runner.directory / "lockwarden", LOCKWARDEN, "check")
    yield Row("Warm `check` of that lock file", runner.measure({"lockwarden": check}))


def _measure_organisation(runner: Runner) -> Iterator[Row]:
    tree = runner.create_directory("repositories")
    write_tree(tree, runner.releases, _COMMON, roots=500)
    runner.run(tree, "sh", "-ec", f"for root in root*; do (cd $root && {COMMIT_ALL}); done")
    reports = "--report=html:report.html", "--report=json:report.json"
    survey = partial(runner.run, runner.directory, LOCKWARDEN, "organisation", *reports, str(tree), cold=True)
    yield Row("Cold `organisation`, 500 repositories", runner.measure({"lockwarden": survey}))


def _measure_backfill(runner: Runner) -> Iterator[Row]:
    runs = runner.measure({"lockwarden": partial(_run_backfill, runner)})
    yield Row("`registry backfill`, 2,000 packages (2 MB)", runs)


def _run_backfill(runner: Runner) -> Usage:
    """Raise `--host-starts`, because the default rate limit would set the time."""
    directory = runner.create_directory("metadata")
    (release,) = runner.releases
    for number in range(400):
        targets = []
        for platform, hashes in release.hashes.items():
            system, arch = platform.split("_")
            name = release.get_file_name(f"{platform}.zip")
            url = f"https://{HOST}/copy{number}/{name}"
            targets.append({"os": system, "arch": arch, "filename": name, "download_url": url, "shasum": hashes["zh"]})
        path = directory / f"providers/c/copy{number}/{release.name}.json"
        path.parent.mkdir(parents=True)
        path.write_text(json.dumps({"versions": [{"version": release.version, "targets": targets}]}, indent=2))
    usage = runner.run(directory, LOCKWARDEN, "registry", "backfill", ".", "--step=run", "--host-starts=1000")
    if (done := (directory / "lockwarden-backfill.jsonl").read_text("utf-8").count('"state":"done"')) != 2000:
        raise RunError(f"the backfill hashed {done} of 2000 packages")
    return usage


class Scenario(NamedTuple):
    providers: ProviderSet
    measure: Callable[[Runner], Iterator[Row]]
    host: str = HOST


_SHARED: Final = ProviderSet("shared", 30, _COMMON, _MB)
_UPGRADED: Final = ProviderSet("upgrade", 1, PLATFORMS[:5], 20 * _MB, has_upgrade=True)
_BUMPED: Final = ProviderSet("bump", 1, PLATFORMS, 300 * _MB, has_upgrade=True)
SCENARIOS: Final = {
    "pull-request": Scenario(ProviderSet("pull", 20, PLATFORMS, 2 * _MB, has_upgrade=True), _measure_pull_request),
    "large": Scenario(ProviderSet("large", 1, PLATFORMS[:1], 1300 * _MB), _measure_large_package),
    "start-up": Scenario(EVERYDAY_PROVIDERS, measure_start_up),
    "upgrade-one": Scenario(MANY_PROVIDERS, measure_upgrade_of_one),
    "upgrade": Scenario(_UPGRADED, _measure_upgrade),
    "pins": Scenario(_UPGRADED, measure_pin_edits, TERRAFORM_HOST),
    "bump-small": Scenario(_UPGRADED, measure_small_bump, TERRAFORM_HOST),
    "bump-terraform": Scenario(_BUMPED, measure_terraform_bump, TERRAFORM_HOST),
    "bump-opentofu": Scenario(_BUMPED, measure_opentofu_bump, OPENTOFU_HOST),
    "deferring-hook": Scenario(WIDE_PROVIDER, measure_deferring_hook, OPENTOFU_HOST),
    "everyday": Scenario(EVERYDAY_PROVIDERS, measure_everyday_checks),
    "commands": Scenario(LONG_LIVED_PROVIDERS, measure_commands),
    "branch-list": Scenario(LONG_LIVED_PROVIDERS, measure_branch_list),
    "latency": Scenario(ProviderSet("latency", 5, PLATFORMS, 2 * _MB), _measure_latency),
    "slow-link": Scenario(SMALL_PACKAGES, measure_slow_link),
    "slow-link-large": Scenario(LARGE_PACKAGES, measure_slow_link_start),
    "real-size": Scenario(REAL_SIZED_PACKAGES, measure_real_sized_packages),
    "configuration": Scenario(_SHARED, _measure_configuration),
    "tree": Scenario(_SHARED, _measure_large_tree),
    "large-repository": Scenario(THREE_VERSIONS, measure_large_repositories),
    "small": Scenario(ProviderSet("small", 10, PLATFORMS[:5], 20 * _MB), _measure_small_packages),
    "fill-mirror": Scenario(MIRRORED_PROVIDERS, measure_fill_mirror),
    "approved-build": Scenario(PATCHED_PROVIDER, measure_approved_build),
    "mirror-approval": Scenario(REVIEWED_PROVIDERS, measure_mirror_approval),
    "organisation": Scenario(_SHARED, _measure_organisation),
    "backfill": Scenario(ProviderSet("backfill", 1, PLATFORMS[:5], 2 * _MB), _measure_backfill),
    "tui": Scenario(_SHARED, measure_tui),
}
QUICK_SCENARIOS: Final = ("pull-request", "configuration")
