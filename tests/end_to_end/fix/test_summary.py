"""What `fix` says about its changes."""

import pytest
from end_to_end.support.repositories.fix_project import LOCK_FILE, UPGRADE, Project, require_widget

pytestmark = pytest.mark.for_coverage


def test_reformatted_files_share_one_line(project: Project) -> None:
    untidy = project.render("old", constraints=">=1.0")
    for root in ("a", "b"):
        project.write({f"{root}/main.tf": require_widget(">= 1.0"), f"{root}/{LOCK_FILE}": untidy})
    assert "Reformatted, with the same versions and hashes (a, b)" in project.run("fix", "-r").out
    assert project.read_lock("a") == project.render("old", constraints=">= 1.0.0")


def test_only_a_copied_lock_file_is_attributed_to_a_module(project: Project) -> None:
    project.write({"new/main.tf": require_widget()})
    project.require(">= 1.0")
    assert "Created from" not in project.run("fix", ".", "new").out
    assert project.read_lock("new")


def test_restored_hashes_are_not_reported_as_removed(project: Project) -> None:
    project.publish("old", "new")
    project.commit()
    project.lock_file.write_text(project.render("old").replace('"1.0.0"', '"1.1.0"'))
    project.require("1.0.0")
    assert "removed" not in project.assert_fixed(project.render("old", constraints="1.0.0"))


def test_only_the_first_holds_are_listed(project: Project) -> None:
    project.publish("old", "new")
    for patch in range(1, 8):
        constraint = f"< 1.0.{patch}"
        project.write({f"r{patch}/main.tf": require_widget(constraint)})
        project.write({f"r{patch}/{LOCK_FILE}": project.render("old", constraints=constraint)})
    output = project.run("fix", "-r", *UPGRADE).out
    assert output.count("1 root stays on") == 3
    assert "4 more constraints" in output
    assert project.run("fix", "-r", "-v", *UPGRADE).out.count("1 root stays on") == 7
