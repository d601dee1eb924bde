"""Warnings and hints for the cases in which a comparison or a search has little to go on."""

from dataclasses import replace

import pytest
from builders.versioned_releases import (
    LINUX,
    LOCK_FILE,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
)
from end_to_end.support.mirrors.mirror_settings import configure
from end_to_end.support.registries.incidents import POLICY, deny_key, deny_versions
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    Project,
    list_codes,
    list_commands,
    list_hints,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import Team

from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage


def test_new_root_fails_if_the_other_roots_have_no_verified_signer(two_roots: Team) -> None:
    two_roots.project.publish("new")
    two_roots.lock("staging", "new")
    assert "change-new-signer" in list_codes(two_roots.review(expected=1).out)


def test_new_root_fails_if_only_its_release_is_unsigned(two_roots: Team) -> None:
    project = two_roots.project
    project.releases["unsigned"] = replace(project.releases["new for tofu"], offered=())
    project.publish("old for tofu", "unsigned")
    for root, name in (("dev", "old for tofu"), ("prod/app", "old for tofu"), ("staging", "unsigned")):
        if root == "staging":
            two_roots.merge()
        text = project.render(name).replace("terraform init", "tofu init")
        project.write({f"{root}/main.tf": require_widget(), f"{root}/{LOCK_FILE}": text})
    assert "error[change-new-signer]" in two_roots.review("-v", expected=1).out


def test_possible_root_is_warned_about_if_its_versions_cannot_be_listed(two_roots: Team) -> None:
    two_roots.merge({POLICY: deny_versions("1.1.0")})
    two_roots.project.server.serve(lambda *_: Response.from_status(403))
    two_roots.project.write({"envs/test/main.tf": require_widget()})
    assert list_codes(two_roots.review().out) == ["denial-unchecked"]


def test_refusal_names_an_allowed_version_that_needs_no_new_key(project: Project) -> None:
    project.publish("old", "new", "newest, other key")
    project.write({POLICY: deny_versions("1.0.0")})
    assert ["upgrade", "acme/widget=1.1.0"] in [command[:2] for command in list_commands(project.assert_unchanged())]


def test_search_says_that_it_tried_only_the_newest_excluded_versions(project: Project, key_maker) -> None:
    leaked = make_key(key_maker, "stranger")
    versions = [f"1.{minor}.0" for minor in range(5)]
    project.releases |= {name: make_release(key_maker, leaked, ADDRESS, name, platforms=[LINUX]) for name in versions}
    project.publish(*versions)
    locked = project.releases["1.0.0"]
    project.require("1.0.0")
    project.lock_file.write_text(render_entry(locked, list_hashes(locked, [LINUX]), "1.0.0"))
    project.write({POLICY: deny_key(locked)})
    assert "None of the 2 newest other versions" in list_hints(project.run("check", expected=1).out)[0]


def test_hidden_directory_is_not_named_if_the_registry_has_the_release(project: Project) -> None:
    project.copy_package("old", project.directory / "terraform.d/plugins")
    configure(project, "direct {}")
    project.lock_file.write_text(project.render("old", "zh:" + "f" * 64))
    assert "terraform.d/plugins" not in project.check(expected=1).out


def test_change_has_the_planned_hint_of_its_problem(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge({POLICY: deny_versions("1.1.0")})
    two_roots.lock("dev", "new, other key")
    (provider,) = two_roots.review("--format=json", expected=1).report["lock_files"][0]["providers"]
    (problem,) = (item for item in provider["problems"] if item["code"] == "change-new-signer")
    (change,) = (item for item in provider["changes"] if item["message"] == problem["message"])
    assert change["hint"] == problem["hint"]


def test_each_provider_gets_the_hint_for_its_own_constraint(project: Project) -> None:
    project.publish("old", "new", "old gadget")
    gadget = project.releases["old gadget"]
    project.write({"main.tf": render_configuration({"acme/widget": "1.1.0", "acme/gadget": "9.0.0"})})
    project.lock_file.write_text(project.render("old") + render_entry(gadget, list_hashes(gadget, [LINUX])))
    output = project.check(expected=1).out
    assert [command[0] for command in list_commands(output)] == ["fix"]
    assert sum("`9.0.0`" in hint for hint in list_hints(output)) == 1
