"""In a called module, the hint leads to the root, and not to a lock file that the next check wants deleted."""

import re

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import Project, list_commands, list_hints, require_widget


@pytest.fixture
def project(project: Project) -> Project:
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    project.write(
        {
            "app/main.tf": render_call("../modules/net"),
            f"app/{LOCK_FILE}": project.render("old"),
            "modules/net/main.tf": render_call("../dns"),
            "modules/dns/main.tf": require_widget(),
            "new/main.tf": require_widget(),
        }
    )
    return project


def read_hint(project: Project, directory: str, *command: str) -> str:
    result = project.lockwarden.run(*command, folder=project.directory / directory, expected=2)
    (hint,) = list_hints(result.err)
    return hint


@pytest.mark.parametrize(
    ("directory", "command"),
    [
        ("modules/net", "check"),
        ("modules/dns", "check"),
        ("modules/dns", "lock"),
        ("modules/dns", "check -r"),
        (".", "check modules/dns"),
    ],
)
def test_hint_starts_with_the_calling_root(project: Project, directory: str, command: str) -> None:
    project.commit()
    root = (
        project.directory / directory / re.match(r"the root (\S+) ", read_hint(project, directory, *command.split()))[1]
    )
    assert root.resolve() == (project.directory / "app").resolve()
    project.lockwarden.run(command.split(maxsplit=1)[0], folder=root, expected=0)


def test_hint_starts_with_a_condition_if_no_caller_is_known(project: Project) -> None:
    project.commit()
    hint = read_hint(project, "new", "check")
    assert hint.startswith("if this is a called module")

    (command,) = list_commands(hint)
    project.lockwarden.run(*command, folder=project.directory / "new", expected=0)
    project.lockwarden.run("check", folder=project.directory / "new", expected=0)


def test_modules_that_call_each_other_have_no_root(project: Project) -> None:
    project.write({"app/main.tf": "", "modules/dns/calls.tf": render_call("../net")})
    project.commit()
    assert read_hint(project, "modules/dns", "check").startswith("if this is a called module")


def test_invalid_lock_file_in_a_module_keeps_its_own_hint(project: Project) -> None:
    project.write({f"modules/dns/{LOCK_FILE}": "provider {\n"})
    project.commit()
    assert "uses this module" not in project.run("check", "modules/dns", expected=2).err
