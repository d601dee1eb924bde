"""Whatever happens on disk and in the TUI, the settled TUI agrees with `check`.

Set LIVE_SEQUENCES to run more seeds than the default sample.
"""

import os
import random
import re
import shutil

import pytest
from builders.thorough import THOROUGH
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.repositories.fix_project import PLANTED_H1, PLANTED_ZH, Project, render_rule
from end_to_end.support.tui.live_review import POLICY, LiveRepository, find_counts, follow_disk
from fakes.driver import Driver

from lockwarden.core.reports.model.concerns import CommitRisk
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import ChoiceScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.patterns import PatternsScreen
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
        self.head = self.read_head()
        self.writes: list[tuple[dict[str, bytes], dict[str, bytes]]] = []
        """The files before and after each write since HEAD last changed."""

    async def run(self) -> None:
        edits = [self.edit_lock, self.edit_lock, self.edit_constraint, self.edit_policy, self.delete, self.add_root]
        edits += [self.commit, self.switch_branch]
        actions = [self.decide, self.decide, self.fix, self.write, self.undo, self.rerun, self.change_base, self.move]
        actions += [self.pin, self.undo]
        for _ in range(STEPS):
            step = self.random.choice([*edits, *edits, *actions])
            self.log.append(step.__name__)
            await self.take(step)

    async def take(self, step) -> None:
        await step()
        await self.settle()
        if self.read_head() != self.head:
            self.head, self.writes = self.read_head(), []
        await self.compare()
        await self.compare_with_head()

    def read_head(self) -> str:
        return self.repository.git("rev-parse", "HEAD", "--symbolic-full-name", "HEAD")

    def read_files(self) -> dict[str, bytes]:
        top = self.repository.project.directory
        return {str(path): path.read_bytes() for path in (*top.glob(POLICY), *top.glob(f"*/{LOCK_FILE}"))}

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
        await self.record("f")

    async def pin(self) -> None:
        await self.driver.press("3", "t")
        if self.driver.shows(PatternsScreen):
            await self.record("y")

    async def write(self) -> None:
        await self.decide()
        await self.record("w")

    async def undo(self) -> None:
        """Undo may only take files back to what they had before the last write on this commit."""
        before = self.read_files()
        await self.confirm("z")
        after = self.read_files()
        reverted = {path for path in {*before, *after} if before.get(path) != after.get(path)}
        if not reverted:
            return
        assert self.writes, self.log
        old, new = self.writes[-1]
        assert all((before.get(path), after.get(path)) == (new.get(path), old.get(path)) for path in reverted), self.log
        remaining = {path: old.get(path) for path in reverted}
        self.writes[-1] = (old, {path: data for path, data in (new | remaining).items() if data is not None})
        if self.writes[-1][0] == self.writes[-1][1]:
            self.writes.pop()

    async def record(self, key: str) -> None:
        before = self.read_files()
        await self.confirm(key)
        if self.read_files() != before:
            self.writes.append((before, self.read_files()))

    async def rerun(self) -> None:
        await self.driver.press("r")

    async def change_base(self) -> None:
        self.driver.app.loader.compare_with(self.random.choice(("", "HEAD", "main")))

    async def move(self) -> None:
        await self.driver.press(*self.random.choices("jkL1234", k=3))

    async def confirm(self, key: str) -> None:
        await self.driver.press(key)
        workers = self.driver.app.workers
        await self.driver.until(lambda: self.driver.shows(FileDiffScreen) or all(each.is_finished for each in workers))
        if self.driver.shows(FileDiffScreen):
            await self.driver.press("y")
            await self.driver.settle()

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
        verdict = driver.view.overview.verdict
        if verdict is None:
            assert (label or "Failed") in header, context
        else:
            assert ("Ready to commit" in header, driver.view.overview.summary.label) == (verdict.is_ready, label), (
                context
            )
        # A header that is about the commit may have no counts.
        assert not label or find_counts(driver.view.overview.summary.tally) == counts, context
        assert verdict is not None or not label or find_counts(header) == counts, context

    async def compare_with_head(self) -> None:
        """Every lock file that `check --base HEAD` rejects has a mark, and none is said to fail that passes."""
        driver = self.driver
        if driver.app.session.base or not driver.app.session.is_loaded:
            return
        context = f"{self.log}\n{driver.text}"
        rejected = await self.repository.list_rejected("HEAD")
        for path, root in driver.view.overview.roots.items():
            concerns = [*root.concerns, *(concern for entry in root.entries for concern in entry.summary.concerns)]
            if str(path) in rejected:
                assert root.attention.is_problem, context
            else:
                assert all(concern.commit_risk is not CommitRisk.WOULD_FAIL for concern in concerns), context
        assert rejected <= set(map(str, driver.view.overview.roots)), context
        assert not rejected or re.search("[Ff]ailed|[Ii]ncomplete|warning|to review|Cannot| first", driver.lines[0]), (
            context
        )


@pytest.mark.parametrize("seed", SEEDS)
def test_tui_agrees_with_check_after_every_step(project: Project, seed: int) -> None:
    repository = LiveRepository.create(project, "old", "new, other key", "newest")
    repository.git("checkout", "-b", "feature")

    async def scenario(driver: Driver) -> None:
        await Sequence(repository, driver, seed).run()

    repository.open(scenario, base=("", "HEAD", "main")[seed % 3], size=(160, 30))


@pytest.mark.parametrize("change_of_head", ["commit", "switch_branch", "create_branch"])
def test_undo_stops_at_a_change_of_head(project: Project, change_of_head: str) -> None:
    """Random sequences rarely get this far."""
    repository = LiveRepository.create(project, "old")
    repository.git("checkout", "-b", "feature")
    repository.lock("billing", "old", PLANTED_H1)
    project.commit()
    changes = {
        "commit": ("commit", "--all", "--message", "Fix"),
        # The other branch has the same content as the fixed file.
        "switch_branch": ("checkout", "--force", "main"),
        "create_branch": ("checkout", "-b", "other"),
    }

    async def change_head() -> None:
        repository.git(*changes[change_of_head])

    async def scenario(driver: Driver) -> None:
        sequence = Sequence(repository, driver, 0)
        for step in (sequence.fix, change_head, sequence.pin):
            await sequence.take(step)
        assert (project.directory / POLICY).exists()
        await sequence.undo()
        await sequence.undo()
        assert not (project.directory / POLICY).exists()
        assert PLANTED_H1 not in project.read_lock("billing")

    repository.open(scenario, size=(160, 30))
