"""`check`, `lock`, `fix` and the TUI agree on the roots, their lock files, their clients and their sources."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, render_header
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_ZH,
    UPGRADE,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from end_to_end.support.tui.tui_state import audit_in_tui_state

pytestmark = pytest.mark.for_coverage

BACKEND = 'terraform {\n  backend "local" {}\n}\n'
UNIT = 'terraform {\n  source = "../modules//app"\n}\n'


def render_for_tofu(project: Project, name: str, **options) -> str:
    return project.render(name, **options).replace("terraform init", "tofu init")


def test_shared_lock_file_satisfies_every_root(project: Project) -> None:
    project.publish("old", "new", "newest")
    project.write({"prod/main.tf": require_widget("< 2.0")})
    (project.directory / "prod" / LOCK_FILE).symlink_to(f"../{LOCK_FILE}")
    project.commit()
    project.assert_fixed(project.render("new", constraints="< 2.0.0"), *UPGRADE)
    project.write({"prod/main.tf": require_widget("2.0.0")})
    assert list_codes(project.check(expected=1).out) == ["version-not-allowed"]


@pytest.mark.parametrize(
    "files",
    [
        {"app/main.tf": BACKEND + render_call("../left"), "left/main.tf": require_widget("1.1.0")},
        {
            "left/terragrunt.hcl": "",
            "left/app/terragrunt.hcl": "include {\n  path = find_in_parent_folders()\n}\n",
            "left/app/main.tf": "",
        },
        {
            "app/terragrunt.hcl": 'terraform {\n  source = get_env("A") == "a" ? "git::x" : "../left"\n}\n',
            f"app/{LOCK_FILE}": render_header(),
            "left/main.tf": BACKEND + require_widget("1.1.0"),
        },
    ],
    ids=["module", "parent", "conditional source"],
)
def test_leftover_lock_file_is_audited_but_not_filled(project: Project, files: dict[str, str]) -> None:
    project.write({**files, f"left/{LOCK_FILE}": project.render("old", PLANTED_ZH)})
    project.commit()
    assert list_codes(project.check("left", expected=1).out) == ["disowned", "lock-file-unused"]
    project.run("fix", "-r", *UPGRADE)
    assert project.read_lock("left") == project.render("old")


def test_called_directory_with_a_backend_is_a_root(project: Project) -> None:
    project.require("", render_call("./child"))
    project.write({"child/main.tf": BACKEND + require_widget(), f"child/{LOCK_FILE}": render_header()})
    project.commit()
    assert list_codes(project.check("-r", expected=1).out) == ["provider-not-locked"]


def test_unit_inherits_the_lock_file_of_its_source(project: Project) -> None:
    project.write({"unit/terragrunt.hcl": UNIT, "modules/app/main.tf": require_widget()})
    project.write({f"modules/app/{LOCK_FILE}": project.render("old")})
    project.commit()
    assert list_codes(project.run("fix", "-r").out) == []
    assert not (project.directory / "unit" / LOCK_FILE).exists()
    project.write({"unit/versions.tf": require_widget("1.1.0")})
    assert list_codes(project.check("unit", expected=1).out) == ["version-not-allowed"]
    project.run("fix", "unit")
    assert project.read_lock("modules/app") == project.render("new", constraints="1.1.0")


@pytest.mark.parametrize(
    ("setting", "environment"), [('terraform_binary = "tofu"\n', {}), ("", {"TG_TF_PATH": "/bin/tofu"})]
)
def test_unit_is_locked_for_its_client(project: Project, setting: str, environment: dict[str, str]) -> None:
    project.publish("old", "old for tofu")
    project.write({"unit/terragrunt.hcl": setting + UNIT, "modules/app/main.tf": require_widget()})
    project.commit()
    project.lockwarden.run("fix", "-r", f"--platform={LINUX}", folder=project.directory, expected=0, **environment)
    assert project.read_lock("unit") == render_for_tofu(project, "old for tofu", platforms=[LINUX])


def test_stacks_are_roots(project: Project) -> None:
    component = 'required_providers {\n  widget = { source = "acme/widget", version = "1.1.0" }\n}\n'
    project.write({"a/main.tfcomponent.hcl": component, "b/terragrunt.stack.hcl": 'unit "a" {\n  source = "git::x"\n}'})
    report = project.check("-r", "--format=json").report
    assert [root["path"] for root in report["unlocked_roots"]] == ["a/main.tfcomponent.hcl", "b/terragrunt.stack.hcl"]
    project.run("fix", "a")
    assert project.read_lock("a") == project.render("new", constraints="1.1.0", platforms=[LINUX])


def test_provider_under_dev_overrides_is_not_locked(project: Project, tmp_path) -> None:
    settings = tmp_path / "terraformrc"
    settings.write_text('provider_installation {\n  dev_overrides {\n    "acme/widget" = "/x"\n  }\n  direct {}\n}\n')
    project.lock_file.write_text(render_header())
    project.lockwarden.run("fix", folder=project.directory, expected=0, TF_CLI_CONFIG_FILE=str(settings))
    assert project.lock_file.read_text() == render_header()


@pytest.mark.parametrize("other", ["a", "z"])
def test_republished_release_is_refused_across_source_groups(project: Project, other: str) -> None:
    project.publish("all replaced")
    project.write({f"m/{LOCK_FILE}": project.render("old")})
    project.write({f"{other}/{LOCK_FILE}": render_header(), f"{other}/main.tf": require_widget()})
    project.write({f"{other}/.lockwarden.hcl": render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    project.run("fix", *sorted(("m", other)), expected=1)
    assert project.read_lock(other) == render_header()


def test_every_command_uses_the_same_plan(project: Project) -> None:
    world = project.publish("old", "old for tofu", mirrored=["darwin replaced"])
    project.write({f"tofu/{LOCK_FILE}": render_for_tofu(project, "old for tofu")})
    project.write({f"mirrored/{LOCK_FILE}": project.render("old")})
    project.write({"mirrored/.lockwarden.hcl": render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    for command in ("check", "lock", "fix"):
        for root, code in {".": 0, "tofu": 0, "mirrored": 1}.items():
            project.lockwarden.run(command, root, "--platform=all", folder=project.directory, expected=code)

    files = audit_in_tui_state(project.build_setup(world, ".", "tofu", "mirrored", platform=("all",)))
    codes = {path.parent.name: session.get_exit_code(path) for path, session in files.sessions.items()}
    assert codes == {"project": 0, "tofu": 0, "mirrored": 1}
