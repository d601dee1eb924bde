"""`resolve` does not choose between two versions while a constraint is unknown."""

import pytest
from end_to_end.support.repositories.fix_project import Project, list_codes

pytestmark = pytest.mark.for_coverage


def write_conflict(project: Project) -> str:
    project.publish("new", "newest")
    conflict = f"<<<<<<< ours\n{project.render('new')}=======\n{project.render('newest')}>>>>>>> theirs\n"
    project.lock_file.write_text(conflict)
    return conflict


@pytest.mark.parametrize("choice", ["ours", "lower", "1.1.0"])
def test_user_must_choose(project: Project, choice: str) -> None:
    conflict = write_conflict(project)
    project.require(">= 1.1 < 2.0")
    assert "main.tf:" in project.run("resolve", "--platform=auto", "--write", expected=1).out
    assert project.lock_file.read_text() == conflict

    output = project.run("resolve", "--platform=auto", "--write", "--take", choice, expected=1).out
    assert list_codes(output) == ["requirement-invalid"]
    assert project.lock_file.read_text() == project.render("new")


def test_readable_constraint_still_decides(project: Project) -> None:
    write_conflict(project)
    project.require("< 2.0")
    project.write({"outputs.tf": "<<<<<<< ours\n"})
    project.run("resolve", "--platform=auto", "--write")
    assert project.lock_file.read_text() == project.render("new")
