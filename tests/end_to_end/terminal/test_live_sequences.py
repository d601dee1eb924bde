"""Whatever happens on disk and in the TUI, the settled TUI agrees with `check`.

Set LIVE_SEQUENCES to run more seeds than the default sample.
"""

import os
import random
import shutil

import pytest
from builders.thorough import THOROUGH
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.fix_project import PLANTED_H1, PLANTED_ZH, Project, render_rule
from end_to_end.live_review import POLICY, LiveRepository, find_counts, follow_disk
from fakes.driver import Driver

from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import ChoiceScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.state.files import Freshness

SEEDS = range(int(os.environ.get("LIVE_SEQUENCES", "300" if THOROUGH else "3")))
STEPS = 8
ROOTS = ("network", "billing", "storage")
POLICIES = (
    render_rule("require", 'platforms = ["windows_amd64"]', 'schemes = ["h1"]'),
    render_rule("require", "lock_file = true"),
    "signing_key {",
)


class Sequence:
    def __init__(self, repository: LiveRepository, driver: Driver, seed: int) -> None:
        self.repository, self.driver, self.random = repository, driver, random.Random(seed)
        self.log: list[str] = []

    async def run(self) -> None:
        edits = [self.edit_lock, self.edit_lock, self.edit_constraint, self.edit_policy, self.delete, self.add_root]
        edits += [self.commit, self.switch_branch]
        actions = [self.decide, self.decide, self.fix, self.write, self.undo, self.rerun, self.change_base, self.move]
        for _ in range(STEPS):
            step = self.random.choice([*edits, *edits, *actions])
            self.log.append(step.__name__)
            await step()
            await self.settle()
            await self.compare()

    # Edits in another window

    async def edit_lock(self) -> None:
        release = self.random.choice(("old", "old", "new, other key", "newest"))
        extra = self.random.choice(((), (), (PLANTED_H1,), (PLANTED_ZH,)))
        options = self.random.choice(({}, {}, {"platforms": [LINUX]}))
        root = self.random.choice(ROOTS)
        self.repository.lock(root, release, *extra, **options)
        if self.random.random() < 0.1:
            self.repository.project.write({f"{root}/{LOCK_FILE}": "provider {"})

    async def edit_constraint(self) -> None:
        self.repository.require(self.random.choice(ROOTS), self.random.choice(("", ">= 1.1", ">= 2.0", "< 1.1")))

    async def edit_policy(self) -> None:
        choice = self.random.randrange(7)
        if choice < len(POLICIES):
            self.repository.project.write({POLICY: POLICIES[choice]})
        elif choice < 6:
            self.repository.pin(*self.random.sample(("old", "new, other key"), self.random.randint(1, 2)))
        else:
            self.repository.delete(POLICY)

    async def delete(self) -> None:
        root = self.random.choice(ROOTS)
        self.repository.delete(f"{root}/{LOCK_FILE}")
        if self.random.random() < 0.3:
            shutil.rmtree(self.repository.project.directory / root, ignore_errors=True)

    async def add_root(self) -> None:
        self.repository.add_root(self.random.choice(ROOTS))

    async def commit(self) -> None:
        self.repository.git("add", "--all")
        self.repository.git("commit", "--allow-empty", "--message", "Change")

    async def switch_branch(self) -> None:
        self.repository.git("checkout", "--force", self.random.choice(("main", "feature")))

    # Keys

    async def decide(self) -> None:
        await self.driver.press(*self.random.choice((("n", "space"), ("A",))))

    async def fix(self) -> None:
        await self.confirm("f")

    async def write(self) -> None:
        await self.decide()
        await self.confirm("w")

    async def undo(self) -> None:
        await self.confirm("z")

    async def rerun(self) -> None:
        await self.driver.press("r")

    async def change_base(self) -> None:
        self.driver.app.loader.compare_with(self.random.choice(("", "HEAD", "main")))

    async def move(self) -> None:
        await self.driver.press(*self.random.choices("jkL1234", k=3))

    async def confirm(self, key: str) -> None:
        await self.driver.press(key)
        await self.driver.settle()
        if self.driver.shows(FileDiffScreen):
            await self.driver.press("y")

    # The comparison

    async def settle(self) -> None:
        driver = self.driver
        await driver.settle()
        while not driver.shows(ReviewScreen) and not driver.shows(ChoiceScreen):
            await driver.press("escape")
        await follow_disk(driver)
        if driver.shows(ChoiceScreen):
            assert driver.app.files.unwritten
            assert driver.app.files.exit_code != 0
            await driver.press("r")
            await driver.settle()
        assert driver.app.files.freshness is Freshness.CURRENT

    async def compare(self) -> None:
        driver = self.driver
        code, label, counts = await self.repository.run_check(driver.app.session.base)
        context = f"{self.log}\n{driver.text}"
        assert driver.app.files.exit_code == code, context
        header = driver.lines[0]
        # An invalid policy stops `check` before it prints a report.
        assert (label or "Failed") in header, context
        assert not label or find_counts(header) == counts, context


@pytest.mark.parametrize("seed", SEEDS)
def test_tui_agrees_with_check_after_every_step(project: Project, seed: int) -> None:
    repository = LiveRepository.create(project, "old", "new, other key", "newest")
    repository.git("checkout", "-b", "feature")

    async def scenario(driver: Driver) -> None:
        await Sequence(repository, driver, seed).run()

    repository.open(scenario, base=("", "HEAD", "main")[seed % 3], size=(160, 30))
