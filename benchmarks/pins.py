"""Move an exact pin in many roots. Compare that with an upgrade whose pins are already edited, and with tfupdate."""

import shutil
from collections.abc import Iterator
from functools import partial
from typing import Final

from benchmarks.machine import TFUPDATE
from benchmarks.processes import LOCKWARDEN, RunError, Usage
from benchmarks.releases import PLATFORMS
from benchmarks.roots import COMMIT_ALL, verify_lock_file, write_resources, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row, format_change

_LOCKED: Final = PLATFORMS[:3]


def measure_pin_edits(runner: Runner) -> Iterator[Row]:
    """Editing writes twice as many files. It overlaps those writes, which a plain `upgrade` does not."""
    runner.baseline = None  # An earlier release may lack the option.
    old, new = runner.releases
    upgrade = LOCKWARDEN, "upgrade", new.address, "-r"
    platforms = " ".join(f"--platform={platform}" for platform in _LOCKED)
    peer = f"{TFUPDATE} provider {new.name} -v {new.version} -r . && {TFUPDATE} lock {platforms} -r ."

    for roots in (100, 1000):
        commands = {
            "lockwarden": partial(_move_pins, runner, roots, old.version, *upgrade, "--edit-constraints"),
            "already edited": partial(_move_pins, runner, roots, new.version, *upgrade),
        }
        if shutil.which(TFUPDATE):
            commands[TFUPDATE] = partial(_move_pins, runner, roots, old.version, "sh", "-c", peer)
        runs = runner.measure(commands)
        pairs = list(zip(runs["lockwarden"], runs["already edited"], strict=True))
        elapsed = format_change([(editing.seconds, plain.seconds) for editing, plain in pairs])
        cpu = format_change([(editing.cpu_seconds, plain.cpu_seconds) for editing, plain in pairs])
        downloads = max(editing.downloads - plain.downloads for editing, plain in pairs)
        note = f"Editing: {elapsed} time, {cpu} CPU time, {downloads:+} downloads."
        yield Row(f"Cold `upgrade --edit-constraints`, {roots:,} pinned roots, 3 `h1` (20 MB)", runs, note)


def _move_pins(runner: Runner, roots: int, pin: str, *command: str) -> Usage:
    old, new = runner.releases
    tree = runner.create_directory("tree")
    directories = [tree / f"root{number:04}" for number in range(roots)]
    for root in directories:
        write_root(root, [old], _LOCKED, pin=pin)
        write_resources(root, [old])
    runner.run(tree, "sh", "-c", COMMIT_ALL)

    usage = runner.run(tree, *command, cold=True)
    for root in directories:
        verify_lock_file(root, [new], _LOCKED)
        if f'"{new.version}"' not in (root / "versions.tf").read_text("utf-8"):
            raise RunError(f"{root} does not pin version {new.version}")
    return usage
