"""Lock files and the constraints that they share are written together, or not at all."""

import asyncio
from datetime import UTC, datetime

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, list_codes
from end_to_end.support.repositories.pinned_roots import EDIT, SHARED, PinnedRoots

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.commands.fix.run import fix_lock_files
from lockwarden.core.commands.fix.saving import save_fixes
from lockwarden.core.commands.repair_plans.model import FixResult
from lockwarden.core.values import Platform
from lockwarden.demo.transport import WorldTransport

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


@pytest.fixture
def planned(roots: PinnedRoots) -> FixResult:
    roots.add("alone")
    roots.share("dev", "prod")
    roots.merge()
    project = roots.project
    options = parse_audit_options(RawOptions(), directory=project.directory, current=Platform.parse(LINUX))
    transport = WorldTransport(project.publish("old", "new"))
    runtime = Runtime(
        environ=project.lockwarden.environment, now=lambda: datetime.now(UTC), cache_dir=None, transport=transport
    )
    paths = [str(project.directory / root) for root in ("alone", "dev", "prod")]
    return asyncio.run(
        fix_lock_files(paths, options, runtime, upgrade=["widget"], edits_constraints=True, dry_run=True)
    )


@pytest.mark.parametrize("path", [SHARED, f"prod/{LOCK_FILE}"])
def test_failed_write_puts_its_group_back(roots: PinnedRoots, planned: FixResult, path: str) -> None:
    roots.merge({path: roots.read(path) + "# Edited meanwhile\n"})
    assert len(save_fixes(planned).changed) == 1
    assert roots.list_changed() == [f"alone/{LOCK_FILE}", "alone/main.tf"]


def test_interrupt_puts_the_unfinished_group_back(roots: PinnedRoots, planned: FixResult) -> None:
    save_fixes(planned, lambda: roots.list_versions("dev") == ["1.1.0"])
    assert roots.list_changed() == [f"alone/{LOCK_FILE}", "alone/main.tf"]


def test_file_that_cannot_be_put_back_is_named(roots: PinnedRoots, planned: FixResult) -> None:
    def edit_and_interrupt() -> bool:
        if "1.1.0" not in roots.read(SHARED):
            return False
        roots.project.write({SHARED: "# Edited meanwhile\n"})
        return True

    (problem,) = save_fixes(planned, edit_and_interrupt).files[-1].result.problems
    assert SHARED in problem.message
    assert roots.read(SHARED) == "# Edited meanwhile\n"


def test_lock_file_that_cannot_be_edited_stops_its_group(roots: PinnedRoots, monkeypatch) -> None:
    monkeypatch.setattr("lockwarden.core.commands.repair_plans.entries.editing._plan_arguments", lambda *_: ())
    roots.share("dev", "prod")
    roots.merge({f"prod/{LOCK_FILE}": roots.project.read_lock("prod") + "# Reviewed\n"})
    assert "not-written" in list_codes(roots.run("upgrade", "widget", EDIT, expected=2).out)
    assert not roots.list_changed()
