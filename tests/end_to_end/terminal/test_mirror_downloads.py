"""The TUI downloads a mirror's package once, and a problem's review downloads only what the decision needs."""

import asyncio
from itertools import product

import pytest
from builders.versioned_releases import DARWIN, LINUX, PLATFORMS, WINDOWS
from end_to_end.support.mirrors.company import zip_again
from end_to_end.support.mirrors.counted_mirror import CountedMirror
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project, render_rule
from end_to_end.support.tui.hint_following import approve, read_approved
from end_to_end.support.tui.live_review import POLICY, follow_disk
from fakes.driver import Driver
from msgspec.structs import replace

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.mirrors.comparison import MirrorStatus

PROVIDERS = ("gadget", "widget")
IN_USE, EVERY_PACKAGE = sorted(product(PROVIDERS, LOCKED)), sorted(product(PROVIDERS, PLATFORMS))
WITH_ORIGIN = {"source": (MIRROR_URL,), "with_origin": True}
SKIPPED = "other platforms not compared"


@pytest.fixture
def mirror(project: Project) -> CountedMirror:
    return CountedMirror(project)


async def press(d: Driver, *keys: str) -> None:
    await d.press(*keys)
    await d.settle()


def list_rows(d: Driver, status: MirrorStatus) -> list[tuple[str, str]]:
    packages = (package for package in d.screen.compared.packages if package.status is status)
    return sorted((package.provider.address.type, str(package.platforms[0])) for package in packages)


def test_approval_downloads_only_the_problems_packages_again(mirror: CountedMirror, project: Project) -> None:
    mirror.patch("widget", LOCKED)
    patched = sorted(product(["widget"], LOCKED))

    async def scenario(d: Driver) -> None:
        assert mirror.take_downloads() == [*IN_USE, ("widget", WINDOWS)]
        await press(d, "O")
        assert mirror.take_downloads() == []
        await press(d, "C")
        # There is no cache here, so comparing the files takes a download of its own.
        assert mirror.take_downloads() == sorted(patched * 2)
        assert SKIPPED in d.prose
        await approve(d)
        assert mirror.take_downloads() == []
        assert d.app.files.exit_code is ExitCode.OK

    mirror.create_repository().open(scenario, source=(MIRROR_URL,), size=(80, 24))
    assert mirror.origin_downloads == set(patched)
    assert "acme/gadget" in (project.directory / POLICY).read_text()


def test_pin_fix_and_modules_download_nothing(mirror: CountedMirror) -> None:
    repository = mirror.create_repository()

    async def scenario(d: Driver) -> None:
        mirror.take_downloads()
        repository.pin("old")
        repository.lock("network", "old", platforms=[DARWIN])
        await follow_disk(d)
        result = await d.app.setup.fixes.preview(d.app.files.selection, d.app.session.sources, d.app.session.platforms)
        assert result.files
        d.app.loader.fetch_modules()
        await d.settle()
        assert mirror.take_downloads() == []

    repository.open(scenario, base="HEAD", **WITH_ORIGIN)


@pytest.mark.parametrize("keys", [("r",), ("s", "r"), ()], ids=["rerun", "same sources", "new base"])
def test_swap_under_the_old_listing_shows_in_a_rerun(mirror: CountedMirror, keys: tuple[str, ...]) -> None:
    async def scenario(d: Driver) -> None:
        mirror.take_downloads()
        mirror.patch("widget", relists=False)
        await press(d, "O")
        assert (mirror.take_downloads(), d.app.files.exit_code) == ([], ExitCode.OK)
        if not keys:
            d.app.loader.compare_with("HEAD")
        await press(d, *keys)
        assert (mirror.take_downloads(), d.app.files.exit_code) == (IN_USE, 1)

    mirror.create_repository().open(scenario, source=(MIRROR_URL,))


@pytest.mark.parametrize("lists_hashes", [True, False])
def test_swap_shows_at_once_with_a_new_listing_or_none(mirror: CountedMirror, lists_hashes: bool) -> None:
    if not lists_hashes:
        mirror.listed["widget"][LINUX] = None

    async def scenario(d: Driver) -> None:
        mirror.take_downloads()
        mirror.patch("widget", relists=lists_hashes)
        await press(d, "O")
        assert (mirror.take_downloads(), d.app.files.exit_code) == ([("widget", LINUX)], 1)

    mirror.create_repository().open(scenario, source=(MIRROR_URL,))


def test_review_sees_a_swap_of_the_packages_that_it_was_asked_about(mirror: CountedMirror) -> None:
    mirror.patch("widget")

    async def scenario(d: Driver) -> None:
        for name in PROVIDERS:
            mirror.patch(name, label="swapped", relists=False)
        await press(d, "C")
        assert list_rows(d, MirrorStatus.REJECTED) == [("widget", LINUX)]
        assert not d.screen.compared.selection
        mirror.take_downloads()
        await press(d, "i", "enter")
        assert mirror.take_downloads() == EVERY_PACKAGE
        assert list_rows(d, MirrorStatus.REJECTED) == [("gadget", LINUX), ("widget", LINUX)]
        assert SKIPPED not in d.prose

    mirror.create_repository().open(scenario, **WITH_ORIGIN)


def test_package_that_its_diff_finds_swapped_is_not_reused(mirror: CountedMirror) -> None:
    for name in PROVIDERS:
        mirror.patch(name)

    async def scenario(d: Driver) -> None:
        assert d.provider.address.type == "gadget"
        mirror.patch("widget", label="swapped", relists=False)
        await press(d, "C")
        assert list_rows(d, MirrorStatus.REJECTED) == [("widget", LINUX)]

    mirror.create_repository().open(scenario, **WITH_ORIGIN)


@pytest.mark.parametrize("has_mac_root", [False, True], ids=["one h1", "an unopened root locks the Mac build"])
def test_patched_mac_package_is_listed_although_it_was_not_audited(mirror: CountedMirror, has_mac_root: bool) -> None:
    mirror.patch("widget", LOCKED)
    repository = mirror.create_repository(locked=[LINUX])
    if has_mac_root:
        repository.add_root("mac")
        repository.lock("mac", "old", mirror.packages["widget"][DARWIN].h1, platforms=[LINUX])
        repository.project.commit()

    async def scenario(d: Driver) -> None:
        assert mirror.take_downloads() == [("widget", LINUX)]
        await press(d, "C")
        assert list_rows(d, MirrorStatus.DIFFERENT) == [("widget", DARWIN), ("widget", LINUX)]
        assert not any(package.doubt for package in d.screen.compared.packages)
        assert len(d.screen.compared.selection) == 1
        assert SKIPPED not in d.prose

    repository.open(scenario, directory="network", **WITH_ORIGIN)


def test_stopped_review_approves_the_packages_in_use(mirror: CountedMirror, project: Project) -> None:
    for name, platform in EVERY_PACKAGE:
        mirror.packages[name][platform] = zip_again(mirror.packages[name][platform])

    async def scenario(d: Driver) -> None:
        access = d.app.setup.mirrors()
        audit = access.audit

        async def hold_other_platforms(reviews, source, platforms, *arguments):
            if platforms.all_platforms:
                await asyncio.Event().wait()
            return await audit(reviews, source, platforms, *arguments)

        access.audit = hold_other_platforms
        d.app.setup = replace(d.app.setup, mirrors=lambda: access)
        await d.press("C")
        await d.until_shown("every release is listed")
        await d.press("escape")
        await d.until_shown("4 need a decision", SKIPPED, "A for all")
        await approve(d, "A")
        assert d.app.files.exit_code is ExitCode.OK

    mirror.create_repository().open(scenario, size=(80, 24), **WITH_ORIGIN)
    assert read_approved(project) == {
        hash_ for name, platform in IN_USE for hash_ in mirror.packages[name][platform].hashes
    }


def test_hook_downloads_each_package_once_for_the_old_and_new_rules(mirror: CountedMirror, project: Project) -> None:
    repository = mirror.create_repository()
    project.write({POLICY: render_rule("sources", "with_origin = true")})
    repository.git("add", POLICY)
    project.check("--source", MIRROR_URL, "--names-follow", "--base", "HEAD", "--", POLICY)
    assert mirror.take_downloads() == IN_USE


def test_one_approval_covers_the_platform_that_only_another_root_locks(mirror: CountedMirror) -> None:
    mirror.patch("widget", PLATFORMS)
    repository = mirror.create_repository()
    repository.add_root("windows")
    repository.lock("windows", "old", platforms=PLATFORMS)
    repository.project.commit()

    async def scenario(d: Driver) -> None:
        await d.select(d.provider.address, next(path for path in d.app.files.sessions if "network" in path.parts))
        assert any(problem.unused_platforms for problem in d.provider.problems)
        await press(d, "C")
        assert len(d.screen.compared.selection) == len(PLATFORMS)
        await approve(d)
        assert d.app.files.exit_code is ExitCode.OK

    repository.open(scenario, **WITH_ORIGIN)


def test_mirror_is_saved_for_a_provider_that_it_has_only_on_another_platform(mirror: CountedMirror, project) -> None:
    mirror.patch("widget")
    mirror.packages["gadget"] = {WINDOWS: mirror.packages["gadget"][WINDOWS]}

    async def scenario(d: Driver) -> None:
        await press(d, "C")
        assert d.screen.compared.subject.address.type == "widget"
        await approve(d)

    mirror.create_repository(locked=[LINUX]).open(scenario, source=("direct", MIRROR_URL))
    assert "acme/gadget" in (project.directory / POLICY).read_text()
