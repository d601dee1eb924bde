"""Like `lock`, the TUI adds no package in bulk that another root or the committed entry shows to be replaced."""

import re
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import ADDRESS, Project, drop_zh
from end_to_end.support.tui.live_review import LiveRepository
from fakes.driver import Driver

from lockwarden.core.values import ProviderAddress


@pytest.mark.parametrize(
    ("witness", "published"),
    [("other root", "windows replaced"), ("HEAD", "windows replaced"), ("other root", "old"), ("HEAD", "old")],
)
def test_package_is_added_unless_it_was_replaced(project: Project, witness: str, published: str) -> None:
    repository = LiveRepository.create(project, published)
    text = drop_zh(project.render("old", platforms=[LINUX]))
    if witness == "HEAD":
        repository.git("rm", "-r", "billing")
        project.commit()
        text = re.sub(r"(?s) *hashes = \[.*\]\n", "", text)
    project.write({f"network/{LOCK_FILE}": text})
    windows = project.releases[published].packages[WINDOWS].zh

    async def scenario(d: Driver) -> None:
        await d.select(ProviderAddress.parse(ADDRESS), Path("network", LOCK_FILE))
        for keys in (["a"], ["A"], ["l", "G", "x", "g", "j", "space"]):
            await d.press(*keys)
            added = {hash_.text for change in d.review.changes.values() for hash_ in change.add}
            assert (windows in added) == (published == "old"), keys
            await d.press("z")

    repository.open(scenario)
