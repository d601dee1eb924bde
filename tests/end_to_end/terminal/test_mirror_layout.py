"""The mirror review keeps a package's details next to the list."""

import pytest
from end_to_end.support.mirrors.counted_mirror import CountedMirror
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project
from fakes.driver import Driver

from lockwarden.tui.mirrors.package_list import PackageList


@pytest.mark.parametrize(("size", "shows_all"), [((140, 40), True), ((80, 20), False)])
def test_details_follow_the_last_row(project: Project, size: tuple[int, int], shows_all: bool) -> None:
    mirror = CountedMirror(project)
    mirror.patch("widget")

    async def scenario(d: Driver) -> None:
        await d.press("C")
        await d.settle()
        await d.press("i", "enter")
        await d.settle()
        await d.press("G", "space")  # Lists the identical packages.
        await d.settle()
        packages, details = d.screen.query_one(PackageList), d.screen.query_one("#mirror-detail")
        assert packages.size.height <= packages.option_count
        assert (packages.size.height == packages.option_count) is shows_all
        assert details.region.y == packages.region.bottom
        assert d.screen.query_one("#mirror-next").region.bottom < size[1]

    mirror.create_repository().open(scenario, source=(MIRROR_URL,), with_origin=True, size=size)
