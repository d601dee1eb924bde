"""Which other configurations hold a shared constraint back, and which do not."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.fix_project import Project, require_widget
from end_to_end.pinned_roots import CALL, EDIT, SHARED, PinnedRoots, list_obstacles

from lockwarden.core.fix.constraint_users import Reason

UNCLOSED = "locals {\n"
INDIRECT = CALL.replace("modules/shared", "wrapper")


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    roots = PinnedRoots.publish(project)
    roots.share("dev")
    return roots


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


def test_module_lock_file_is_named_if_the_edit_makes_it_stale(roots: PinnedRoots) -> None:
    path = f"modules/shared/{LOCK_FILE}"
    roots.merge({path: roots.project.render("old")})
    (release,) = roots.upgrade("widget", EDIT, "dev", "--dry-run")["releases"]
    assert path in release["warnings"][0]
    roots.merge({SHARED: require_widget("<= 1.0.0")})
    (release,) = roots.upgrade("widget", EDIT, "dev")["releases"]
    assert not release["warnings"]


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
