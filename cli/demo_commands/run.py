"""Run a command in a fresh copy of the demo's repository, with a home directory and a network of its own."""

import contextlib
import os
import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple, cast

import click

from lockwarden.cli.demo_commands.hints import point_hints_at_demo
from lockwarden.cli.demo_commands.paths import reject_outside_paths
from lockwarden.cli.shared.exit_handling import run_and_report
from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.cli.shared.process_runtime import TRANSPORT_META_KEY
from lockwarden.core.system.environment import get_environ, get_settings_path, get_utc_now, replace_environ
from lockwarden.demo.builder import build_demo
from lockwarden.demo.repository import build_demo_repository
from lockwarden.demo.story import build_story
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import World

_INHERITED_VARIABLES: Final = (
    *("PATH", "TMPDIR", "LOCKWARDEN_LOG"),
    *("TERM", "NO_COLOR", "FORCE_COLOR", "CLICOLOR", "CLICOLOR_FORCE"),
    *("LANG", "LC_ALL", "LC_CTYPE", "PYTHONIOENCODING"),
)
"""Any other variable could select the user's own policy, mirror, credentials or Git repository."""


class _Sample(NamedTuple):
    repository: Path
    lock_files: tuple[Path, ...]
    world: World

    @property
    def roots(self) -> list[str]:
        return [str(path.parent) for path in self.lock_files]


def run_demo_command(name: str, arguments: Sequence[str], *, all_scenarios: bool) -> int:
    """Return the command's exit code. Raises ToolError if gpg is missing."""
    prefix, build_sample = "demo", _build_tutorial
    if all_scenarios:
        prefix, build_sample = "demo --all", _build_all_scenarios

    with tempfile.TemporaryDirectory(prefix="lockwarden-demo-") as temporary:
        directory = Path(temporary).resolve()
        with replace_environ(_build_environment(directory / "home", prefix)):
            sample = build_sample(directory)
            # Errors are reported in here, because they have hints too.
            with contextlib.chdir(sample.repository), point_hints_at_demo(prefix, sample.roots):
                return run_and_report(lambda: _invoke(prefix, name, arguments, sample))


def _build_tutorial(directory: Path) -> _Sample:
    story = build_story(directory, now=get_utc_now(), search_path=get_environ()["PATH"])
    return _Sample(story.repository, story.lock_files, story.world)


def _build_all_scenarios(directory: Path) -> _Sample:
    """Call this only in the demo's environment, because it writes the settings in the home directory."""
    demo = build_demo(directory, now=get_utc_now())
    repository, lock_files = build_demo_repository(demo, search_path=get_environ()["PATH"])
    # Some scenarios need the mirror, which this repository's policy does not save.
    settings = get_settings_path()
    settings.parent.mkdir(parents=True)
    settings.write_text(f'sources = ["direct", "{demo.mirror_url}"]\n', encoding="utf-8")
    return _Sample(repository, lock_files, demo.world)


def _invoke(prefix: str, name: str, arguments: Sequence[str], sample: _Sample) -> int:
    program = click.get_current_context().find_root()
    program.meta[TRANSPORT_META_KEY] = WorldTransport(sample.world)
    command = cast("click.Group", program.command).commands[name]
    with command.make_context(f"{prefix} {name}", list(arguments), parent=program) as ctx:
        reject_outside_paths(ctx, sample.repository, sample.roots)
        print_diagnostic(
            "this is sample data with simulated registries. Nothing persists after the command ends.",
            prefix="lockwarden: note: ",
        )
        # Only a Git repository is searched without `--recursive`, and the demo also works without Git.
        if not (sample.repository / ".git").exists():
            ctx.params["recursive"] = True
        return int(command.invoke(ctx))


def _build_environment(home: Path, prefix: str) -> dict[str, str]:
    inherited = {name: value for name, value in get_environ().items() if name in _INHERITED_VARIABLES}
    return {
        "PATH": os.defpath,
        **inherited,
        "HOME": str(home),
        # The default directories can hold an implied mirror for the whole machine.
        "XDG_DATA_DIRS": str(home),
        # A hint grows after it has been wrapped.
        "COLUMNS": str(shutil.get_terminal_size().columns - len(f" {prefix}")),
    }
