"""Units of a Terragrunt stack that have `enabled` or `expansion`."""

import json
import shutil
import subprocess

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage

CHANGE = ("-r", "--affected-only", "--base", "HEAD")
STACK = "live/terragrunt.stack.hcl"
GENERATED = "live/.terragrunt-stack"
KNOWN, COMPUTED = '["api"]', 'split(",", "api")'
FROM_ENVIRONMENT = 'get_env("LEGACY", "no") == "yes"'
CATALOG = {
    "units/app/terragrunt.hcl": 'terraform {\n  source = "${get_repo_root()}/modules/${values.module}"\n}\n',
    "modules/new/main.tf": require_widget(">= 1.0"),
    "modules/old/main.tf": require_widget("~> 1.0"),
}


def render_unit(name: str, module: str, setting: str = "", path: str = "", source: str = "../units/app") -> str:
    arguments = f'source = "{source}"\npath = "{path or name}"\nvalues = {{ module = "{module}" }}\n'
    return f'unit "{name}" {{\n{arguments}{setting}\n}}\n'


def render_old_copy(enabled: str) -> str:
    return render_unit("app", "new") + render_unit("legacy", "old", f"enabled = {enabled}")


def render_expansion(path: str, elements: str = COMPUTED) -> str:
    return render_unit("app", "new", f"expansion {{\nfor_each = toset({elements})\n}}", path)


def test_computed_enabled_does_not_excuse_a_stale_lock_file(project: Project) -> None:
    project.publish("old", "newest")
    stack = render_unit("app", "old", 'enabled = contains(["prod"], "prod")')
    project.write(CATALOG | {STACK: stack, f"units/app/{LOCK_FILE}": project.render("old")})
    project.commit()
    project.write({"modules/old/main.tf": require_widget("~> 2.0")})
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["version-not-allowed"]
    project.run("fix", "-r")
    assert project.read_lock("units/app") == project.render("newest", constraints="~> 2.0")


@pytest.mark.parametrize("enabled", ["true", 'get_env("LEGACY") == "yes"'])
def test_disabled_copy_applies_only_once_a_commit_enables_it(project: Project, enabled: str) -> None:
    project.publish("old", "newest")
    locked = project.render("newest", constraints=">= 1.0.0")
    project.write(CATALOG | {STACK: render_old_copy("false"), f"units/app/{LOCK_FILE}": locked})
    project.commit()
    project.check("-r")
    project.run("fix", "-r")
    assert project.read_lock("units/app") == locked

    project.write({STACK: render_old_copy(enabled)})
    git(project.directory, "add", STACK)
    hook = project.check("--names-follow", "--base=HEAD", "--", STACK, expected=1)
    assert list_codes(hook.out) == ["version-not-allowed"]


@pytest.mark.parametrize("command", [("fix",), ("upgrade", "--all")])
def test_copy_that_may_not_run_downgrades_only_by_name(project: Project, command: tuple[str, ...]) -> None:
    project.publish("old", "newest")
    locked = project.render("newest", constraints=">= 1.0.0")
    project.write(CATALOG | {STACK: render_old_copy(FROM_ENVIRONMENT), f"units/app/{LOCK_FILE}": locked})
    project.commit()
    assert "fix-refused" in list_codes(project.run(*command, "-r", expected=1).out)
    assert project.read_lock("units/app") == locked
    project.run("upgrade", "acme/widget=1.0.0", "-r")
    assert '"1.0.0"' in project.read_lock("units/app")


@pytest.mark.parametrize("other", ["new", "old"])
def test_copy_that_runs_downgrades_beside_one_that_may_not(project: Project, other: str) -> None:
    project.publish("old", "newest")
    stack = render_unit("app", "old", "enabled = true") + render_unit("other", other, f"enabled = {FROM_ENVIRONMENT}")
    project.write(CATALOG | {STACK: stack, f"units/app/{LOCK_FILE}": project.render("newest")})
    project.commit()
    project.run("fix", "-r")
    assert '"1.0.0"' in project.read_lock("units/app")


@pytest.mark.parametrize(("before", "after"), [(COMPUTED, '["api", "web"]'), (KNOWN, '["web"]'), (KNOWN, COMPUTED)])
def test_expanded_unit_is_locked_and_its_elements_may_change(project: Project, before: str, after: str) -> None:
    project.publish("old")
    project.write(CATALOG | {STACK: render_expansion("services/${each.key}", before)})
    project.commit()
    project.run("fix", "-r", "--client=terraform")
    assert 'version     = "1.0.0"' in project.read_lock("units/app")

    project.commit()
    project.write({STACK: render_expansion("services/${each.key}", after)})
    assert list_codes(project.check(*CHANGE, "--fetch-modules").out) == []
    project.run("fix", "-r")


@pytest.mark.parametrize(
    ("path", "locked", "is_copy"),
    [
        ("app/${each.key}", "app/api", True),
        ("app/${each.key}", "app/eu/api", True),
        ("${each.key}/app-${each.value}", "eu/app-1", True),
        ("${each.key}/app", "local/app", True),
        ("${each.key}/app", "remote/app", True),
        ("app[1]/${each.key}", "app[1]/api", True),
        ("app-${each.key}", "db", False),
        ("../../${each.key}", "../../elsewhere", False),
        ("${each.key}", "local", False),
        ("${each.key}", "remote", False),
        ("${each.key}", "api/.terragrunt-cache/a", False),
    ],
)
def test_expanded_unit_gets_no_lock_file_if_a_copy_has_one(
    project: Project, path: str, locked: str, *, is_copy: bool
) -> None:
    project.publish("old")
    local = render_unit("local", "new", source="../units/other")
    remote = render_unit("remote", "new", source="git::https://git.example.test/catalog.git//app")
    project.write(CATALOG | {STACK: render_expansion(path) + local + remote, "units/other/terragrunt.hcl": ""})
    project.commit()
    project.write({f"{GENERATED}/{locked}/{LOCK_FILE}": project.render("old")})
    project.run("fix", "-r", "--client=terraform")
    assert (project.directory / "units/app" / LOCK_FILE).exists() is not is_copy


@pytest.mark.parametrize("elements", [KNOWN, COMPUTED])
def test_named_unit_gets_no_lock_file_that_would_replace_those_of_its_expansion(project: Project, elements) -> None:
    project.publish("old", "newest")
    locked = project.render("old", constraints=">= 1.0.0")
    project.write(CATALOG | {STACK: render_expansion("${each.key}", elements), f"{GENERATED}/api/{LOCK_FILE}": locked})
    project.commit()
    output = project.run("fix", "units/app", expected=1).out
    assert list_codes(output) == ["fix-refused"]
    assert f"{GENERATED}/api/{LOCK_FILE}" in output
    project.run("upgrade", "--all", "units/app", f"{GENERATED}/api", "--dry-run")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()

    project.run("fix", "-r", "live")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()
    project.write({f"units/app/{LOCK_FILE}": locked})
    project.run("fix", "units/app")
    assert project.read_lock("units/app") == locked


def test_named_unit_of_an_expanded_stack_gets_no_lock_file(project: Project) -> None:
    project.publish("old")
    outer = 'stack "s" {\nsource = "../inner"\npath = each.key\nexpansion {\nfor_each = toset(["eu"])\n}\n}\n'
    inner = render_unit("app", "new", source="${get_repo_root()}/units/app")
    copy = f"{GENERATED}/eu/.terragrunt-stack/app/{LOCK_FILE}"
    project.write(CATALOG | {STACK: outer, "inner/terragrunt.stack.hcl": inner, copy: project.render("old")})
    project.commit()
    assert list_codes(project.run("fix", "units/app", expected=1).out) == ["fix-refused"]


@pytest.mark.parametrize("reason", ["ignored copy", "deleted lock file", "no expansion"])
def test_named_unit_gets_a_lock_file_beside_another_one(project: Project, reason: str) -> None:
    project.publish("old")
    project.write(CATALOG | {STACK: render_expansion("${each.key}")})
    if reason == "ignored copy":
        project.write({".gitignore": ".terragrunt-stack/\n"})
    elif reason == "deleted lock file":
        project.write({f"units/app/{LOCK_FILE}": project.render("old")})
    else:
        project.write({STACK: render_unit("app", "new", path='${get_env("NAME")}')})
    project.commit()
    (project.directory / "units/app" / LOCK_FILE).unlink(missing_ok=True)
    project.write({f"{GENERATED}/api/{LOCK_FILE}": project.render("old")})
    project.run("fix", "units/app", "--client=terraform")
    assert 'version     = "1.0.0"' in project.read_lock("units/app")


def test_locked_copy_does_not_show_that_every_element_is_locked(project: Project) -> None:
    project.publish("old")
    stack = render_expansion("${each.key}", '["api", "web"]')
    project.write(CATALOG | {STACK: stack, f"{GENERATED}/api/{LOCK_FILE}": project.render("old")})
    project.commit()
    assert list_codes(project.check("-r").out) == ["lock-file-missing"]


@pytest.mark.parametrize("stack", [render_expansion("${each.key}"), render_unit("api", "new")])
def test_search_of_the_catalog_advises_no_lock_file_for_a_unit_with_locked_copies(project: Project, stack: str) -> None:
    project.publish("old")
    project.write(CATALOG | {STACK: stack, f"{GENERATED}/api/{LOCK_FILE}": project.render("old")})
    project.commit()
    output = project.run("fix", "-r", "units", expected=2).out
    assert "such as units/app" not in output
    assert "`terraform init`" not in output

    project.write({"units/other/main.tf": require_widget("~> 1.0")})
    assert "such as units/other" in project.run("fix", "-r", "units", expected=2).out


@pytest.mark.parametrize("remedy", ["ignore", "move"])
def test_hint_ends_the_warning_for_an_expanded_unit_with_locked_copies(project: Project, remedy: str) -> None:
    project.publish("old")
    copy = f"{GENERATED}/api/{LOCK_FILE}"
    locked = project.render("old", constraints=">= 1.0.0")
    project.write(CATALOG | {STACK: render_expansion("${each.key}"), copy: locked})
    project.commit()
    assert "`ignore`" in project.check("-r").out

    if remedy == "ignore":
        block = 'ignore {\ncodes = ["lock-file-missing"]\npaths = ["units/app/**"]\nreason = "Locked copies"\n}\n'
        project.write({".lockwarden.hcl": block})
    else:
        git(project.directory, "mv", copy, "units/app")
    project.commit()
    assert list_codes(project.check("-r").out) == []


def test_disabled_copy_does_not_block_fix_or_hold_an_upgrade_back(project: Project) -> None:
    project.publish("old")
    project.write(CATALOG | {STACK: render_old_copy("false")})
    project.commit()
    project.run("fix", "-r", "--client=terraform")
    assert 'version     = "1.0.0"' in project.read_lock("units/app")

    project.commit()
    project.publish("old", "newest")
    project.run("upgrade", "--all", "-r")
    assert 'version     = "2.0.0"' in project.read_lock("units/app")


def test_commit_that_disables_a_copy_reports_the_provider_that_only_it_needed(project: Project) -> None:
    project.publish("old", "old gadget")
    gadget = require_widget().replace("widget", "gadget")
    other_stack = "dev/terragrunt.stack.hcl"
    project.write(CATALOG | {STACK: render_unit("app", "new"), "modules/old/main.tf": gadget})
    project.write({other_stack: render_unit("app", "old")})
    project.commit()
    project.run("fix", "-r", "--client=terraform")
    project.commit()

    project.write({other_stack: render_unit("app", "old", "enabled = false")})
    assert list_codes(project.check(*CHANGE).out) == ["provider-not-required"]
    project.run("fix", "-r")
    assert "acme/gadget" in project.read_lock("units/app")


VISIBLE = "no_dot_terragrunt_stack = true\n"
BY_ENVIRONMENT = CATALOG | {
    STACK: render_unit("app", "", VISIBLE + 'expansion {\nfor_each = toset(split(",", "dev"))\n}', "${each.key}/app"),
    "units/app/terragrunt.hcl": (
        'locals {\nenv = read_terragrunt_config(find_in_parent_folders("env.hcl")).locals\n}\n'
        'generate "versions" {\npath = "versions.tf"\nif_exists = "overwrite"\n'
        f"contents = <<EOF\n{require_widget('${local.env.constraint}')}EOF\n}}\n"
    ),
    "units/app/main.tf": "",
    "live/env.hcl": 'locals {\nconstraint = ">= 1.0"\n}\n',
}
CEILING = 'locals {\nconstraint = "~> 1.0"\n}\n'


def test_upgrade_does_not_pass_the_ceiling_of_an_expanded_units_environment(project: Project) -> None:
    project.publish("old", "newest")
    locked = project.render("old", constraints=">= 1.0.0")
    project.write(BY_ENVIRONMENT | {f"units/app/{LOCK_FILE}": locked})
    project.commit()
    project.write({"live/dev/env.hcl": CEILING})
    assert list_codes(project.check(*CHANGE).out) == ["module-change-unchecked"]

    project.commit()
    assert list_codes(project.run("upgrade", "--all", "-r", expected=3).out) == ["fix-incomplete"]
    assert project.read_lock("units/app") == locked


@pytest.mark.needs("terragrunt")
@pytest.mark.parametrize(
    ("setting", "path", "directory"),
    [
        (VISIBLE, "KEY/app", "dev"),
        (VISIBLE, "KEY/eu/app", "dev/eu"),
        (VISIBLE, "KEY/eu/app", "dev/us"),
        (VISIBLE, "env-KEY/app", "dev"),
        (VISIBLE, "KEY", "dev"),
        ("", "KEY/app", "dev"),
    ],
)
def test_upgrade_stops_where_terragrunt_finds_the_environments_file(
    project: Project, setting: str, path: str, directory: str
) -> None:
    project.publish("old", "newest")
    expansion = setting + 'expansion {\nfor_each = toset(["dev"])\n}'
    project.write(BY_ENVIRONMENT | {STACK: render_unit("app", "", expansion, path.replace("KEY", "${each.key}"))})
    project.write({f"live/{directory}/env.hcl": CEILING, f"units/app/{LOCK_FILE}": project.render("old")})
    project.commit()

    # The pinned Terragrunt ignores `expansion`, so it gets the element as a plain block.
    copy = path.replace("KEY", "dev")
    project.write({STACK: render_unit("app", "", setting, copy)})
    terragrunt, environment = shutil.which("terragrunt"), project.lockwarden.environment
    subprocess.run([terragrunt, "stack", "generate"], cwd=project.directory / "live", env=environment, check=True)
    generated = project.directory / ("live" if setting else GENERATED) / copy
    rendered = subprocess.check_output([terragrunt, "render", "--json"], cwd=generated, env=environment)
    has_ceiling = json.loads(rendered)["locals"]["env"]["constraint"] == "~> 1.0"
    git(project.directory, "checkout", ".")
    git(project.directory, "clean", "-fd")

    project.run("upgrade", "--all", "-r")
    assert ('"2.0.0"' in project.read_lock("units/app")) is not has_ceiling
    project.write({f"units/app/{LOCK_FILE}": project.render("newest")})
    assert list_codes(project.check(*CHANGE, expected=int(has_ceiling)).out) == ["version-not-allowed"] * has_ceiling


def test_new_element_must_allow_the_locked_version(project: Project) -> None:
    project.publish("old", "newest")
    stack = BY_ENVIRONMENT[STACK].replace('split(",", "dev")', '["dev"]')
    project.write(BY_ENVIRONMENT | {STACK: stack, "live/prod/env.hcl": CEILING})
    project.write({f"units/app/{LOCK_FILE}": project.render("newest", constraints=">= 1.0.0")})
    project.commit()
    assert list_codes(project.check("-r").out) == []
    project.write({STACK: stack.replace('"dev"', '"dev", "prod"')})
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["version-not-allowed"]


def test_deleting_an_environments_directory_affects_the_expanded_unit(project: Project) -> None:
    project.publish("newest")
    project.write(BY_ENVIRONMENT | {"live/env.hcl": CEILING, "live/dev/env.hcl": CEILING.replace("1.0", "2.0")})
    project.write({f"units/app/{LOCK_FILE}": project.render("newest", constraints="~> 2.0")})
    project.commit()
    git(project.directory, "rm", "-r", "live/dev")
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["version-not-allowed"]
