"""No command chooses a version under a constraint that it cannot read."""

import json

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.registries.incidents import deny_versions, publish_without_files
from end_to_end.support.repositories.fix_project import (
    REMOTE_MODULE,
    Project,
    list_codes,
    list_commands,
    list_hints,
    require_widget,
)
from end_to_end.support.repositories.pinned_roots import EDIT, PinnedRoots
from end_to_end.support.repositories.rule_changes import POLICY
from end_to_end.support.repositories.unknown_constraints import COMPUTED, S3_MODULE

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


@pytest.mark.parametrize("text", [require_widget(">= 1.1 < 2.0"), require_widget("< 2.0") + "}\n"])
def test_unreadable_constraint_stops_only_its_root(roots: PinnedRoots, text: str) -> None:
    roots.add("dev", "")
    roots.add("prod", "")
    roots.merge({"dev/main.tf": text})
    for argument in ("widget=1.1.0", "widget"):
        output = roots.run("upgrade", argument, EDIT, expected=None)
        assert "fix-incomplete" in list_codes(output.out)
        assert roots.list_changed() == [f"prod/{LOCK_FILE}"]


def test_computed_constraint_needs_a_named_version(roots: PinnedRoots) -> None:
    roots.add("dev", "< 2.0.0")
    roots.merge({"dev/main.tf": COMPUTED})
    roots.run("fix")
    assert "dev/main.tf:3" in roots.run("upgrade", "widget", expected=3).out
    assert not roots.list_changed()
    (release,) = roots.upgrade("widget=1.1.0")["releases"]
    assert "dev/main.tf:3" in release["warnings"][0]
    assert roots.project.read_lock("dev") == roots.project.render("new", constraints="< 2.0.0")


def test_fix_does_not_guess_its_way_off_a_ban(roots: PinnedRoots) -> None:
    roots.add("dev", "")
    roots.merge({"dev/main.tf": COMPUTED, POLICY: deny_versions("1.0.0")})
    roots.run("fix", expected=1)
    assert not roots.list_changed()


def test_move_between_registries_needs_no_constraint(roots: PinnedRoots) -> None:
    roots.project.publish("old", "old for tofu", "new for tofu")
    roots.add("dev", "")
    roots.merge({"dev/main.tf": COMPUTED})
    report = json.loads(roots.run("fix", "--client=opentofu", "--format=json").out)
    assert [release["version"] for release in report["edits"]["releases"]] == ["1.0.0"]


@pytest.mark.parametrize("call", [REMOTE_MODULE, S3_MODULE])
def test_upgrade_obeys_the_recorded_bound_and_fix_the_readable_one(roots: PinnedRoots, call: str) -> None:
    roots.add("dev", ">= 2.0.0", call, recorded="< 2.0.0")
    roots.merge()
    (command,) = list_commands(roots.run("upgrade", "widget", expected=1).out)
    assert not roots.list_changed()
    assert roots.upgrade("widget", "--no-fetch-modules", "--dry-run")["paths"]
    roots.run(*command)
    assert roots.list_versions("dev") == ["2.0.0"]


def test_advice_names_the_constraint_that_it_could_not_check(roots: PinnedRoots) -> None:
    roots.add("dev", "")
    roots.merge({"dev/main.tf": COMPUTED})
    publish_without_files(roots.project, ["old", "new"], ["old"])
    (hint,) = (hint for hint in list_hints(roots.run("check", expected=3).out) if list_commands(hint))
    assert "dev/main.tf:3" in hint
