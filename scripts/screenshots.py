"""Write SVG screenshots by driving the TUI on the demo and on a sample pull request.

Usage: python scripts/screenshots.py DIRECTORY
"""

import asyncio
import os
import re
import sys
import tempfile
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

import msgspec
from moved_modules import HOST, moved_modules
from patched_mirror import MIRROR_URL, ROOTS, build_patched_mirror
from pull_request import PullRequest, pull_request
from signed_index import TEMPLATE, SignedIndex, signed_index
from textual.pilot import Pilot

from lockwarden.cli.interactive import demo
from lockwarden.cli.interactive.launch import LaunchOptions, build_app, start_session
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.change_plan import BasePlan
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import DIRECT, SourceKind
from lockwarden.core.system.environment import get_utc_now
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.text.terminals import GlyphSet
from lockwarden.demo.builder import DemoWorld, build_demo
from lockwarden.demo.lockfile import NAME
from lockwarden.demo.scenario import FOUR_PLATFORMS, build_demo_packages
from lockwarden.demo.story import DemoStory, build_story
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Site, World
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.branch_board import BranchBoard
from lockwarden.tui.state.ports import Appearance
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.terminal.theme import ANSI_DARK, DARK, LIGHT

_TITLE: Final = "infra/.terraform.lock.hcl"
LINUX: Final = Platform("linux", "amd64")
_Shots = tuple[tuple[str, tuple[int, int], tuple[str, ...]], ...]
"""Name, size in cells, and the keys to press."""
_BLANK: Final = "&#160;"
_CELL: Final = 12.2
"""The width of a character in SVG units."""
_INDENTED: Final = re.compile(
    r' x="(?P<x>[0-9.]+)" y="(?P<y>[0-9.]+)" textLength="(?P<length>[0-9.]+)"(?P<rest>[^>]*)>'
    rf"(?P<blanks>(?:{_BLANK})+)(?!{_BLANK}|<)"
)
_REASON: Final = "withdrawn upstream and built by us"
_MODULES: Final[_Shots] = (("modules", (120, 36), ("M", "r", "down", "up")),)
_STORY: Final[_Shots] = (
    ("repository", (100, 27), ()),
    ("uncommitted", (140, 34), ()),
    ("uncommitted-diff", (100, 30), ("d",)),
    ("coverage", (100, 20), ("j", "c")),
    ("keys", (120, 34), ("j", "j", "K")),
    ("key-change", (100, 30), ("j", "j", "j", "K")),
    ("sources-100x30", (100, 30), ("s",)),
)
_APPROVAL: Final[_Shots] = (("approve-mirror", (100, 24), ("C",)),)
_SIGNED: Final[_Shots] = (("signers", (110, 30), ("K",)),)
_PULL_REQUEST: Final[_Shots] = (
    ("pull-request", (100, 36), ("j",)),
    ("record", (100, 24), ("j", "R", *_REASON, "enter")),
)
_APPEARANCES: Final = (
    ("theme-light", Appearance(theme=LIGHT.name)),
    ("theme-sixteen-colours", Appearance(theme=ANSI_DARK.name)),
    ("theme-ascii", Appearance(theme=ANSI_DARK.name, glyphs=GlyphSet.ASCII)),
)


async def draw(
    app: LockwardenApp,
    path: Path,
    size: tuple[int, int],
    keys: tuple[str, ...],
    is_ready: Callable[[], bool] = lambda: True,
) -> None:
    """Wait for the audit, press the keys and save a screenshot."""
    app.animation_level = "none"
    app.theme = app.setup.appearance.theme or DARK.name
    app.reaction_seconds = 0.0  # Accept decisions without the usual delay.
    async with asyncio.timeout(120), app.run_test(size=size) as pilot:
        # The activity line hides on its own timer.
        while app.session.progress.phase is not Phase.FINISHED or app.screen.query("ActivityLine.-shown"):
            await pilot.pause()
        await _wait_until_idle(app, pilot)
        for key in keys:
            await pilot.press("space" if key == " " else key)
            await _wait_until_idle(app, pilot)
            while keys[0] in {"C", "M", "P", "s"} and not all(worker.is_finished for worker in app.workers):
                await pilot.pause()
        while not is_ready():
            await pilot.pause(0.1)
        # The approval preview waits for the user's identity from Git.
        while "R" in keys and not isinstance(app.screen, FileDiffScreen):
            await pilot.pause()
        await _wait_until_idle(app, pilot)
        picture = app.export_screenshot(title="lockwarden")
    path.write_text(fix_indentation(picture), encoding="utf-8")


async def _wait_until_idle(app: LockwardenApp, pilot: Pilot[int]) -> None:
    """Wait until all messages are handled and the screen is laid out."""
    await pilot.pause()
    while any(node.message_queue_size for node in (app, *app.screen.walk_children(with_self=True))):
        await pilot.pause()


def fix_indentation(picture: str) -> str:
    """Replace leading spaces with an offset, because some SVG viewers drop them."""
    return _INDENTED.sub(_shift_text, picture)


def _shift_text(text: re.Match[str]) -> str:
    blanks = len(text["blanks"]) // len(_BLANK) * _CELL
    x, length = float(text["x"]) + blanks, float(text["length"]) - blanks
    return f' x="{x:g}" y="{text["y"]}" textLength="{length:g}"{text["rest"]}>'


def build_story_app(story: DemoStory, appearance: Appearance | None = None) -> LockwardenApp:
    app = build_app(demo.prepare_story(story, latency=0.0))
    if appearance is None:
        return app
    return LockwardenApp(msgspec.structs.replace(app.setup, appearance=appearance))


def build_modules_app(world: DemoWorld, site: Site) -> LockwardenApp:
    runtime = demo.build_demo_runtime(replace(world, world=world.world.with_responses(HOST, site)), latency=0.0)
    return build_app(
        LaunchOptions(
            paths=(Path(world.lock_file.name),), options=demo.build_demo_options(world), runtime=runtime, title=_TITLE
        )
    )


def build_change_app(change: PullRequest) -> LockwardenApp:
    options = AuditOptions(
        sources=(SourceSpec(kind=SourceKind.DIRECT, location=DIRECT),),
        platforms=PlatformChoice(requested=frozenset({LINUX}), explain=True),
        use_cache=False,
        comparison=BasePlan.from_name("main"),
    )
    runtime = build_runtime(change.folder, change.world)
    return build_app(LaunchOptions(paths=(change.lock_file,), options=options, runtime=runtime, title=_TITLE))


def build_signed_index_app(signed: SignedIndex) -> LockwardenApp:
    options = AuditOptions(
        sources=(SourceSpec(kind=SourceKind.OCI_MIRROR, location=TEMPLATE),),
        platforms=PlatformChoice(requested=frozenset({LINUX})),
        use_cache=False,
    )
    runtime = build_runtime(signed.lock_file.parent, signed.world)
    return build_app(LaunchOptions(paths=(signed.lock_file,), options=options, runtime=runtime, title=_TITLE))


def build_approval_app(directory: Path, world: World) -> LockwardenApp:
    options = AuditOptions(
        sources=(
            SourceSpec(kind=SourceKind.DIRECT, location=DIRECT),
            SourceSpec(kind=SourceKind.NETWORK_MIRROR, location=MIRROR_URL),
        ),
        platforms=PlatformChoice(requested=frozenset({LINUX}), explain=True),
        use_cache=False,
    )
    paths = tuple(Path(root, NAME) for root in ROOTS)
    return build_app(LaunchOptions(paths=paths, options=options, runtime=build_runtime(directory, world)))


def build_runtime(home: Path, world: World) -> Runtime:
    return Runtime(
        environ={"PATH": os.environ.get("PATH", os.defpath), "HOME": str(home)},
        now=get_utc_now,
        cache_dir=home.parent / "cache",
        transport=WorldTransport(world, latency=0.0),
    )


def draw_all(shots: _Shots, directory: Path, make: Callable[[], LockwardenApp]) -> None:
    for name, size, keys in shots:
        asyncio.run(draw(make(), directory / f"{name}.svg", size, keys))


def draw_pin(story: DemoStory, path: Path) -> None:
    """Open the pin dialog for the rotated key, and enter its fingerprint and a reason."""
    keys = ("j", "j", "j", "t", "tab", *story.new_fingerprint, "tab", *"Confirmed by phone, SEC-114")
    asyncio.run(draw(build_story_app(story), path, (100, 27), keys))


def draw_branches(story: DemoStory, path: Path) -> None:
    first = demo.prepare_story(story, latency=0.0)
    with closing(start_session(first)) as session:
        app = build_app(first, session=session)
        asyncio.run(draw(app, path, (110, 19), ("P",), is_ready=partial(_has_judged_all, session.queue.board)))


def _has_judged_all(board: BranchBoard) -> bool:
    return bool(board.branches) and all(map(board.find_result, board.branches))


def main() -> None:
    directory = Path(sys.argv[1]).resolve()
    directory.mkdir(parents=True, exist_ok=True)
    now = get_utc_now()
    with tempfile.TemporaryDirectory(prefix="lockwarden-screenshots-") as scratch:
        story = build_story(Path(scratch) / "story", now=now, search_path=os.environ.get("PATH", os.defpath))
        os.chdir(story.repository)
        draw_all(_STORY, directory, lambda: build_story_app(story))
        draw_pin(story, directory / "pin.svg")
        draw_branches(story, directory / "branches.svg")
        for name, appearance in _APPEARANCES:
            asyncio.run(draw(build_story_app(story, appearance), directory / f"{name}.svg", (100, 26), ()))
        world = build_demo(Path(scratch) / "demo", now=now)
        os.chdir(world.lock_file.parent)
        site = moved_modules(Path())
        draw_all(_MODULES, directory, lambda: build_modules_app(world, site))
        signed = signed_index(
            Path(scratch) / "signed" / "infra",
            build_demo_packages("registry.opentofu.org/acme/widget", "1.4.0", FOUR_PLATFORMS, size=9_000),
        )
        draw_all(_SIGNED, directory, lambda: build_signed_index_app(signed))
        change = pull_request(Path(scratch) / "repository", now=now)
        os.chdir(change.folder)
        draw_all(_PULL_REQUEST, directory, lambda: build_change_app(change))
        roots = Path(scratch) / "patched"
        servers = build_patched_mirror(roots, now=now)
        os.chdir(roots)
        draw_all(_APPROVAL, directory, lambda: build_approval_app(roots, servers))


if __name__ == "__main__":
    main()
