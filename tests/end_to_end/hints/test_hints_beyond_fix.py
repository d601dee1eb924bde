"""The hints for problems that plain `fix` cannot solve. `test_client_init_errors.py` follows them with a client."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_configuration, render_header
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.registries.incidents import run_after_pin
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    REMOTE_MODULE,
    UPGRADE,
    Project,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from servers.https import make_world_handler

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

RESOURCE = 'resource "widget_thing" "one" {}\n'
BACKEND = 'terraform {\n  backend "local" {}\n}\n'


def call(name: str) -> str:
    return f'module "{name}" {{\n  source = "./{name}"\n}}\n'


def find_versions(output: str) -> set[str]:
    """Return the arguments of the suggested `upgrade` commands."""
    return {command[1] for command in list_commands(output, "upgrade")}


@pytest.fixture
def plugins(home: Path) -> Path:
    return home / ".terraform.d/plugins"


# Conflicting constraints


@pytest.mark.parametrize("command", ["check", "fix"])
def test_conflict_names_both_sides(project: Project, command: str) -> None:
    project.publish("old", "new", "newest")
    project.require(">= 0.1", call("network") + call("app"))
    inner = require_widget("~> 1.0").replace(", version", "\n version")
    project.write({"network/v.tf": require_widget(">= 2.0"), "app/main.tf": call("db"), "app/db/v.tf": inner})
    (hint,) = list_hints(project.run(command, "--platform=auto", expected=1).out)
    assert "network/v.tf:3 (module.network) allows up to 2.0.0" in hint
    assert "app/db/v.tf:4 (module.app.module.db) allows up to 1.1.0" in hint
    assert "main.tf" not in hint


@pytest.mark.parametrize("lock_file", ["empty", "missing", "offline"])
def test_contradiction_is_found_without_a_registry(project: Project, lock_file: str) -> None:
    project.require("1.1.0", BACKEND + call("app"))
    project.write({"app/main.tf": require_widget("1.0.0")})
    if lock_file == "empty":
        project.lock_file.write_text("")
    elif lock_file == "missing":
        project.lock_file.unlink()
    result = project.lockwarden.run("check", "--offline", folder=project.directory)
    assert "app/main.tf:3 (module.app)" in result.out + result.err
    assert list_commands(result.out + result.err) == []


def test_each_root_gets_its_own_advice(project: Project) -> None:
    project.require(">= 1.1")
    for root in ("a", "b"):
        project.write({f"{root}/main.tf": require_widget(">= 9.0"), f"{root}/{LOCK_FILE}": project.render("old")})
    output = project.check("-r", expected=1).out
    assert len(list_commands(output)) == 1
    assert all(any(f"{root}/main.tf:3" in hint for hint in list_hints(output)) for root in "ab")


def test_constraint_of_a_downloaded_module_is_located_at_its_call(project: Project, tmp_path: Path) -> None:
    files = {"main.tf": "\n\n" + require_widget("1.0.0").replace(", version", "\n version")}
    project.publish("old", "new", sites=[build_module_site({"1.0.0": files}, tmp_path / "module")])
    project.require("1.1.0", render_call(REGISTRY_MODULE, "1.0.0", "vpc"))
    assert f"main.tf:6 (module.vpc, {REGISTRY_MODULE} 1.0.0)" in project.assert_unchanged()


def test_forbidden_upgrade_names_the_constraint(project: Project) -> None:
    project.publish("old", "new", "newest")
    project.require("~> 1.0")
    (hint,) = list_hints(project.assert_unchanged("--upgrade=widget=2.0.0"))
    assert ("main.tf:3" in hint, hint.endswith("1.1.0")) == (True, True)


def test_forbidden_upgrade_without_any_allowed_version(project: Project) -> None:
    project.require(">= 9.0")
    (hint,) = list_hints(project.assert_unchanged("--upgrade=widget=1.1.0", "--platform=auto"))
    assert hint.endswith("main.tf:3")


def test_constraint_is_not_blamed_for_a_lagging_mirror(project: Project, tmp_path: Path) -> None:
    project.copy_package("old", tmp_path / "mirror")
    project.require(">= 1.1")
    output = project.check("--source", str(tmp_path / "mirror"), expected=1).out
    assert [command[0] for command in list_commands(output)] == ["fix"]


def test_mirror_is_not_blamed_for_a_contradiction(project: Project) -> None:
    project.publish("old", "new", mirrored=["old"])
    project.require("1.1.0", call("app"))
    project.write({"app/main.tf": require_widget("1.0.0")})
    output = project.assert_unchanged("--source", MIRROR_URL)
    assert ("app/main.tf:3 (module.app)" in output, list_commands(output)) == (True, [])


def test_advice_uses_the_versions_of_the_right_provider(project: Project) -> None:
    project.publish("old", "new", "old gadget")
    project.write({"main.tf": render_configuration({"acme/gadget": "", "acme/widget": ">= 1.1"})})
    project.lock_file.write_text(project.render("old gadget") + project.render("old").removeprefix(render_header()))
    assert [command[0] for command in list_commands(project.check(expected=1).out)] == ["fix"]


def test_explain_includes_the_configuration(project: Project) -> None:
    project.require(">= 1.1")
    output = project.check("--explain", ADDRESS, expected=1).out
    assert "1 for this provider" in output
    assert "at main.tf:3" in output


# Undeclared and invalid requirements


@pytest.mark.parametrize("has_lock_file", [True, False])
@pytest.mark.parametrize("arguments", [("check",), ("check", "-r"), ("fix",)])
def test_module_without_a_declaration_is_named(project: Project, arguments, has_lock_file: bool) -> None:
    project.require("", BACKEND + call("app"))
    project.write({"app/things.tf": RESOURCE, f"other/{LOCK_FILE}": ""})
    if not has_lock_file:
        project.lock_file.unlink()
    if "-r" not in arguments:
        (project.directory / "other" / LOCK_FILE).unlink()
    result = project.lockwarden.run(*arguments, "--client=terraform", folder=project.directory)
    (hint,) = list_hints(result.out + result.err)
    assert "app/things.tf:1 (module.app)" in hint
    assert 'widget = { source = "acme/widget" }' in hint


@pytest.mark.parametrize(
    ("root", "child", "expected"),
    [
        (require_widget().replace("widget =", "w ="), 'provider "w" {}\n', 'w = { source = "acme/widget" }'),
        (require_widget().replace("widget =", "w ="), RESOURCE, 'widget = { source = "acme/widget" }'),
        ("", RESOURCE, 'widget = { source = "NAMESPACE/widget" }'),
        ("", render_configuration({"widget": ""}), 'widget = { source = "NAMESPACE/widget" }'),
        (require_widget(), render_configuration({"hashicorp/widget": ""}), "`required_providers` at app/main.tf:3"),
    ],
)
def test_unknown_provider(project: Project, root: str, child: str, expected: str) -> None:
    project.lock_file.unlink()
    project.write({"main.tf": root + call("app"), "app/main.tf": child})
    (hint,) = list_hints(project.run("fix", "--client=terraform", expected=1).out)
    assert expected in hint
    assert "app/main.tf:" in hint


def test_check_cannot_tell_whether_hashicorp_has_the_provider(project: Project) -> None:
    project.require("", 'resource "gadget_thing" "one" {}\n')
    (hint,) = list_hints(project.check(expected=1).out)
    assert ("lockwarden fix" in hint, "`source`" in hint) == (True, True)


def test_unit_that_cannot_be_read_is_left_to_terragrunt(project: Project) -> None:
    project.lock_file.unlink()
    project.write({"terragrunt.hcl": 'terraform {\n  source = run_cmd("where")\n}\n'})
    assert "`terragrunt init`" in project.run("fix", expected=3).out


@pytest.mark.parametrize(
    ("configuration", "codes"),
    [
        (require_widget("^1.0"), []),
        (render_configuration({"acme/widget": "", "acme/terraform-provider-gadget": ""}), []),
        (require_widget() + 'provider "widget" {\n  version = "1.x"\n}\n', []),
        (require_widget("^1.0") + REMOTE_MODULE, ["requirements-incomplete"]),
        (require_widget("^1.0") + 'provider "widget" {\n  version = var.v\n}\n', ["requirements-incomplete"]),
    ],
)
def test_invalid_requirement_is_reported_once(project: Project, configuration: str, codes: list[str]) -> None:
    project.write({"main.tf": configuration})
    (file,) = project.check("--format=json", expected=1).report["lock_files"]
    assert [problem["code"] for problem in file["problems"]] == ["requirement-invalid", *codes]
    assert file["problems"][0]["severity"] == "error"


def test_invalid_requirement_is_named_without_a_lock_file(project: Project) -> None:
    project.require("^1.0")
    project.lock_file.unlink()
    for command, expected in (("check", 2), ("fix", 3)):
        result = project.run(command, expected=expected)
        assert list_hints(result.out + result.err) == ['at main.tf:3, write "~> 1.0"']


def test_invalid_requirement_of_a_downloaded_module_is_located_at_its_call(project: Project, tmp_path: Path) -> None:
    project.publish(
        "old", sites=[build_module_site({"1.0.0": {"main.tf": require_widget("^1.0")}}, tmp_path / "module")]
    )
    project.require("", render_call(REGISTRY_MODULE, "1.0.0", "vpc"))
    output = project.check("--fetch-modules", expected=1).out
    assert (list_codes(output), "main.tf:6" in output) == (["requirement-invalid"], True)


# Downgrades and local copies


@pytest.mark.parametrize("extra", ["", REMOTE_MODULE])
def test_lagging_mirror_does_not_downgrade(project: Project, extra: str) -> None:
    project.require("", extra)
    project.lock_file.write_text(project.render("new"))
    project.publish("old", "new", mirrored=["old"])
    output = project.assert_unchanged(*UPGRADE, "--source", MIRROR_URL, "--no-fetch-modules")
    assert f"the mirror {MIRROR_URL} has no" in output


def test_withdrawn_version_is_lowered_only_on_request(project: Project) -> None:
    project.lock_file.write_text(project.render("new"))
    project.publish("old")
    assert find_versions(project.check(expected=1).out) == {"acme/widget=1.0.0"}
    assert find_versions(project.assert_unchanged()) == {"acme/widget=1.0.0"}
    assert find_versions(project.assert_unchanged(*UPGRADE)) == {"acme/widget=1.0.0"}
    run_after_pin(project, "fix", "--upgrade=acme/widget=1.0.0")
    assert 'version = "1.0.0"' in project.lock_file.read_text()


@pytest.mark.parametrize("upgrade", ["widget", "widget=1.1.0"])
def test_upgrade_of_a_provider_that_no_source_or_readable_module_has(project: Project, upgrade: str) -> None:
    project.publish("old gadget")
    project.write({"main.tf": REMOTE_MODULE})
    assert "fix-refused" in list_codes(project.assert_unchanged("--upgrade", upgrade, "--no-fetch-modules"))


def test_upgrade_leaves_a_forbidden_version_despite_the_recorded_constraints(project: Project) -> None:
    project.require(">= 1.1", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    project.run("fix", *UPGRADE, "--no-fetch-modules")
    assert '"1.1.0"' in project.lock_file.read_text()


def test_constraint_may_lower_the_version(project: Project) -> None:
    project.require("< 1.1")
    project.lock_file.write_text(project.render("new"))
    project.assert_fixed(project.render("old", constraints="< 1.1.0"), *UPGRADE)


def test_refused_upgrade_does_not_suggest_itself(project: Project) -> None:
    project.publish("new")
    project.require("< 1.1")
    assert find_versions(project.assert_unchanged(*UPGRADE)) == set()


@pytest.mark.parametrize(
    ("constraint", "arguments"),
    [
        ("", ("check",)),
        ("", ("check", "--with-origin")),
        ("", ("fix", *UPGRADE)),
        (">= 2.0", ("check",)),
        (">= 2.0", ("fix",)),
        ("", ("fix", "--upgrade=widget=1.0.0", "--platform", DARWIN)),
    ],
)
def test_copy_that_hides_the_registry_is_named(project: Project, plugins: Path, constraint: str, arguments) -> None:
    project.require(constraint)
    project.lock_file.write_text(before := project.render("new"))
    project.copy_package("old", plugins)
    output = project.lockwarden.run(*arguments, "--platform", LINUX, folder=project.directory).out
    assert f"delete {plugins / ADDRESS}." in output
    assert " plugins" not in output
    assert (list_commands(output), project.lock_file.read_text()) == ([], before)


# Missing platforms


@pytest.fixture
def without_linux(project: Project) -> Project:
    project.lock_file.write_text(project.render("old, darwin only", platforms=[DARWIN]))
    return project


@pytest.mark.parametrize("command", ["check", "fix"])
@pytest.mark.parametrize(("constraint", "version"), [("", "1.1.0"), ("!= 1.1.0", "2.0.0")])
def test_allowed_version_with_the_package(without_linux: Project, command: str, constraint: str, version: str) -> None:
    without_linux.publish("old, darwin only", "new", "newest")
    without_linux.require(constraint)
    assert find_versions(without_linux.run(command, expected=1).out) == {f"acme/widget={version}"}


def test_recorded_constraints_stand_in_for_unread_modules(project: Project) -> None:
    project.publish("old, darwin only", "new", "newest")
    project.require("", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old, darwin only", platforms=[DARWIN], constraints="!= 1.1.0"))
    assert find_versions(project.check(expected=1).out) == {"acme/widget=2.0.0"}


def test_older_version_with_the_package_creates_the_lock_file(project: Project) -> None:
    project.publish("old", "new, darwin only")
    project.lock_file.unlink()
    (command,) = list_commands(project.run("fix", "--client=terraform", expected=1).out)
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert project.lock_file.read_text() == project.render("old", platforms=[LINUX])


@pytest.mark.parametrize(("published", "expected"), [(["newest"], "--edit-constraints"), ([], "lists no release")])
def test_no_allowed_version_has_the_package(without_linux: Project, published: list[str], expected: str) -> None:
    without_linux.publish("old, darwin only", "new, darwin only", *published)
    without_linux.require("~> 1.0")
    without_linux.commit()
    output = without_linux.check(expected=1).out
    assert (bool(list_commands(output)), expected in list_hints(output)[0]) == (bool(published), True)


def test_registry_that_lists_no_platforms(without_linux: Project) -> None:
    handle = make_world_handler(without_linux.publish("old, darwin only", "new"))
    versions = json.dumps({"versions": [{"version": version} for version in ("0.9.0", "1.0.0", "1.1.0")]}).encode()
    without_linux.server.serve(
        lambda host, path, headers: (
            Response(body=versions) if path.endswith("/versions") else handle(host, path, headers)
        )
    )
    assert find_versions(without_linux.check(expected=1).out) == {"acme/widget=1.1.0"}
    without_linux.require("< 1.1")
    assert find_versions(without_linux.check(expected=1).out) == set()


def test_mistyped_platform_gets_no_version(project: Project) -> None:
    output = project.check("--platform=linux_amd46", expected=1).out
    assert "did you mean linux_amd64" in output
    assert "lists no release" not in output


def test_package_that_the_registry_lost_gets_no_version(project: Project) -> None:
    project.releases["lost"] = replace(project.releases["new, darwin only"], also_announced=(LINUX,))
    project.publish("old", "lost")
    project.lock_file.unlink()
    assert find_versions(project.run("fix", "--client=terraform", expected=1).out) == set()


def test_mirror_without_the_platform_is_filled(project: Project, tmp_path: Path) -> None:
    mirror = tmp_path / "mirror"
    project.copy_package("old", mirror, DARWIN)
    (command,) = list_commands(project.run("check", "--source", str(mirror), expected=1).out)
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert "install-fails" not in list_codes(project.run("check", "--source", str(mirror), expected=3).out)


# Self-built packages


@pytest.mark.parametrize("is_unpacked", [False, True])
@pytest.mark.parametrize("setup", ["implied", "implied with origin", "named with origin", "vendored"])
def test_suggested_command_locks_a_self_built_package(
    without_linux: Project, plugins: Path, setup: str, is_unpacked: bool
) -> None:
    project = without_linux
    project.publish("old, darwin only")
    mirror = {
        "named with origin": plugins.with_name("my builds"),
        "vendored": project.directory / "terraform.d/plugins",
    }
    project.copy_package("old", mirror.get(setup, plugins), is_unpacked=is_unpacked)
    arguments = ["--with-origin"] if "origin" in setup else []
    if setup == "named with origin":
        arguments += ["--source", str(mirror[setup])]
    output = project.lockwarden.run("check", "--platform", LINUX, *arguments, folder=project.directory).out
    (command,) = {tuple(command) for command in list_commands(output)}
    result = project.lockwarden.run(*command, folder=project.directory)
    assert project.releases["old"].packages[LINUX].h1 in project.lock_file.read_text()
    assert list_commands(result.out + result.err) == []


@pytest.mark.parametrize(
    "policy", [render_rule("sources", "with_origin = true"), render_rule("require", "signed = true")]
)
def test_lock_is_not_suggested_against_the_policy(without_linux: Project, plugins: Path, policy: str) -> None:
    without_linux.publish("old, darwin only")
    without_linux.copy_package("old", plugins)
    without_linux.write({".lockwarden.hcl": policy})
    assert list_commands(without_linux.check("--with-origin", expected=1).out) == []


def test_fix_points_to_lock_for_a_self_built_package(without_linux: Project, plugins: Path) -> None:
    without_linux.publish("old, darwin only")
    without_linux.copy_package("old", plugins, is_unpacked=True)
    refusal = without_linux.assert_unchanged("--with-origin").partition("fix-refused")[2].partition("\n\n")[0]
    assert [command[0] for command in list_commands(refusal)] == ["lock"]


def test_other_build_of_a_published_platform_is_not_called_self_built(project: Project, plugins: Path) -> None:
    project.copy_package("linux replaced", plugins)
    assert "--accept-unmatched-mirror" not in project.check("--with-origin", expected=1).out


def test_unmatched_package_of_a_network_mirror_is_not_called_self_built(project: Project) -> None:
    project.publish("old", mirrored=["all replaced"])
    output = project.check("--source", MIRROR_URL, expected=1).out
    assert ("hashes-withheld" in list_codes(output), list_commands(output)) == (True, [])


def test_mirror_without_a_named_platform_is_refused(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "linux only"])
    output = project.assert_unchanged(*UPGRADE, "--source", MIRROR_URL, "--platform", DARWIN)
    assert find_versions(output) == set()


def test_pinned_key_behind_a_mirror_needs_the_origin(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "new"])
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{project.releases["new"].offered[0].fingerprint}"')})
    project.require("1.1.0")
    refusal = project.run("fix", "--source", MIRROR_URL, expected=1).out.partition("error[fix-refused]")[2]
    assert "--with-origin" in refusal.partition("\n\n")[0]
    project.run("fix", "--source", MIRROR_URL, "--with-origin")
