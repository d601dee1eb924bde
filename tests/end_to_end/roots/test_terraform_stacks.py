"""A Terraform Stack's client ignores the constraints of its components, and writes no `constraints`."""

from pathlib import Path

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_header, render_requirement
from end_to_end.support.repositories.fix_project import Project, list_codes, list_commands, require_widget

pytestmark = pytest.mark.for_coverage

COMPONENT = "network/main.tf"


def write_stack(project: Project, locked: str, component: str, own: str = ">= 1.0", recorded: str = "") -> None:
    project.publish("old", "new", "newest")
    providers = f"required_providers {{\n{render_requirement('acme/widget', own)}}}\n"
    project.write(
        {
            "app/main.tfcomponent.hcl": providers + 'component "network" {\n  source = "../network"\n}\n',
            f"app/{LOCK_FILE}": project.render(locked, constraints=recorded),
            COMPONENT: require_widget(component),
        }
    )
    project.commit()


@pytest.mark.parametrize("ceiling", ["~> 1.0.0", "< 1.1", "1.0.0"])
def test_passed_ceiling_is_a_warning_and_limits_no_version(project: Project, ceiling: str) -> None:
    write_stack(project, "new", ceiling)
    output = project.check("app").out
    assert (list_codes(output), list_commands(output)) == (["version-not-allowed"], [])
    assert f"{COMPONENT}:3" in output

    project.run("fix", "app")
    assert project.read_lock("app") == project.render("new")
    project.run("upgrade", "--all", "app")
    assert project.read_lock("app") == project.render("newest")


def test_ceiling_that_is_not_passed_limits_an_upgrade(project: Project) -> None:
    write_stack(project, "old", "~> 1.0")
    assert list_codes(project.check("app").out) == []
    project.run("upgrade", "widget=2.0.0", "app", expected=1)
    project.run("upgrade", "--all", "app")
    assert project.read_lock("app") == project.render("new")


def test_other_terms_of_a_passed_constraint_still_apply(project: Project) -> None:
    write_stack(project, "newest", "~> 1.1")
    project.run("upgrade", "widget=1.0.0", "app", expected=1)
    assert project.read_lock("app") == project.render("newest")

    write_stack(project, "new", "< 1.1, != 2.0.0")
    project.run("upgrade", "--all", "app")
    assert project.read_lock("app") == project.render("new")


@pytest.mark.parametrize(
    ("locked", "own", "component", "repaired"),
    [("old", ">= 1.0", "~> 1.1", "new"), ("new", "~> 2.0", "~> 1.0.0", "newest"), ("newest", "~> 1.0", "", "new")],
    ids=["component's minimum", "own minimum and passed ceiling", "own ceiling"],
)
def test_other_violations_are_errors(project: Project, locked: str, own: str, component: str, repaired: str) -> None:
    write_stack(project, locked, component, own)
    output = project.check("app", expected=1).out
    assert list_codes(output) == ["version-not-allowed"]
    assert [command[0] for command in list_commands(output)] == ["fix"]
    project.run("fix", "app")
    assert project.read_lock("app") == project.render(repaired)


def test_recorded_constraints_are_updated_without_the_passed_ceiling(project: Project) -> None:
    write_stack(project, "newest", "~> 1.1", recorded=">= 1.0.0")
    project.run("fix", "app")
    assert project.read_lock("app") == project.render("newest", constraints=">= 1.0.0, >= 1.1.0")


def test_deleted_entry_can_be_restored_past_a_ceiling(project: Project) -> None:
    write_stack(project, "newest", "~> 1.0")
    project.write({f"app/{LOCK_FILE}": render_header()})
    project.commit()
    project.run("fix", "--upgrade", "widget=2.0.0", "app")
    assert project.read_lock("app") == project.render("newest", constraints=">= 1.0.0", platforms=[LINUX])


@pytest.mark.parametrize("root", ["plain", "app", "linked"])
def test_lock_file_that_init_uses_obeys_the_component(project: Project, root: str) -> None:
    write_stack(project, "newest", "~> 1.0")
    project.write({f"{root}/main.tf": 'module "m" {\n  source = "../network"\n}\n'})
    if root == "linked":
        (project.directory / root / LOCK_FILE).symlink_to(f"../app/{LOCK_FILE}")
    project.write({f"{root}/{LOCK_FILE}": project.render("newest")})
    project.commit()
    assert "version-not-allowed" in list_codes(project.check(root, expected=1).out)
    project.run("fix", "-r")
    assert 'version     = "1.1.0"\n  constraints = ' in project.read_lock(root)


@pytest.mark.parametrize(("locked", "is_edited"), [("old", True), ("new", False)])
def test_edit_constraints_ignores_only_a_passed_ceiling(project: Project, locked: str, *, is_edited: bool) -> None:
    write_stack(project, locked, "~> 1.0.0", own="~> 1.0")
    project.run("upgrade", "--all", "--edit-constraints", "-r")
    assert project.read_lock("app") == project.render("newest")
    assert ((project.directory / COMPONENT).read_text() != require_widget("~> 1.0.0")) is is_edited


def write_plain_root(project: Project, component: str) -> None:
    call = 'module "m" {\n  source = "../network"\n}\n'
    project.write({"plain/main.tf": call, f"plain/{LOCK_FILE}": project.render("old", constraints=component)})
    project.commit()


@pytest.mark.parametrize("selection", ["--all", "widget=2.0.0"])
def test_passed_ceiling_is_edited_for_a_root_that_shares_the_module(project: Project, selection: str) -> None:
    write_stack(project, "new", "~> 1.0.0")
    write_plain_root(project, "~> 1.0.0")
    project.run("upgrade", selection, "--edit-constraints", "-r")
    assert (project.directory / COMPONENT).read_text() == require_widget("~> 2.0.0")
    assert project.read_lock("plain") == project.render("newest", constraints="~> 2.0.0")
    assert project.read_lock("app") == project.render("newest")


def test_stack_does_not_raise_a_ceiling_that_protects_another_root(project: Project) -> None:
    write_stack(project, "new", "< 1.1.0")
    write_plain_root(project, "< 1.1.0")
    project.run("upgrade", "--all", "--level=minor", "--edit-constraints", "-r")
    assert (project.directory / COMPONENT).read_text() == require_widget("< 1.1.0")
    assert project.read_lock("plain") == project.render("old", constraints="< 1.1.0")
    assert project.read_lock("app") == project.render("new")


def test_passed_ceiling_that_cannot_be_edited_limits_no_other_edit(project: Project) -> None:
    write_stack(project, "new", "~> 1.0.0", own="~> 1.0")
    write_plain_root(project, "~> 1.0.0")
    project.run("upgrade", "--all", "--edit-constraints", "app")
    assert (project.directory / COMPONENT).read_text() == require_widget("~> 1.0.0")
    assert project.read_lock("app") == project.render("newest")


def test_stack_may_stay_past_an_edited_ceiling(project: Project) -> None:
    write_stack(project, "newest", "~> 1.0.0", recorded=">= 1.0.0")
    write_plain_root(project, "~> 1.0.0")
    project.run("upgrade", "--all", "--level=minor", "--edit-constraints", "-r")
    assert project.read_lock("plain") == project.render("new", constraints="~> 1.1.0")
    assert project.read_lock("app") == project.render("newest", constraints=">= 1.0.0, >= 1.1.0")


def test_edit_does_not_raise_the_minimum_above_a_stack(project: Project) -> None:
    write_stack(project, "new", "~> 1.0.0", own="1.1.0, != 2.0.0")
    write_plain_root(project, "~> 1.0.0")
    project.run("upgrade", "--all", "--edit-constraints", "-r")
    assert project.read_lock("plain") == project.render("new", constraints="~> 1.1.0")
    assert project.read_lock("app") == project.render("new")


@pytest.mark.parametrize("other", ["root", "network/examples/basic"])
def test_stack_is_not_downgraded_for_the_readers_that_hold_an_edit_back(project: Project, other: str) -> None:
    write_stack(project, "newest", "~> 1.0.0")
    write_plain_root(project, "~> 1.0.0")
    if other == "root":
        files = {"main.tf": require_widget("!= 2.0.0") + 'module "m" {\n  source = "../network"\n}\n'}
        files[LOCK_FILE] = project.render("old", constraints="~> 1.0.0, != 2.0.0")
    else:
        files = {"main.tf": require_widget("~> 1.0") + 'module "m" {\n  source = "../.."\n}\n'}
    project.write({f"{other}/{name}": text for name, text in files.items()})
    project.commit()
    project.run("upgrade", "--all", "--edit-constraints", "-r")
    assert project.read_lock("plain") == project.render("new", constraints="~> 1.1.0")
    assert project.read_lock("app") == project.render("newest")


@pytest.mark.parametrize("command", ["terraform init", "terraform stacks providers-lock"])
@pytest.mark.parametrize(("ceiling", "resolved"), [("~> 1.0.0", "newest"), ("~> 1.0", "new")])
def test_resolve_ignores_only_a_ceiling_that_every_side_has_passed(
    project: Project, ceiling: str, resolved: str, command: str
) -> None:
    write_stack(project, "new", ceiling)
    conflict = f"<<<<<<< ours\n{project.render('new')}=======\n{project.render('newest')}>>>>>>> theirs\n"
    project.write({f"app/{LOCK_FILE}": conflict.replace("terraform init", command)})
    project.run("resolve", "--write", "--platform=auto", "app")
    assert project.read_lock("app") == project.render(resolved).replace("terraform init", command)


@pytest.mark.parametrize(("component", "is_served"), [("~> 1.0.0", True), ("~> 2.0", False)])
def test_filled_mirror_serves_a_stack_past_a_ceiling(
    project: Project, tmp_path: Path, component: str, *, is_served: bool
) -> None:
    write_stack(project, "new", component)
    report = project.run("fill-mirror", "-o", str(tmp_path / "mirror"), "--format=json", "app").report
    assert bool(report["installable_platforms"]) is is_served


@pytest.mark.parametrize(
    ("own", "command", "expected", "locked"),
    [
        (">= 1.0", ("upgrade", "--all"), 3, "old"),
        (">= 1.1", ("upgrade", "--all"), 1, "old"),
        ("1.1.0", ("upgrade", "--all"), 0, "new"),
        (">= 1.1", ("fix",), 0, "new"),
        (">= 1.0", ("upgrade", "--all", "--no-fetch-modules"), 0, "newest"),
        (">= 1.0", ("upgrade", "acme/widget=1.1.0"), 0, "new"),
    ],
)
def test_upgrade_waits_for_an_unreachable_component(project: Project, own, command, expected, locked) -> None:
    write_stack(project, "old", "~> 1.0", own)
    stack = project.directory / "app/main.tfcomponent.hcl"
    stack.write_text(stack.read_text().replace("../network", "https://registry.terraform.io/network.zip"))
    project.commit()
    output = project.run(*command, "app", expected=expected).out
    assert ("fix-incomplete" in list_codes(output)) is (locked == "old")
    assert project.read_lock("app") == project.render(locked)
