"""A change affects a lock file through each root that uses it, starts to, or stops."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.affected_roots import BACKEND, append, list_checked, render_unit, start
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget

pytestmark = pytest.mark.for_coverage


def test_unit_affects_the_lock_file_that_it_inherits(project: Project) -> None:
    start(project, {"unit/terragrunt.hcl": render_unit('"../app"'), "app/main.tf": require_widget()})
    append(project, "unit/terragrunt.hcl")
    assert list_checked(project) == {"app"}


def test_replaced_symlink_affects_its_old_target(project: Project) -> None:
    start(project, {"app/main.tf": BACKEND + require_widget()}, roots=())
    link = project.directory / "app" / LOCK_FILE
    link.symlink_to(f"../plain/{LOCK_FILE}")
    project.commit()

    link.unlink()
    link.write_text(project.render("old"))
    assert list_checked(project) == {"app", "plain"}


def test_hook_checks_a_root_that_becomes_a_module(project: Project) -> None:
    start(project, {"app/main.tf": require_widget()})
    append(project, "plain/main.tf", render_call("../app"))
    output = project.check("--names-follow", "--base", "HEAD", "--", "plain/main.tf").out
    assert list_codes(output) == ["lock-file-unused"]
