"""The hash table shows each fact as soon as it is known."""

import asyncio
from contextlib import chdir

from builders.versioned_releases import DARWIN, LINUX
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project
from end_to_end.support.tui.hint_following import approve, open_repository
from fakes.driver import Driver, drive
from msgspec.structs import replace

from lockwarden.demo.transport import WorldTransport
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.screen import ReviewScreen


def read_cells(d: Driver, hash_: str) -> list[str]:
    """Return the words after the hash in its row of the table."""
    return d.text.partition("Diff since")[0].rpartition(hash_[:9])[2].partition("│")[0].split()[1:]


def test_facts_appear_during_the_downloads_but_nothing_passes(project: Project, monkeypatch) -> None:
    repository = open_repository(project, "old")
    linux, darwin = (project.releases["old"].packages[platform] for platform in (LINUX, DARWIN))
    gates = {LINUX: asyncio.Event(), DARWIN: asyncio.Event()}
    respond = WorldTransport.handle_async_request

    async def hold_packages(transport, request):
        for platform, gate in gates.items():
            if request.url.path.endswith(f"{platform}.zip"):
                await gate.wait()
        return await respond(transport, request)

    monkeypatch.setattr(WorldTransport, "handle_async_request", hold_packages)
    monkeypatch.setattr("lockwarden.core.audit.scheduling.release_queue.SLOW_RUN_SECONDS", 600)

    async def scenario(d: Driver) -> None:
        key_id = repository.fingerprint("old")[-16:]
        await d.until(lambda: read_cells(d, linux.zh) == [LINUX, key_id, "yes", "waiting"])
        await d.press("K", "t", "X")
        assert d.shows(ReviewScreen)
        assert repository.fingerprint("old") in d.text.replace(" ", "")
        await d.press("K")
        gates[LINUX].set()
        await d.until(lambda: read_cells(d, linux.h1)[-1] == "yes")
        assert read_cells(d, darwin.h1)[-1] == "waiting"
        assert "✓" not in d.text
        assert d.app.files.exit_code == 3
        await d.press("A", "l", "space", "R", "w")
        assert d.shows(ReviewScreen)
        assert not d.app.files.unwritten
        gates[DARWIN].set()
        await d.settle()
        assert (read_cells(d, darwin.h1)[-1], d.app.files.exit_code) == ("yes", 0)

    with chdir(project.directory):
        setup = replace(project.build_setup(repository.world, paths=["network"]), reaction_seconds=0)
        drive(LockwardenApp(setup), scenario, size=(100, 30), settled=False)


def test_approved_hash_is_verified_only_in_the_session_that_downloaded_it(project: Project) -> None:
    repository = open_repository(project, "old", "linux only", mirrored=["old", "new"])
    own_build = project.releases["new"].packages[DARWIN].h1
    repository.lock("network", "linux only", own_build, platforms=[LINUX])

    async def approve_build(d: Driver) -> None:
        await d.press("C")
        await approve(d)
        assert read_cells(d, own_build)[-2:] == ["yes", "approved"]

    async def look_again(d: Driver) -> None:
        await d.apply_filter("verdict:approved")
        assert read_cells(d, own_build)[-3:] == ["not", "down…", "approved"]

    repository.open(approve_build, source=("direct", MIRROR_URL), size=(100, 40))
    # Without a named platform, every run would download the approved build.
    repository.open(look_again, source=("direct", MIRROR_URL), platform=(LINUX,), size=(100, 40))
