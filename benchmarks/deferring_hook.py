"""Commit a bump that locks every platform, with and without `--defer-other-platforms`."""

from collections.abc import Iterator
from functools import partial
from typing import Final

from benchmarks.processes import Usage
from benchmarks.releases import PLATFORMS, ProviderSet
from benchmarks.roots import COMMIT_ALL, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row, compute_ratio

WIDE_PROVIDER: Final = ProviderSet("wide", 1, PLATFORMS, 20_000_000, has_upgrade=True)
_DEFER: Final = "--defer-other-platforms"


def _commit_bump(runner: Runner, option: str) -> Usage:
    old, new = runner.releases
    root = runner.create_directory("repository")
    write_root(root, [old], PLATFORMS, client="tofu")
    runner.run(root, "sh", "-c", COMMIT_ALL)
    write_root(root, [new], PLATFORMS, client="tofu")

    hook = root / ".git/hooks/pre-commit"
    hook.parent.mkdir()
    hook.write_text(f"#!/bin/sh\nunset CI\n'{runner.program}' check --names-follow --base HEAD {option} --\n", "utf-8")
    hook.chmod(0o755)
    identity = "-c", "user.name=B", "-c", "user.email=b@b.test"
    return runner.run(root, "git", *identity, "commit", "--quiet", "--all", "--message=Bump", cold=True)


def measure_deferring_hook(runner: Runner) -> Iterator[Row]:
    """A baseline needs the option too."""
    runs = runner.measure(
        {"lockwarden": partial(_commit_bump, runner, _DEFER), "full": partial(_commit_bump, runner, "")}
    )
    downloads = max(usage.downloads for usage in runs["full"])
    note = f"Without the option: {downloads} downloads, and {compute_ratio(runs, 'full'):.1f} times as long."
    yield Row(f"Cold `git commit` of a bump with 14 `h1` (20 MB), with `{_DEFER}` in the hook", runs, note)
