"""The action's `cache` input avoids downloads, and only the default branch can fill the cache."""

from pathlib import Path

import pytest
from end_to_end.support.ci.ci_action import ROOT, Runner
from end_to_end.support.ci.ci_cache import CacheService, Event, run_action
from end_to_end.support.repositories.fix_project import LOCK_FILE, PLANTED_H1, PLATFORMS, Project, require_widget

PUSH = Event("push")
REQUIRED_CHECK = Event("pull_request_target", target="main")
PULL_REQUEST = Event("pull_request", "refs/pull/7/merge", target="main")
MERGE_QUEUE = Event("merge_group", "refs/heads/gh-readonly-queue/main/pr-7")
EVERY_PACKAGE = len(PLATFORMS)


def create_runner(checkout: Path, temporary: Path, environment) -> Runner:
    """The user's own cache is in the temporary directory too, so that it does not outlive a job."""
    own = {"XDG_CACHE_HOME": str(temporary / "own/cache"), "XDG_STATE_HOME": str(temporary / "own/state")}
    environment = {**environment, **own, "GITHUB_RUN_ID": "1"}
    return Runner(action=ROOT, checkout=checkout, temporary=temporary, environment=environment)


class Repository:
    """A project that locks the h1 of every platform, as Renovate does."""

    def __init__(self, project: Project, temporary: Path) -> None:
        self.project = project
        self.service = CacheService()
        self.runner = create_runner(project.directory, temporary, project.lockwarden.environment)
        self.lock(".", "old")
        project.commit()

    def lock(self, root: str, release: str, *extra: str) -> None:
        text = self.project.render(release, *extra, platforms=PLATFORMS)
        self.project.write({f"{root}/main.tf": require_widget(), f"{root}/{LOCK_FILE}": text})

    def count_downloads(self, event: Event, expected: int = 0) -> int:
        self.project.server.journal.clear()
        inputs = {"cache": "true", "arguments": "--recursive\n--affected-only"}
        if event.name not in {"push", "schedule"}:
            inputs["base"] = "HEAD"
        code = run_action(self.runner, self.service, event, **inputs)
        assert code == expected, self.runner.summary.read_text()
        return len(self.project.list_downloads())


@pytest.fixture
def repository(project: Project, tmp_path: Path) -> Repository:
    return Repository(project, tmp_path / "runner temp")


@pytest.mark.parametrize(
    ("event", "calls"),
    [
        (PUSH, ["restore", "save"]),
        (Event("push", "refs/heads/trunk", default_branch="trunk"), ["restore", "save"]),
        (Event("schedule", default_branch=""), ["restore", "save"]),  # It has no documented payload.
        (Event("workflow_dispatch"), ["restore"]),
        (REQUIRED_CHECK, ["restore"]),
        (Event("pull_request_target", target="feature"), []),
        (PULL_REQUEST, ["restore"]),
        (Event("pull_request", target="main"), ["restore"]),  # A merged pull request has its target's ref.
        (MERGE_QUEUE, ["restore"]),
        (Event("workflow_run"), ["restore"]),
        (Event("issue_comment"), ["restore"]),
        (Event("workflow_dispatch", "refs/heads/feature"), ["restore"]),
        (Event("push", "refs/heads/Main"), ["restore"]),
        (Event("push", "refs/tags/main"), ["restore"]),
        (Event("push", default_branch="trunk"), ["restore"]),
    ],
    ids=str,
)
def test_events_that_restore_and_save(event: Event, calls: list[str], tmp_path: Path) -> None:
    service = CacheService()
    assert run_action(create_runner(tmp_path, tmp_path / "temp", {}), service, event, checks=False, cache="true") == 0
    assert service.calls == calls


@pytest.mark.parametrize(("inputs", "code"), [({}, 0), ({"cache": ""}, 0), ({"cache": "yes"}, 2)])
def test_only_true_enables_the_cache(inputs: dict[str, str], code: int, tmp_path: Path) -> None:
    service = CacheService()
    assert run_action(create_runner(tmp_path, tmp_path / "temp", {}), service, PUSH, checks=False, **inputs) == code
    assert service.calls == []


def test_release_that_main_has_checked_costs_no_download(repository: Repository) -> None:
    assert repository.count_downloads(PUSH) == EVERY_PACKAGE
    assert len(list(repository.runner.temporary.rglob("*.zip"))) <= 1

    repository.lock("prod", "old")
    assert repository.count_downloads(REQUIRED_CHECK) == 0
    assert any(request.path.endswith(".sig") for request in repository.project.server.journal.requests)
    (cache,) = repository.service.saved
    assert sum(len(content) for content, _ in cache.files.values()) < 1000 * EVERY_PACKAGE


def test_cache_grows_only_on_main_and_hides_no_finding(repository: Repository) -> None:
    repository.count_downloads(PUSH)
    repository.lock("prod", "new")
    assert repository.count_downloads(REQUIRED_CHECK) == EVERY_PACKAGE

    repository.lock("prod", "new", PLANTED_H1)
    assert repository.count_downloads(PUSH, expected=1) == EVERY_PACKAGE
    assert repository.count_downloads(REQUIRED_CHECK, expected=1) == 0

    repository.lock("prod", "new")
    assert repository.count_downloads(PULL_REQUEST) == 0
    assert repository.count_downloads(Event("schedule")) == 0
    repository.project.publish("linux replaced", "new")
    repository.count_downloads(Event("schedule"), expected=1)


def test_pull_request_cannot_plant_a_cache_for_the_required_check(repository: Repository) -> None:
    """The planted cache is a valid one with its key, so a run that read it would download nothing."""
    repository.count_downloads(PUSH)
    (cache,) = repository.service.saved
    repository.lock("prod", "old")
    for event in (PULL_REQUEST, MERGE_QUEUE):
        cache.ref = event.ref
        assert repository.count_downloads(REQUIRED_CHECK) == EVERY_PACKAGE

    for file, (content, mode) in cache.files.items():
        copy = repository.project.directory / file.relative_to(repository.runner.temporary)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
        copy.chmod(mode)
    assert repository.count_downloads(REQUIRED_CHECK) == EVERY_PACKAGE
    assert repository.service.saved == [cache]
