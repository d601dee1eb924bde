"""Press the keys that the TUI's hints name."""

import re

from end_to_end.support.repositories.fix_project import Project, render_rule
from end_to_end.support.tui.live_review import POLICY, LiveRepository
from fakes.driver import Driver
from fakes.git_commands import name_the_user_ada

from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen


def open_repository(project: Project, *releases: str, pinned: str = "", policy: str = "", **served) -> LiveRepository:
    """Commit two roots that lock the release "old", and their policy."""
    repository = LiveRepository.create(project, *releases)
    repository.world = project.publish(*releases, **served)
    name_the_user_ada(project.directory)
    if pinned:
        repository.pin(pinned)
        policy += (project.directory / POLICY).read_text()
    if policy:
        project.write({POLICY: policy})
        project.commit()
    return repository


def deny_version(version: str) -> str:
    return render_rule("deny", f'versions = "= {version}"', 'reason = "withdrawn"')


def read_approved(project: Project) -> set[str]:
    text = "".join(path.read_text() for path in project.directory.rglob("approvals.hcl"))
    return set(re.findall(r'"((?:h1|zh):[^"]+)"', text))


async def follow(d: Driver, purpose: str = "") -> None:
    """Press the key of the first hint with this purpose."""
    text = d.prose
    if d.shows(ReviewScreen):
        text = d.detail
    hint = re.search(rf"[Pp]ress (\S+) to {re.escape(purpose)}", text)
    assert hint is not None, d.text
    await d.press({"esc": "escape"}.get(hint[1], hint[1]))


async def confirm(d: Driver) -> None:
    await d.reach(FileDiffScreen)
    await d.press("y")
    await d.settle()


async def approve(d: Driver, *keys: str) -> None:
    """Approve what the mirror's review has selected after these keys."""
    if d.shows(MirrorScreen):
        await d.settle()
        await d.press(*keys, "a")
    await d.reach(ApprovalScreen)
    await d.fill("our own build")
    await d.press("enter")
    await confirm(d)
