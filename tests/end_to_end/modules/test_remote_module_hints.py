"""A hint about a remote module points at its call. An edit in `.terraform/modules` would help only this machine."""

import json
import re

import pytest
from builders.versioned_releases import LINUX, make_key, make_release, render_configuration
from end_to_end.support.modules.remote_modules import GIT_MODULE, REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_hints, require_widget

pytestmark = pytest.mark.for_coverage

UNDECLARED = 'resource "widget_item" "a" {}\n'
MODULES = {
    "1.0.0": require_widget("< 1.1"),
    "2.0.0": require_widget(">= 1.1"),
    "3.0.0": UNDECLARED,
    "4.0.0": require_widget("1.x"),
    "5.0.0": render_configuration({"acme/wigdet": ""}),
    "6.0.0": require_widget(),
}
OTHER_VERSION = r"choose (another|a) version of the module"


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    versions = {version: {"main.tf": text} for version, text in MODULES.items()}
    return build_module_site(versions, tmp_path_factory.mktemp("modules") / "net")


@pytest.fixture
def project(project: Project, module_site) -> Project:
    project.publish("old", "new", sites=[module_site])
    project.lock_file.write_text(project.render("old"))
    return project


def install(project: Project, version: str, own: str = "", *, text: str = "", inputs: str = "") -> None:
    record = {"Key": "net", "Source": REGISTRY_MODULE, "Version": version, "Dir": ".terraform/modules/net"}
    project.write(
        {
            "main.tf": own,
            "calls.tf": render_call(REGISTRY_MODULE, version).replace("\n}", f"\n{inputs}}}"),
            ".terraform/modules/modules.json": json.dumps({"Modules": [record]}),
            ".terraform/modules/net/main.tf": text or MODULES[version],
        }
    )


def read_hints(project: Project, *command: str) -> str:
    result = project.lockwarden.run(*command, folder=project.directory, expected=None)
    hints = "\n".join(list_hints(result.out))
    assert ".terraform/modules" not in hints
    return hints


@pytest.mark.parametrize(
    ("version", "own", "command"),
    [
        ("1.0.0", require_widget(">= 1.1"), "check"),
        ("1.0.0", require_widget(">= 1.1"), "fix"),
        ("1.0.0", "", "upgrade widget=1.1.0"),
        ("2.0.0", "", "check"),
        ("3.0.0", require_widget(), "check"),
        ("3.0.0", require_widget(), "fix"),
        ("5.0.0", "", "fix"),
    ],
    ids=["conflict", "conflict in fix", "named version", "not allowed", "no source", "no source in fix", "typo"],
)
def test_hint_names_the_call_of_an_installed_module(project: Project, version: str, own: str, command: str) -> None:
    install(project, version, own)
    hints = read_hints(project, *command.split())
    assert "calls.tf:1" in hints
    assert re.search(OTHER_VERSION, hints)


def test_provider_without_any_source_needs_another_module_version(project: Project) -> None:
    install(project, "3.0.0")
    project.lock_file.write_text(project.render("old gadget"))
    assert "choose a version of the module at calls.tf:1 that declares" in read_hints(project, "check")


def test_own_module_without_a_source_is_still_edited(project: Project) -> None:
    install(project, "3.0.0", require_widget() + render_call("./own", name="own"))
    project.write({"own/main.tf": UNDECLARED})
    hints = read_hints(project, "check")
    assert "to that module's `required_providers`" in hints
    assert hints.endswith("choose another version of the module at calls.tf:1")


def test_local_module_gets_no_advice_on_versions(project: Project) -> None:
    project.write({"main.tf": require_widget(">= 1.1") + render_call("./net"), "net/main.tf": MODULES["1.0.0"]})
    hints = read_hints(project, "check")
    assert "net/main.tf:" in hints
    assert not re.search(OTHER_VERSION, hints)


def test_invalid_constraint_is_reported_at_the_call(project: Project) -> None:
    install(project, "4.0.0")
    output = project.lockwarden.run("check", folder=project.directory, expected=None).out
    assert "calls.tf:1" in output
    assert "choose another version of the module" in list_hints(output)
    assert re.search(OTHER_VERSION, read_hints(project, "upgrade", "widget"))


def test_constraint_from_an_input_is_changed_in_the_call(project: Project) -> None:
    text = 'variable "limit" {}\n' + require_widget("LIMIT").replace('"LIMIT"', "var.limit")
    install(project, "1.0.0", require_widget(">= 1.1"), text=text, inputs='  limit = "< 1.1"\n')
    hints = read_hints(project, "check", "--client=opentofu")
    assert "edit the module call at calls.tf:1" in hints
    assert not re.search(OTHER_VERSION, hints)


def test_following_the_hint_locks_the_wanted_version(project: Project) -> None:
    install(project, "1.0.0")
    assert "another version of the module at calls.tf:1" in read_hints(project, "upgrade", "widget=1.1.0")

    project.write({"calls.tf": render_call(REGISTRY_MODULE, "2.0.0")})
    project.run("upgrade", "widget=1.1.0")

    assert project.releases["new"].packages[LINUX].h1 in project.read_lock(".")
    project.check("--fetch-modules")


def test_json_still_locates_the_constraint_that_holds_an_upgrade(project: Project) -> None:
    install(project, "1.0.0")
    assert '"location": ".terraform/modules/net/main.tf:' in project.run("upgrade", "widget", "--format=json").out


def test_pre_release_is_required_in_the_root_and_not_in_the_call(project: Project, key_maker, module_site) -> None:
    """A `version` in the call would be the module's."""
    project.releases["beta"] = make_release(key_maker, make_key(key_maker, "publisher"), ADDRESS, "1.0.0-beta1")
    project.publish("beta", sites=[module_site])
    project.lock_file.unlink()
    install(project, "6.0.0")
    assert read_hints(project, "fix").endswith("in the root module's `required_providers`")

    project.require("1.0.0-beta1")
    project.run("fix")


def test_mismatched_provider_of_a_remote_module_names_its_call(project: Project) -> None:
    own = render_configuration({"acme/gadget": ""})
    install(project, "6.0.0", own, inputs="  providers = { widget = gadget }\n")
    hint = "same `source` in both modules. To change what a remote module requires, choose another version"
    assert hint in read_hints(project, "check")


def test_pre_release_is_required_where_the_root_declares_the_provider(project: Project, key_maker) -> None:
    project.releases["beta"] = make_release(key_maker, make_key(key_maker, "publisher"), ADDRESS, "1.0.0-beta1")
    project.publish("beta")
    project.lock_file.unlink()
    assert re.search(r'require `version = "1.0.0-beta1"` at main.tf:\d+$', read_hints(project, "fix"))


def test_conflict_names_the_latest_provider_version_before_the_module(project: Project) -> None:
    install(project, "1.0.0", require_widget(">= 1.1"))
    assert "The latest version is 1.1.0. To change what a remote module" in read_hints(project, "fix")


@pytest.mark.parametrize("has_remote_source", [False, True], ids=["root", "Terragrunt unit"])
def test_own_invalid_constraint_is_reported_in_its_file(project: Project, has_remote_source: bool) -> None:
    project.write({"versions.tf": require_widget("1.x"), "main.tf": ""})
    if has_remote_source:
        project.write({"terragrunt.hcl": f'terraform {{\n  source = "{GIT_MODULE}?ref=v3.0.0"\n}}\n'})
    output = project.lockwarden.run("check", "--fetch-modules", folder=project.directory, expected=None).out
    assert re.search(r"\[requirement-invalid\].*\n *--> versions.tf:", output)
    assert not re.search(OTHER_VERSION, output)


def test_local_module_is_corrected_in_its_own_files(project: Project) -> None:
    own = require_widget("1.x") + 'resource "random_id" "a" {}\n'
    project.write({"main.tf": render_call("./net"), "net/main.tf": own})
    hints = read_hints(project, "check")
    assert "declare its `source` in this module's `required_providers`" in hints
    assert not re.search(OTHER_VERSION, hints)
