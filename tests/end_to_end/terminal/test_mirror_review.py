"""One review approves a mirror's packages across providers and platforms."""

import asyncio
import dataclasses
import itertools
import re
from functools import partial

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, render_configuration
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, Project, render_rule
from end_to_end.support.tui.hint_following import approve, confirm, deny_version, open_repository, read_approved
from end_to_end.support.tui.live_review import BACKEND, POLICY, LiveRepository
from fakes.driver import Driver
from msgspec.structs import replace

from lockwarden.tui.mirrors.package_list import PackageList
from lockwarden.tui.mirrors.screen import MirrorScreen
from lockwarden.tui.screens.approval import ApprovalScreen

WITH_MIRROR = ("direct", MIRROR_URL)


def mirror_own_builds(project: Project, platforms=PLATFORMS) -> LiveRepository:
    """`network` locks the widget and `billing` the gadget. The mirror has rebuilt these platforms of both."""
    releases = project.releases
    for name, base, builds in (("widget", "old", "all replaced"), ("gadget", "old gadget", "new gadget")):
        packages = {platform: releases[builds].packages[platform] for platform in platforms}
        releases[f"own {name}"] = dataclasses.replace(releases[base], packages=packages)
    repository = open_repository(project, "old", "old gadget", mirrored=["own widget", "own gadget"])
    project.write({"billing/main.tf": render_configuration({"acme/gadget": ""}) + BACKEND})
    repository.lock("billing", "old gadget")
    project.commit()
    return repository


def list_selected(d: Driver) -> set[tuple[str, str]]:
    return {(item.provider.address.type, str(item.platforms[0])) for item in d.screen.compared.selection}


def replace_access(d: Driver, **methods) -> None:
    access = d.app.setup.mirrors()
    vars(access).update(methods)
    d.app.setup = replace(d.app.setup, mirrors=lambda: access)


def hold_other_packages(d: Driver) -> asyncio.Event:
    """Let the comparison of the whole mirror wait for the returned event."""
    access, gate = d.app.setup.mirrors(), asyncio.Event()
    calls = itertools.count()

    async def audit(reviews, mirror, platforms, report, only=None):
        if next(calls) > 0:
            await gate.wait()
        return await access.audit(reviews, mirror, platforms, report, only)

    replace_access(d, audit=audit)
    return gate


def test_five_of_six_packages_need_one_reason_and_one_write(project: Project) -> None:
    repository = mirror_own_builds(project)

    async def scenario(d: Driver) -> None:
        provider = d.provider.address.type
        await d.press("C")
        await d.settle()
        assert list_selected(d) == {(provider, LINUX), (provider, DARWIN)}
        assert "6 have another executable" in d.text
        await d.press("A", "end", "up", "space", "A")
        await d.until_shown("needs its own decision", "5 of 6 selected")
        await d.press("a")
        await d.reach(ApprovalScreen)
        assert "5 have another executable" in d.text
        await approve(d)
        assert len(d.app.files.history) == 1
        assert "Cannot commit: mismatch in acme/widget" in d.lines[0]
        assert d.provider.address.type == "widget"

    repository.open(scenario, source=WITH_MIRROR, size=(80, 24))
    widget, gadget = (project.releases[name].packages for name in ("own widget", "own gadget"))
    approved = [widget[LINUX], widget[WINDOWS], *gadget.values()]
    assert read_approved(project) == {hash_ for package in approved for hash_ in (package.h1, package.zh)}
    assert project.read_lock("network") == project.render("old", widget[LINUX].h1, widget[WINDOWS].h1)
    assert gadget[WINDOWS].h1 in project.read_lock("billing")


def test_all_takes_a_partial_mirror_but_no_possible_replacement(project: Project) -> None:
    repository = mirror_own_builds(project, [LINUX])
    repository.lock("network", "old", PLANTED_H1)

    async def scenario(d: Driver) -> None:
        gate = hold_other_packages(d)
        await d.press("C")
        await d.until_shown("REPLACEMENT")
        gate.set()
        await d.settle()
        assert d.screen.compared.subject.address.type == "widget"
        await d.press("A")
        assert list_selected(d) == {("gadget", LINUX)}
        await d.press("space")
        assert list_selected(d) == {("gadget", LINUX), ("widget", LINUX)}

    repository.open(scenario, source=WITH_MIRROR)


def test_problem_can_be_approved_while_the_other_packages_download(project: Project) -> None:
    repository = mirror_own_builds(project)

    async def scenario(d: Driver) -> None:
        hold_other_packages(d)
        await d.press("C")
        await d.until_shown("[x] ✗")
        await d.press("a")
        await d.reach(ApprovalScreen)
        await d.fill("our own build")
        await d.press("enter")
        await d.until_shown("had not been compared")
        await confirm(d)

    repository.open(scenario, source=WITH_MIRROR)
    assert len(read_approved(project)) == 4


def test_all_also_selects_the_packages_that_are_still_downloading(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        gate = hold_other_packages(d)
        await d.press("C")
        await d.until_shown("[x] ✗")
        first = list_selected(d)
        await d.press("A")
        assert "Press a" not in d.prose
        await d.press("a", "space")
        gate.set()
        await d.settle()
        assert len(list_selected(d)) == 5
        assert first - list_selected(d) == {("gadget", LINUX)}

    mirror_own_builds(project).open(scenario, source=WITH_MIRROR)


def test_root_that_does_not_use_the_mirror_gains_no_hash(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["all replaced"])
    project.write({f"network/{POLICY}": render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("C")
        await approve(d, "A")

    repository.open(scenario)
    assert len(read_approved(project)) == 6
    assert project.read_lock("billing") == project.render("old")


def test_extra_platforms_stay_in_the_roots_that_lock_them(project: Project) -> None:
    repository = open_repository(project, "linux only", mirrored=["new"])
    repository.lock("billing", "linux only", platforms=[LINUX])
    repository.add_root("storage")
    for root, platform in (("network", DARWIN), ("storage", WINDOWS)):
        repository.lock(root, "linux only", project.releases["new"].packages[platform].h1, platforms=[LINUX])
    project.commit()

    async def scenario(d: Driver) -> None:
        await d.press("C")
        await approve(d, "A")

    repository.open(scenario, source=WITH_MIRROR)
    assert len(read_approved(project)) == 4
    assert not repository.git("diff", "--name-only")


def test_added_mirror_ends_with_commands_that_name_the_files(project: Project) -> None:
    repository = mirror_own_builds(project)
    project.write({"network/terraform.tfvars": "size = 1\n", "network/user.tftpl": "old"})
    project.commit()
    project.write({"network/terraform.tfvars": "size = 2\n", "network/user.tftpl": "new"})

    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.fill(MIRROR_URL)
        await d.press("enter", "r")
        await d.settle()
        await d.press("C")
        await approve(d, "A")
        finish = d.view.overview.finish
        assert finish.commands[1] == ["git add -u", f"billing/{LOCK_FILE}", f"network/{LOCK_FILE}", "&&", "git commit"]
        assert finish.left_out == ("network/terraform.tfvars", "network/user.tftpl")

    repository.open(scenario)


def test_enter_compares_an_added_mirror_but_a_click_does_not(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.fill(MIRROR_URL)
        await d.press("enter")
        await d.click("#sources", offset=(6, 1))
        assert not d.shows(MirrorScreen)
        await d.press("enter")
        await d.reach(MirrorScreen)
        await d.settle()
        assert MIRROR_URL in d.text

    mirror_own_builds(project).open(scenario)


def test_refused_provider_is_named_and_stays_compared(project: Project) -> None:
    repository = mirror_own_builds(project, [LINUX])

    async def scenario(d: Driver) -> None:
        await d.press("C")
        await d.settle()
        rows = d.screen.query_one(PackageList)
        await d.press("G")
        assert rows.highlighted == rows.option_count - 1
        await d.press("g")
        assert rows.highlighted == 0

        await d.click(PackageList, offset=(30, 2))
        assert (rows.highlighted, len(list_selected(d))) == (1, 1)
        await d.click(PackageList, offset=(3, 2))
        assert len(list_selected(d)) == 2
        await d.press("space", "A", "a")
        await d.reach(ApprovalScreen)
        await d.fill("patched")
        await d.press("tab")
        await d.fill("2999-01-31")

        # Go back from the dialog, and then from the preview.
        for _ in range(2):
            await d.press("escape", "a")
            await d.reach(ApprovalScreen)
            await d.press("enter")
            await d.until_shown("patched (valid until 2999-01-31)")
        assert "acme/widget 1.0.0 (linux_amd64)" in d.prose.partition("Leave out 1 package")[2]
        await confirm(d)

    repository.open(scenario, source=WITH_MIRROR, size=(80, 24))
    project.check("billing")
    assert "other-bytes" in project.check("network", expected=1).out


def test_all_skips_a_denied_provider_and_a_swap_that_another_root_shows(project: Project) -> None:
    repository = open_repository(project, "old", mirrored=["linux replaced"])

    async def approve_first_build(d: Driver) -> None:
        await d.press("C")
        await approve(d)

    async def expect_mark(mark: str, d: Driver) -> None:
        await d.press("s", "a", "enter")
        await d.settle()
        await d.press("A")
        assert mark in d.text
        assert ("widget", LINUX) not in list_selected(d)

    project.write({POLICY: deny_version("1.0.0")})
    repository.open(partial(expect_mark, "DENIED"), source=WITH_MIRROR)
    repository.delete(POLICY)

    repository.open(approve_first_build, directory="network", source=WITH_MIRROR)
    project.commit()
    releases = project.releases
    releases["swapped"] = dataclasses.replace(releases["old"], packages={LINUX: releases["new"].packages[LINUX]})
    repository.world = project.publish("old", mirrored=["swapped"])
    repository.open(partial(expect_mark, "REPLACEMENT"), directory="billing", source=WITH_MIRROR)


def test_reason_dialog_shows_a_difference_that_is_found_while_it_is_open(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        access, gate = d.app.setup.mirrors(), asyncio.Event()

        async def diff(*arguments):
            await gate.wait()
            return await access.diff(*arguments)

        replace_access(d, diff=diff)
        await d.press("s", "a", "enter")
        await d.until_shown("2 need a decision")
        await d.press("A", "a")
        await d.until_shown("Reason", "not compared yet")
        gate.set()
        await d.until_shown("Reason", "2 have another executable")

    mirror_own_builds(project, [LINUX]).open(scenario, source=WITH_MIRROR)


async def open_preview(d: Driver) -> None:
    await d.press("C")
    await d.settle()
    await d.press("A", "a")
    await d.reach(ApprovalScreen)
    await d.fill("patched")
    await d.press("enter")
    await d.until_shown("Write (y)")


def test_mirror_is_saved_although_every_package_is_refused(project: Project) -> None:
    repository = mirror_own_builds(project, [LINUX])

    async def scenario(d: Driver) -> None:
        await d.press("C")
        await d.settle()
        await d.press("space", "p", "a")
        await d.until_shown("select at least one")
        await d.press("p", "a")
        await confirm(d)
        await d.press("C")
        await d.until_shown("already saved")

    repository.open(scenario, source=WITH_MIRROR)
    assert repository.git("status", "--short").split() == ["??", POLICY]
    assert "other-bytes" in project.check("network", expected=1).out


def test_approval_continues_after_an_edit_during_the_preview(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        await open_preview(d)
        assert "differs from origin, linux_amd64" in d.prose
        assert "package differs" in d.prose
        assert "only on" not in d.prose
        assert re.search(r"valid until \d{4}-", d.prose)
        project.write({f"billing/{LOCK_FILE}": project.read_lock("billing") + "# note\n"})
        await d.press("y")
        await d.until_shown("press a to reload")
        assert not read_approved(project)
        await d.press("a")
        await d.settle()
        await d.press("a")
        await d.reach(ApprovalScreen)
        await d.press("enter")
        await confirm(d)

        # Once they are committed, the approved mismatches are no problem for the next change.
        project.commit()
        project.write({POLICY: (project.directory / POLICY).read_text() + "# note\n"})
        await d.press("r")
        await d.until_shown("Ready to commit")
        assert "older finding" not in d.lines[0]

    mirror_own_builds(project, [LINUX]).open(scenario, source=WITH_MIRROR)
    assert len(read_approved(project)) == 4
    assert project.read_lock("billing").endswith("# note\n")


@pytest.mark.parametrize(("height", "fits"), [(23, True), (22, False)])
def test_preview_shows_every_warning_or_says_to_scroll(project: Project, height: int, fits: bool) -> None:
    repository = mirror_own_builds(project)
    repository.lock("network", "old", PLANTED_H1)

    async def scenario(d: Driver) -> None:
        replace_access(d, list_proxied_hosts=lambda _: {d.provider.address.hostname.ascii})
        await open_preview(d)
        assert (d.screen.query_one("#summary").max_scroll_y == 0) is fits, d.text
        assert ("Scroll down" not in d.text) is fits
        await d.press("end")
        await d.until_shown("swapped package can pass", "add `with_origin = true`")

    repository.open(scenario, source=WITH_MIRROR, size=(80, height))


def test_verdict_counts_every_provider_with_a_refused_package(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("C")
        await d.settle()
        await approve(d, "A", "home", "space", "end", "up", "space")
        assert "acme/gadget and 1 more" in d.lines[0]

    mirror_own_builds(project).open(scenario, source=WITH_MIRROR, size=(100, 24))


def test_cursor_stays_visible_when_the_list_shrinks(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        await d.press("C")
        await d.settle()
        await d.press("space", "end")
        packages = d.screen.query_one(PackageList)
        height = packages.size.height
        await d.pilot.resize_terminal(80, 18)
        await d.until(lambda: packages.size.height < height)
        assert packages.scroll_y == packages.max_scroll_y > 0

    mirror_own_builds(project).open(scenario, source=WITH_MIRROR, size=(80, 20))
