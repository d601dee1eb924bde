"""One review approves a mirror's packages across providers and platforms."""

import asyncio
import dataclasses
from types import SimpleNamespace

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS, render_configuration
from end_to_end.fix_project import MIRROR_URL, PLANTED_H1, Project, render_rule
from end_to_end.hint_following import approve, confirm, open_repository, read_approved
from end_to_end.live_review import BACKEND, POLICY, LiveRepository
from fakes.driver import Driver
from msgspec.structs import replace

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


def hold_other_packages(d: Driver) -> asyncio.Event:
    """Let the comparison of the whole mirror wait for the returned event."""
    access, gate = d.app.setup.mirrors(), asyncio.Event()

    async def audit(reviews, mirror, platforms, report, only=None):
        if only is None:
            await gate.wait()
        return await access.audit(reviews, mirror, platforms, report, only)

    d.app.setup = replace(d.app.setup, mirrors=lambda: SimpleNamespace(audit=audit, diff=access.diff))
    return gate


def test_five_of_six_packages_need_one_reason_and_one_write(project: Project) -> None:
    repository = mirror_own_builds(project)

    async def scenario(d: Driver) -> None:
        provider = d.provider.address.type
        await d.press("C")
        await d.settle()
        assert list_selected(d) == {(provider, LINUX)}
        assert d.text.count("EXECUTABLE") == 6
        await d.press("A", "end", "space", "a")
        await d.reach(ApprovalScreen)
        assert d.text.count("EXECUTABLE") == 5
        await approve(d)
        assert len(d.app.files.history) == 1

    repository.open(scenario, source=WITH_MIRROR, size=(80, 24))
    widget, gadget = (project.releases[name].packages for name in ("own widget", "own gadget"))
    approved = [widget[LINUX], widget[DARWIN], *gadget.values()]
    assert read_approved(project) == {hash_ for package in approved for hash_ in (package.h1, package.zh)}
    assert project.read_lock("network") == project.render("old", widget[LINUX].h1, widget[DARWIN].h1)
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


@pytest.mark.integration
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
    assert len(read_approved(project)) == 2


@pytest.mark.integration
def test_all_also_selects_the_packages_that_are_still_downloading(project: Project) -> None:
    async def scenario(d: Driver) -> None:
        gate = hold_other_packages(d)
        await d.press("C")
        await d.until_shown("[x] ✗")
        first = list_selected(d)
        await d.press("A", "a", "space")
        gate.set()
        await d.settle()
        assert len(list_selected(d)) == 5
        assert first.isdisjoint(list_selected(d))

    mirror_own_builds(project).open(scenario, source=WITH_MIRROR)


@pytest.mark.integration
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


@pytest.mark.integration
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


@pytest.mark.integration
def test_added_mirror_ends_with_commands_that_name_the_files(project: Project) -> None:
    repository = mirror_own_builds(project)
    project.write({"network/terraform.tfvars": "size = 1\n", "network/user.tftpl": "old"})
    project.commit()
    project.write({"network/terraform.tfvars": "size = 2\n", "network/user.tftpl": "new"})

    async def scenario(d: Driver) -> None:
        await d.press("s", "i")
        await d.fill(MIRROR_URL)
        await d.press("enter", "escape", "r")
        await d.settle()
        await d.press("C")
        await approve(d, "A")
        finish = d.view.overview.finish
        assert finish.commands[1] == ["git add -u", f"billing/{LOCK_FILE}", f"network/{LOCK_FILE}", "&&", "git commit"]
        assert finish.left_out == ("network/terraform.tfvars", "network/user.tftpl")

    repository.open(scenario)
