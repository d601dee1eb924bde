"""Lock files that a Terragrunt stack generates, and those that `init -upgrade` ignores."""

import shutil
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, list_codes, render_rule, require_widget
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

CHANGE = ("-r", "--affected-only", "--base", "HEAD")
DENY = render_rule("deny", 'versions = "9.9.9"', 'reason = "Bad release"')
GENERATED = "live/.terragrunt-stack/app"
STACK = 'unit "app" {\n  source = "../units/app"\n  path = "app"\n}\n'


def test_generated_lock_file_follows_its_unit(project: Project) -> None:
    project.publish("old", "new")
    project.write(
        {
            "live/terragrunt.stack.hcl": STACK,
            "units/app/terragrunt.hcl": "",
            "units/app/main.tf": require_widget("1.0.0"),
            f"{GENERATED}/{LOCK_FILE}": project.render("old", constraints="1.0.0"),
        }
    )
    project.commit()
    project.write({"units/app/main.tf": require_widget("1.1.0")})
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["version-not-allowed"]

    project.run("fix", "-r")
    assert project.read_lock(GENERATED) == project.render("new", constraints="1.1.0")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()

    # A second copy needs a lock file too, and one that Git ignores does not count.
    project.write({"other/terragrunt.stack.hcl": STACK})
    assert list_codes(project.check(*CHANGE).out) == ["lock-file-missing"]
    project.run("fix", "-r")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()
    project.write({"other/.gitignore": ".terragrunt-stack\n", f"other/.terragrunt-stack/app/{LOCK_FILE}": ""})
    assert list_codes(project.check(*CHANGE).out) == ["lock-file-missing"]


def test_upgrade_argument_is_reported_once(project: Project) -> None:
    project.publish("old")
    for name in ("a", "b"):
        project.write(
            {
                "live/root.hcl": "",
                f"live/{name}/terragrunt.hcl": 'include {\n  path = "../root.hcl"\n}\n',
                f"live/{name}/main.tf": require_widget(),
                f"live/{name}/{LOCK_FILE}": project.render("old"),
            }
        )
    project.commit()
    arguments = 'extra_arguments "a" {\ncommands = ["init"]\narguments = ["-upgrade"]\n}\n'
    project.write({"live/root.hcl": f"terraform {{\n{arguments}}}\n"})
    output = project.check(*CHANGE).out
    assert list_codes(output) == ["lock-file-bypassed"]
    assert "live/root.hcl:4" in output


UPGRADE = 'terraform {\nextra_arguments "a" {\ncommands = ["init"]\narguments = ["-upgrade"]\n}\n}\n'
INCLUDE = 'include {\n  path = "../root.hcl"\n}\n'


def write_unit(project: Project, name: str, settings: str = INCLUDE) -> None:
    files = {"terragrunt.hcl": settings, "main.tf": require_widget(), LOCK_FILE: project.render("old")}
    project.write({f"live/{name}/{file}": text for file, text in files.items()})


@pytest.mark.parametrize("rule", [DENY, render_rule("require", "lock_file = true")], ids=["deny", "lock_file"])
def test_only_the_change_that_adds_upgrade_fails(project: Project, rule: str) -> None:
    project.publish("old")
    project.write({".lockwarden.hcl": rule, "live/root.hcl": ""})
    write_unit(project, "a")
    project.commit()
    project.write({"live/root.hcl": UPGRADE})
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["lock-file-bypassed"]

    project.commit()
    project.write({"live/root.hcl": UPGRADE + "inputs = {}\n"})
    write_unit(project, "b")
    assert list_codes(project.check(*CHANGE).out) == ["lock-file-bypassed"]


@pytest.mark.parametrize("is_shared", [True, False])
def test_new_unit_must_not_bring_upgrade(project: Project, *, is_shared: bool) -> None:
    project.publish("old")
    project.write({".lockwarden.hcl": DENY, "live/root.hcl": '# Never pass "-upgrade".\n'})
    project.commit()
    if is_shared:
        project.write({"live/root.hcl": UPGRADE})
    write_unit(project, "a", INCLUDE if is_shared else UPGRADE)
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["lock-file-bypassed"]


def test_moved_unit_keeps_its_upgrade(project: Project) -> None:
    project.publish("old")
    project.write({".lockwarden.hcl": DENY})
    write_unit(project, "a", UPGRADE)
    project.commit()
    git(project.directory, "mv", "live/a", "live/b")
    assert "lock-file-bypassed" in list_codes(project.check(*CHANGE).out)


@pytest.mark.parametrize(("copy", "setting"), [(GENERATED, ""), ("live/app", "no_dot_terragrunt_stack = true\n")])
def test_deleted_lock_file_of_a_generated_unit(project: Project, copy: str, setting: str) -> None:
    project.publish("old")
    stack = {"live/terragrunt.stack.hcl": STACK.replace("}", setting + "}")}
    unit = {"units/app/terragrunt.hcl": "", "units/app/main.tf": require_widget()}
    project.write(stack | unit | {f"{copy}/{LOCK_FILE}": project.render("old")})
    project.commit()
    shutil.rmtree(project.directory / copy)
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)

    # The lock file may be removed together with the copy, or move to the unit.
    project.write({"live/terragrunt.stack.hcl": ""})
    project.check(*CHANGE)
    project.write(stack | {f"units/app/{LOCK_FILE}": project.render("old")})
    project.check(*CHANGE)


CATALOG = "git::https://git.example.test/catalog.git"


def write_stack(project: Project, stack: str, directory: str = GENERATED) -> None:
    project.write({"live/terragrunt.stack.hcl": stack, f"{directory}/{LOCK_FILE}": project.render("old")})


def render_stack(source: str) -> str:
    return STACK.replace("../units/app", source)


REMOTE_STACK = render_stack(f"{CATALOG}//app?ref=v1")


@pytest.mark.parametrize(
    ("stack", "directory", "is_bypassed"),
    [
        (REMOTE_STACK, GENERATED, True),
        (render_stack('git@git.example.test:catalog.git//app?ref=${run_cmd("tag")}'), GENERATED, True),
        (REMOTE_STACK.replace("unit", "stack"), f"{GENERATED}/.terragrunt-stack/inner", True),
        (REMOTE_STACK.replace("}", "no_dot_terragrunt_stack = true\n}"), "live/app", True),
        (REMOTE_STACK, f"{GENERATED}-two", False),
        (REMOTE_STACK.replace('= "app"', '= run_cmd("name")'), GENERATED, False),
        (render_stack(f"{CATALOG}?ref=v1"), GENERATED, False),
        (render_stack('${run_cmd("top")}//app'), GENERATED, False),
    ],
    ids=["unit", "computed ref", "stack", "no dot", "other", "computed path", "whole repository", "computed source"],
)
def test_lock_file_of_a_remote_unit(project: Project, stack: str, directory: str, *, is_bypassed: bool) -> None:
    write_stack(project, stack, directory)
    project.commit()
    codes = list_codes(project.check("-r").out)
    assert ("lock-file-bypassed" in codes, "lock-file-missing" in codes) == (is_bypassed, True)


def test_remote_unit_gets_no_lock_file_and_must_keep_its_own(project: Project) -> None:
    project.commit()
    write_stack(project, REMOTE_STACK)
    assert list_codes(project.check("-r").out) == ["lock-file-missing"], "the catalog may have brought an untracked one"

    project.commit()
    project.run("fix", "-r")
    assert not git(project.directory, "status", "--short")

    git(project.directory, "rm", "-r", GENERATED)
    project.write({f"{GENERATED}/main.tf": require_widget(), f"{GENERATED}/.gitignore": "*"})
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)
    assert list_codes(project.run("fix", "-r", "live").out) == ["lock-file-missing"]


def test_committed_remote_unit_keeps_its_lock_file(project: Project) -> None:
    write_stack(project, REMOTE_STACK)
    project.write({f"{GENERATED}/terragrunt.hcl": "", f"{GENERATED}/main.tf": require_widget()})
    project.commit()
    git(project.directory, "rm", f"{GENERATED}/{LOCK_FILE}")
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)
    git(project.directory, "rm", "-r", "--cached", GENERATED)
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)


@pytest.mark.parametrize("generated", [{}, {f"{GENERATED}/terragrunt.hcl": ""}], ids=["lock file", "whole unit"])
def test_deleted_lock_file_of_a_remote_unit_that_is_not_generated(project: Project, generated: dict[str, str]) -> None:
    write_stack(project, REMOTE_STACK)
    project.write(generated)
    project.commit()
    git(project.directory, "rm", "-r", GENERATED)
    assert "requirement-open" in list_codes(project.check(*CHANGE, expected=3).out)

    # The team may stop committing the file, or remove the unit.
    project.check(*CHANGE, "--allow-removal", "acme/widget")
    project.write({"live/terragrunt.stack.hcl": REMOTE_STACK.replace('"app"', '"other"')})
    project.check(*CHANGE)


@pytest.mark.parametrize("directory", ["units/other", GENERATED])
def test_remote_unit_does_not_excuse_deleting_a_used_lock_file(project: Project, directory: str) -> None:
    write_stack(project, STACK, directory)
    project.write({"units/app/terragrunt.hcl": "", "units/app/main.tf": require_widget()})
    project.write({"units/other/main.tf": require_widget()})
    project.commit()
    project.write({"decoy/terragrunt.stack.hcl": REMOTE_STACK.replace('= "app"', f'= "../../{directory}"')})
    git(project.directory, "rm", f"{directory}/{LOCK_FILE}")
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)


@pytest.mark.needs("terragrunt")
def test_warning_names_the_files_that_terragrunt_deletes(project: Project) -> None:
    project.write({"units/app/terragrunt.hcl": ""})
    project.commit()
    sources = {"local": "../units/app", "remote": f"git::{project.directory.as_uri()}//units/app"}
    stack = "".join(render_stack(source).replace('"app"', f'"{name}"') for name, source in sources.items())
    for name in sources:
        write_stack(project, stack, f"live/.terragrunt-stack/{name}")
    project.commit()
    files = project.check("-r", "--format=json").report["lock_files"]
    warned = [file["path"] for file in files if "lock-file-bypassed" in str(file["problems"])]

    command = [shutil.which("terragrunt"), "stack", "generate"]
    subprocess.run(command, cwd=project.directory / "live", env=project.lockwarden.environment, check=True)

    deleted = git(project.directory, "ls-files", "--deleted").split()
    assert warned == deleted == [f"live/.terragrunt-stack/remote/{LOCK_FILE}"]


def test_symlink_into_a_remote_unit_does_not_excuse_a_deletion(project: Project) -> None:
    project.write({"prod/main.tf": require_widget(), f"prod/{LOCK_FILE}": project.render("old")})
    project.commit()
    git(project.directory, "rm", "-r", "prod")
    project.write({"live/terragrunt.stack.hcl": REMOTE_STACK, f"{GENERATED}/main.tf": require_widget()})
    (project.directory / "prod").symlink_to(GENERATED)
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)
