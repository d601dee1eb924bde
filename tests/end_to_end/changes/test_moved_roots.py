"""A root cannot lose its lock file through the edits that an ordinary move needs."""

import pytest
from end_to_end.support.repositories.fix_project import render_rule, require_widget
from end_to_end.support.repositories.rule_changes import POLICY, Team

pytestmark = pytest.mark.for_coverage


def list_errors(team: Team) -> set[str]:
    results = team.review("--format=sarif", expected=1).report["runs"][0]["results"]
    return {result["ruleId"] for result in results if result["level"] == "error"}


def render_root(state: str) -> str:
    return require_widget() + f'terraform {{\n  backend "s3" {{\n    key = "{state}.tfstate"\n  }}\n}}\n'


def replace_dev(team: Team, *, state: str) -> None:
    team.merge({f"{name}/main.tf": render_root(name) for name in ("dev", "prod")})
    team.git("rm", "-r", "dev")
    team.project.write({"staging/main.tf": render_root(state)})


def test_unit_that_moves_deeper_needs_its_lock_file(two_roots: Team) -> None:
    two_roots.git("rm", "dev/main.tf")
    unit = 'terraform {\n  source = "../modules//app"\n}\n'
    two_roots.merge({"modules/app/main.tf": require_widget(), "dev/terragrunt.hcl": unit})
    two_roots.git("rm", "-r", "dev")
    two_roots.project.write({"eu/dev/terragrunt.hcl": unit.replace("../", "../../")})
    assert list_errors(two_roots) == {"entry-removed"}


def test_root_that_is_renamed_with_its_state_key_needs_its_lock_file(two_roots: Team) -> None:
    replace_dev(two_roots, state="staging")
    assert list_errors(two_roots) == {"entry-removed"}


def test_twin_with_another_state_has_lost_no_lock_file(two_roots: Team) -> None:
    replace_dev(two_roots, state="billing")
    two_roots.review(expected=0)


def test_required_lock_file_does_not_depend_on_the_move(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_rule("require", "lock_file = true")})
    replace_dev(two_roots, state="billing")
    assert list_errors(two_roots) == {"lock-file-missing"}
