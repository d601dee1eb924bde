"""Which other configurations hold a shared constraint back, and which do not."""

import json
import os

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.registries.incidents import deny_versions
from end_to_end.support.repositories.fix_project import Project, list_commands, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots, list_obstacles
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY

from lockwarden.core.commands.repair_plans.constraints.users import Reason
from lockwarden.core.terraform.configuration.parsing.files import ConfigurationLimits
from lockwarden.core.workspace.layout.roots import RepositoryModel

pytestmark = pytest.mark.for_coverage

MODULE = "modules/shared"
EXEMPTION = 'ignore {\n  codes = ["lock-file-missing"]\n  paths = ["prod/**"]\n  reason = "A template"\n}\n'
UNCLOSED = "locals {\n"
INDIRECT = CALL.replace("modules/shared", "wrapper")


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    roots = PinnedRoots.publish(project)
    roots.share("dev")
    return roots


def lock_module(roots: PinnedRoots, release: str, constraints: str = "") -> None:
    roots.project.write({f"{MODULE}/{LOCK_FILE}": roots.project.render(release, constraints=constraints)})


def assert_held(roots: PinnedRoots, reason: Reason, *paths: str) -> None:
    (obstacle,) = list_obstacles(roots.upgrade("widget", EDIT, *paths, expected=None))
    assert f"{reason}: prod" in obstacle
    assert roots.read(SHARED) == require_widget("1.0.0")


def assert_moves(roots: PinnedRoots, *paths: str) -> None:
    roots.upgrade("widget", EDIT, *paths)
    assert roots.read(SHARED) == require_widget("2.0.0")


def test_file_with_a_syntax_error_holds_only_the_modules_that_it_names(roots: PinnedRoots) -> None:
    roots.add("prod", "", INDIRECT + UNCLOSED)
    roots.project.write({"wrapper/main.tf": CALL})
    roots.git("init")
    roots.git("add", ".")
    assert_held(roots, Reason.PARTLY_READ, "dev")
    assert_held(roots, Reason.PARTLY_READ, "dev", "prod")
    roots.merge({"wrapper/main.tf": ""})
    assert_moves(roots, "dev")


def test_conflicted_unit_holds_the_module_of_its_committed_source(roots: PinnedRoots) -> None:
    unit = 'terraform {\n  source = "${get_repo_root()}/modules//shared"\n}\n'
    roots.merge({"prod/terragrunt.hcl": unit})
    roots.project.write({"prod/terragrunt.hcl": unit + "<<<<<<< HEAD\n"})
    assert_held(roots, Reason.PARTLY_READ, "dev")


def test_sparse_checkout_hides_no_caller(roots: PinnedRoots) -> None:
    roots.add("prod", "", INDIRECT)
    roots.add("unrelated")
    roots.merge({"wrapper/main.tf": CALL})
    roots.git("sparse-checkout", "set", "dev", "modules")
    assert_held(roots, Reason.NOT_CHECKED_OUT)
    roots.git("sparse-checkout", "add", "prod")
    assert_held(roots, Reason.PARTLY_READ, "dev")
    roots.git("sparse-checkout", "add", "wrapper")
    assert_moves(roots)


def test_absent_root_without_its_objects_may_call_any_module(roots: PinnedRoots) -> None:
    roots.add("prod", "", INDIRECT)
    roots.add("alone")
    roots.merge()
    roots.git("sparse-checkout", "set", "dev", "modules", "alone")
    blob = roots.git("rev-parse", "HEAD:prod/main.tf").strip()
    (roots.project.directory / ".git/objects" / blob[:2] / blob[2:]).unlink()
    assert_held(roots, Reason.NOT_CHECKED_OUT)
    assert roots.list_versions("alone") == ["2.0.0"]


def test_root_with_a_conflicted_lock_file_is_not_called_unselected(roots: PinnedRoots) -> None:
    roots.merge({"prod/main.tf": CALL, f"prod/{LOCK_FILE}": "<<<<<<< HEAD\n"})
    assert_held(roots, Reason.INVALID_LOCK_FILE)


def test_module_lock_file_holds_the_pin_until_it_is_selected(roots: PinnedRoots) -> None:
    lock_module(roots, "old")
    roots.merge()
    (offered,) = list_commands(roots.run("upgrade", "widget", "dev").out)
    (command,) = list_commands(roots.run("upgrade", "widget", EDIT, "dev").out)
    assert command == offered
    assert not roots.list_changed()
    roots.run(*command)
    assert roots.list_versions("dev", MODULE) == ["1.1.0", "1.1.0"]
    assert_moves(roots, "-r")
    assert roots.project.read_lock(MODULE) == roots.project.render("newest", constraints="2.0.0")


@pytest.mark.parametrize(
    ("constraint", "release"),
    [("<= 1.0.0", "old"), ("1.0.0", "new"), ("1.0.0", "old gadget")],
    ids=["allowed", "stale", "no entry"],
)
def test_module_lock_file_that_the_edit_cannot_break_stays(roots: PinnedRoots, constraint: str, release: str) -> None:
    lock_module(roots, release)
    roots.merge({SHARED: require_widget(constraint)})
    roots.upgrade("widget", EDIT, "dev")
    assert roots.list_changed() == [f"dev/{LOCK_FILE}", SHARED]


def test_refused_module_lock_file_holds_its_callers(roots: PinnedRoots) -> None:
    lock_module(roots, "old")
    roots.merge({f"{MODULE}/{POLICY}": deny_versions("2.0.0")})
    roots.upgrade("widget", EDIT, "-r", expected=1)
    assert not roots.list_changed()


def test_module_lock_file_keeps_the_terms_of_a_module_that_only_its_caller_installed(roots: PinnedRoots) -> None:
    source = "git::https://example.test/net.git?ref=v1.0.0"
    record = {"Key": "shared.net", "Source": source, "Dir": ".terraform/modules/net"}
    lock_module(roots, "old", constraints=">= 0.5.0, 1.0.0")
    roots.merge(
        {
            f"{MODULE}/net.tf": f'module "net" {{\n  source = "{source}"\n}}\n',
            "dev/.terraform/modules/modules.json": json.dumps({"Modules": [record]}),
            "dev/.terraform/modules/net/main.tf": require_widget(">= 0.5.0"),
        }
    )
    assert_moves(roots, "-r")
    assert roots.project.read_lock(MODULE) == roots.project.render("newest", constraints=">= 0.5.0, 2.0.0")


def test_exempt_root_holds_only_what_its_own_constraints_may_exclude(roots: PinnedRoots) -> None:
    roots.merge({"prod/main.tf": BACKEND + CALL, f"prod/{POLICY}": UNCLOSED})
    assert_held(roots, Reason.NO_LOCK_FILE, "dev")
    roots.git("rm", f"prod/{POLICY}")
    roots.merge({POLICY: EXEMPTION, "prod/own.tf": require_widget("1.0.0")})
    assert_held(roots, Reason.NO_LOCK_FILE)
    roots.merge({"prod/own.tf": require_widget("${var.pin}")})
    assert_held(roots, Reason.PARTLY_READ)
    roots.merge({"prod/own.tf": require_widget(">= 1.0")})
    assert_moves(roots)


def test_example_that_reads_two_pins_keeps_them_equal(roots: PinnedRoots) -> None:
    other_call = CALL.replace("shared", "other")
    roots.add("stage", "!= 2.0.0", other_call, recorded="1.0.0, != 2.0.0")
    roots.merge({"modules/other/main.tf": require_widget("1.0.0"), "prod/main.tf": CALL + other_call})
    assert any(Reason.OTHER_CONSTRAINT in str(obstacle) for obstacle in list_obstacles(roots.upgrade("widget", EDIT)))
    assert not roots.list_changed()
    roots.upgrade("widget", EDIT, "--level=minor")
    assert roots.list_versions("dev", "stage") == ["1.1.0", "1.1.0"]


def test_directory_of_symlink_targets_is_a_root_only_with_a_file_of_its_own(roots: PinnedRoots) -> None:
    link = roots.project.directory / "dev/main.tf"
    link.unlink()
    link.symlink_to("../prod/main.tf")
    roots.merge({"prod/main.tf": BACKEND + CALL, "prod/own.tf": "locals {}\n"})
    assert_held(roots, Reason.NO_LOCK_FILE)
    roots.git("rm", "prod/own.tf")
    assert_moves(roots)


def test_search_for_readers_goes_beyond_its_limit(roots: PinnedRoots, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.workspace.layout.roots._MAX_OTHER_DIRECTORIES", 1)
    roots.merge()
    roots.share("prod")
    top = roots.project.directory
    assert RepositoryModel({"PATH": os.environ["PATH"]}, None).get_index(top).directories.keys() == {
        top / "dev",
        top / MODULE,
    }
    assert_held(roots, Reason.NOT_SELECTED, "dev")


def test_oversized_file_holds_only_the_modules_that_it_names(roots: PinnedRoots) -> None:
    roots.add("prod", "", INDIRECT + "#" * ConfigurationLimits().file_bytes)
    roots.merge({"wrapper/main.tf": CALL})
    assert_held(roots, Reason.PARTLY_READ, "dev")
    roots.merge({"wrapper/main.tf": "", "../outside.tf": CALL})
    (roots.project.directory / "prod/outside.tf").symlink_to("../../outside.tf")
    assert_moves(roots, "dev")


def test_call_beyond_the_module_limit_holds_the_pin(roots: PinnedRoots) -> None:
    calls = (f'module "m{n}" {{\n  source = "./m{n}"\n}}\n' for n in range(ConfigurationLimits().modules))
    roots.add("prod", "", "".join(calls) + CALL)
    roots.merge()
    assert_held(roots, Reason.PARTLY_READ, "dev")


def test_copy_of_a_stack_unit_counts_only_if_its_lock_file_is_tracked(roots: PinnedRoots) -> None:
    copy = "prod/.terragrunt-stack/app"
    unit = 'terraform {\n  source = "${get_repo_root()}/modules/shared"\n}\n'
    for path in ("unit", copy):
        roots.project.write({f"{path}/terragrunt.hcl": unit, f"{path}/{LOCK_FILE}": roots.project.read_lock("dev")})
    roots.merge({"prod/terragrunt.stack.hcl": 'unit "app" {\n  source = "../unit"\n  path = "app"\n}\n'})
    assert_held(roots, Reason.NOT_SELECTED, "dev", "unit")
    roots.git("rm", "-r", "--cached", copy)
    roots.merge({".gitignore": ".terragrunt-stack\n"})
    assert_moves(roots)


def test_example_limits_the_edit_to_the_versions_that_it_allows(roots: PinnedRoots) -> None:
    roots.merge({"example/main.tf": CALL + require_widget("~> 1.0")})
    roots.upgrade("widget=2.0.0", EDIT, expected=1)
    (obstacle,) = list_obstacles(roots.upgrade("widget", EDIT))
    assert "example" in obstacle
    assert roots.read(SHARED) == require_widget("1.1.0")
