"""The TUI's export, and its line on quitting, say what `check` says."""

import json
from pathlib import Path

import pytest
from end_to_end.support.commands.bundles import record
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project
from end_to_end.support.tui.hint_following import open_repository
from fakes.driver import Driver, drive

from lockwarden.cli.interactive import launch, review
from lockwarden.tui.render.run_result import state_commit_verdict

EXEMPT_FIELDS = {
    "edits": "only `fix` and `upgrade` report edits",
    "modules": "the TUI has no `--modules`",
    "rereleases": "the TUI has no `--verbose`",
    "skipped_entries": "the TUI has no `--changed-only`",
    "skipped_roots": "the TUI has no `--affected-only`. The roots that the search skips are in `left_out`",
}
"""The top-level fields that an export never has. Every other field must be equal, including a new one."""


def read_report(text: str) -> dict:
    """Leave out the bundle's age, which grows between two runs."""
    return json.loads(text, object_hook=lambda item: {key: item[key] for key in item if key != "age_seconds"})


@pytest.fixture
def compare_with_check(project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Return a function that runs the TUI and `check` with the same options, and returns the export."""
    path = tmp_path / "export.json"

    async def export(d: Driver) -> None:
        await d.press("E")
        await d.fill(str(path))
        await d.press("enter")
        await d.until(path.exists)

    def run_app(options: launch.LaunchOptions) -> int:
        app = launch.build_app(options)
        drive(app, export)
        launch._print_result(app, state_commit_verdict(app.files))
        return 0

    def run(*arguments: str | Path) -> str:
        return project.lockwarden.run(*arguments, "--no-cache", folder=project.directory, expected=0).out

    def compare(*options: str | Path) -> dict:
        assert run("check", *options).splitlines()[-1] in run(*options).splitlines()
        exported, checked = read_report(path.read_text()), read_report(run("check", "--format=json", *options))
        for name in sorted({*exported, *checked} - EXEMPT_FIELDS.keys()):
            assert exported.get(name) == checked.get(name), name
        return exported

    monkeypatch.setattr(review, "is_interactive", lambda: True)
    monkeypatch.setattr(review, "run_app", run_app)
    return compare


@pytest.mark.parametrize("sources", [(), ("--source", MIRROR_URL)], ids=["replayed", "with a live mirror"])
def test_bundle_and_roots_below_the_top(project: Project, bundle: Path, compare_with_check, sources) -> None:
    open_repository(project, "old", mirrored=["old"]).add_root(".")
    project.commit()
    record(project, bundle)
    exported = compare_with_check("--evidence", bundle, "--evidence-signers", bundle.with_name("signers"), *sources)
    assert exported["evidence"]
    assert len(exported["lock_files"]) == 3
    assert not exported["left_out"]


def test_changed_submodule_that_is_not_checked_out(project: Project, compare_with_check) -> None:
    repository = open_repository(project, "old")
    (project.directory / "platform").mkdir()
    repository.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},platform")
    repository.git("commit", "-m", "Add a submodule")
    [skipped] = compare_with_check("--base", "HEAD~1")["left_out"]
    assert "platform" in skipped["message"]
