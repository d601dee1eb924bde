"""An edit to the value of a constraint that Lockwarden cannot evaluate."""

from end_to_end.fix_project import Project, list_codes

CHANGE = ("-r", "--affected-only", "--base", "HEAD")


def test_edit_is_reported_but_does_not_block_a_named_version(project: Project) -> None:
    project.publish("old", "new")
    project.require("${var.widget}", 'variable "widget" {\n  const = true\n}\n')
    project.lock_file.write_text(project.render("old"))
    project.write({"terraform.tfvars": 'widget = "1.0.0"\n'})
    project.commit()
    project.write({"terraform.tfvars": 'widget = "1.0.0"\nregion = "west"\n'})
    assert list_codes(project.check(*CHANGE).out) == []

    project.write({"terraform.tfvars": 'widget = "1.1.0"\n'})
    assert list_codes(project.check(*CHANGE).out) == ["module-change-unchecked"]
    assert list_codes(project.check(*CHANGE, "--fetch-modules", expected=3).out) == ["module-not-read"]
    project.run("upgrade", "widget=1.1.0")
    assert project.lock_file.read_text() == project.render("new")
