"""The limits of each repair rule: cases that differ from a repaired one in a single condition."""

from dataclasses import replace

import pytest
from builders.versioned_releases import (
    DARWIN,
    LINUX,
    LOCK_FILE,
    WINDOWS,
    list_hashes,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.repositories.fix_project import (
    LOCKED,
    MIRROR_URL,
    PLANTED_H1,
    PLANTED_ZH,
    REMOTE_MODULE,
    UPGRADE,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from servers.https import make_world_handler

from lockwarden.demo.releases import HashesShape
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

TOFU = "--client=opentofu"
TERRAFORM_ENTRY = 'provider "registry.terraform.io/acme/widget"'


def render_gadget(project: Project, platforms=LOCKED, constraints: str = "") -> str:
    release = project.releases["old gadget"]
    return render_entry(release, list_hashes(release, platforms), constraints)


def test_upgrade_during_a_move_to_opentofu_selects_the_newest_version(project: Project) -> None:
    project.publish("old", "old for tofu", "new for tofu")
    project.run("fix", TOFU, "--upgrade", "registry.opentofu.org/acme/widget")
    assert 'version = "1.1.0"' in project.lock_file.read_text()


def test_entry_that_is_still_required_does_not_choose_the_version_of_its_namesake(project: Project) -> None:
    project.publish("old", "old for tofu", "new for tofu")
    other = '    other = { source = "registry.opentofu.org/acme/widget" }\n  }\n}\n'
    project.write({"main.tf": require_widget().replace("  }\n}\n", other)})
    project.run("fix")
    assert project.releases["new for tofu"].packages[LINUX].h1 in project.lock_file.read_text()


@pytest.mark.parametrize("obstacle", ["planted hash", "unread module"])
def test_move_to_opentofu_keeps_an_old_entry_that_may_still_matter(project: Project, obstacle: str) -> None:
    project.publish("old", "old for tofu")
    if obstacle == "planted hash":
        project.lock_file.write_text(project.render("old", PLANTED_ZH))
    else:
        project.require("", REMOTE_MODULE)
    project.lockwarden.run("fix", TOFU, "--no-fetch-modules", folder=project.directory)
    text = project.lock_file.read_text()
    assert "registry.opentofu.org/acme/widget" in text
    assert TERRAFORM_ENTRY in text


def test_upgrade_respects_a_requirement_that_an_unread_file_may_replace(project: Project) -> None:
    project.publish("old", "new", "newest")
    project.require("< 2.0")
    project.write({"x_override.tf": "terraform {"})
    project.assert_unchanged(*UPGRADE, expected=3)
    project.write({"x_override.tf": "#" * 17_000_000})  # Valid, but too large to read.
    project.run("fix", *UPGRADE)
    assert 'version = "1.1.0"' in project.lock_file.read_text()


def test_passing_partly_read_root_keeps_its_recorded_constraints(project: Project) -> None:
    project.require(">= 0.5", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old", constraints="< 2.0.0"))
    project.assert_unchanged("--no-fetch-modules", expected=0)


def test_withdrawn_version_is_not_repaired_in_place(project: Project) -> None:
    project.publish("new")
    assert "needs a manual review" in project.assert_unchanged()


def test_h1_that_the_registry_only_reports_is_not_added(project: Project) -> None:
    release = replace(project.releases["new for tofu"], extra_hashes=HashesShape.PACKAGES)
    project.releases["reported"] = release
    world = project.publish("reported")
    missing = {release.package_path(WINDOWS): Response.from_status(404)}
    project.server.serve(make_world_handler(world.with_responses(release.host, missing)))
    project.lock_file.write_text(render_header("tofu") + render_entry(release, list_hashes(release, [])))
    project.lockwarden.run("fix", folder=project.directory)
    text = project.lock_file.read_text()
    assert release.packages[LINUX].h1 in text
    assert release.packages[WINDOWS].h1 not in text


def test_new_provider_gets_only_the_platforms_that_all_others_have(project: Project) -> None:
    third = project.releases["new for tofu"]
    project.publish("old", "old gadget", "new for tofu")
    other = f'    other = {{ source = "{third.address}" }}\n  }}\n}}\n'
    configuration = render_configuration({"acme/widget": "", "acme/gadget": ""}).replace("  }\n}\n", other)
    locked = project.render("old", platforms=[LINUX, DARWIN, WINDOWS]) + render_gadget(project)
    project.write({"main.tf": configuration, LOCK_FILE: locked})
    project.run("fix", "--platform=auto")
    text = project.lock_file.read_text()
    assert [platform for platform in (LINUX, DARWIN, WINDOWS) if third.packages[platform].h1 in text] == [LINUX, DARWIN]


def test_planted_h1_is_replaced_by_the_missing_one(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_H1, platforms=[]))
    project.assert_fixed(project.render("old", platforms=[LINUX]))


def test_edited_version_does_not_excuse_a_planted_hash(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH).replace('"1.0.0"', '"1.1.0"'))
    assert "fix-refused" in list_codes(project.assert_unchanged())


def test_upgrade_still_repairs_an_unreadable_root_that_does_not_use_the_provider(project: Project) -> None:
    project.publish("old", "new", "old gadget")
    project.write({"other/main.tf": render_configuration({"acme/gadget": ">= 1.0"})})
    project.write({f"other/{LOCK_FILE}": render_header() + render_gadget(project, [DARWIN], ">=1.0")})
    project.run("fix", ".", "other", *UPGRADE)
    assert project.read_lock("other") == render_header() + render_gadget(project, constraints=">= 1.0.0")


def test_package_that_is_not_found_does_not_justify_removing_a_hash(project: Project) -> None:
    release = project.releases["old"]
    missing = {release.package_path(DARWIN): Response.from_status(404)}
    project.server.serve(make_world_handler(project.publish("old").with_responses(release.host, missing)))
    before = project.lock_file.read_text()
    project.lockwarden.run("fix", folder=project.directory)
    assert project.lock_file.read_text() == before


def test_extra_package_on_a_mirror_does_not_block_an_upgrade(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "new"])
    project.lock_file.write_text(
        render_header() + render_entry(project.releases["old"], [project.releases["old"].packages[DARWIN].h1])
    )
    project.run("fix", "--source", MIRROR_URL, *UPGRADE)
    assert project.releases["new"].packages[DARWIN].h1 in project.lock_file.read_text()


def test_module_that_only_its_examples_call_is_a_root(project: Project) -> None:
    project.require("1.1.0")
    project.write({"examples/basic/main.tf": render_call("../..")})
    project.commit()
    assert list_codes(project.check(expected=1).out) == ["version-not-allowed"]


def test_unit_is_locked_for_opentofu_if_both_clients_are_installed(project: Project, tmp_path) -> None:
    project.publish("old", "old for tofu")
    for name in ("terraform", "tofu"):
        (tmp_path / "bin").mkdir(exist_ok=True)
        (tmp_path / "bin" / name).touch(0o755)
    project.lock_file.unlink()  # Another lock file would show which client the team runs.
    project.write({"unit/terragrunt.hcl": "", "unit/main.tf": require_widget()})
    project.commit()
    search_path = f"{tmp_path / 'bin'}:{project.lockwarden.environment['PATH']}"
    project.lockwarden.run("fix", "unit", folder=project.directory, expected=0, PATH=search_path)
    assert "registry.opentofu.org" in project.read_lock("unit")


def test_change_cannot_turn_a_root_into_a_module_to_delete_its_lock_file(project: Project) -> None:
    project.write({"child/main.tf": require_widget(), f"child/{LOCK_FILE}": project.render("old")})
    project.commit()
    project.require("", render_call("./child"))
    (project.directory / "child" / LOCK_FILE).unlink()
    project.check("-r", "--base", "HEAD", expected=1)


def test_opentofu_locks_a_provider_despite_dev_overrides(project: Project, tmp_path) -> None:
    settings = tmp_path / "rc"
    override = '    "registry.opentofu.org/acme/widget" = "/x"\n'
    settings.write_text(f"provider_installation {{\n  dev_overrides {{\n{override}  }}\n  direct {{}}\n}}\n")
    project.lock_file.write_text(render_header("tofu"))
    result = project.lockwarden.run("check", folder=project.directory, expected=1, TF_CLI_CONFIG_FILE=str(settings))
    assert list_codes(result.out) == ["provider-not-locked"]


def test_error_that_hashes_cannot_repair_blocks_the_new_version_too(project: Project) -> None:
    project.releases["old"] = replace(project.releases["old"], offered=())
    project.releases["new"] = replace(project.releases["new"], offered=())
    project.publish("old", "new")
    project.write({".lockwarden.hcl": render_rule("require", "signed = true")})
    project.assert_unchanged(*UPGRADE)
