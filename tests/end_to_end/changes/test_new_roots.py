"""A new root is protected, and left alone, whether or not it is matched with a deleted one."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import render_rule, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team, render_ban

pytestmark = pytest.mark.for_coverage


def list_alerts(team: Team, expected: int = 0) -> set[str]:
    results = team.review("--format=sarif", expected=expected).report["runs"][0]["results"]
    return {result["ruleId"] for result in results if result["level"] != "note"}


def render_resources(name: str) -> str:
    return "".join(f'output "{name}_{number}" {{\n  value = "{name} {number}"\n}}\n' for number in range(10))


@pytest.fixture
def with_experiment(two_roots: Team) -> Team:
    two_roots.lock("experiment", "new")
    two_roots.merge({"experiment/more.tf": render_resources("experiment"), "experiment/outputs.tf": ""})
    return two_roots


def test_copy_is_not_the_successor_of_a_deleted_root(with_experiment: Team) -> None:
    with_experiment.git("rm", "-r", "experiment")
    shutil.copytree(with_experiment.project.directory / "dev", with_experiment.project.directory / "stage")
    assert not list_alerts(with_experiment)


def test_unrelated_root_without_a_lock_file_has_lost_none(with_experiment: Team) -> None:
    with_experiment.git("rm", "-r", "experiment")
    files = {"main.tf": require_widget() + BACKEND, "more.tf": render_resources("billing"), "outputs.tf": ""}
    with_experiment.project.write({f"billing/{name}": text for name, text in files.items()})
    assert list_alerts(with_experiment) == {"lock-file-missing"}


def test_moved_and_edited_root_is_compared_with_its_old_lock_file(with_experiment: Team) -> None:
    with_experiment.git("mv", "experiment", "lab")
    with_experiment.lock("lab", "old")
    with_experiment.project.write({"lab/outputs.tf": 'output "added" {\n  value = 1\n}\n'})
    assert list_alerts(with_experiment) == {"change-version-down"}


def test_root_of_symlinks_is_followed_through_a_move(two_roots: Team) -> None:
    two_roots.lock("experiment", "new")
    main = two_roots.project.directory / "experiment/main.tf"
    two_roots.project.write({"shared.txt": main.read_text() + render_resources("shared")})
    main.unlink()
    main.symlink_to("../shared.txt")
    two_roots.merge()
    two_roots.git("mv", "experiment", "lab")
    two_roots.project.write({f"lab/{LOCK_FILE}": two_roots.project.render("old")})
    assert list_alerts(two_roots) == {"change-version-down"}


@pytest.mark.parametrize(("release", "alerts"), [("new", set()), ("new, other key", {"change-new-signer"})])
def test_new_root_is_compared_with_the_other_roots(two_roots: Team, release: str, alerts: set[str]) -> None:
    two_roots.project.publish("old", release)
    two_roots.lock("stage", release)
    assert list_alerts(two_roots, expected=len(alerts)) == alerts

    (two_roots.project.directory / "stage" / LOCK_FILE).unlink()
    assert (two_roots.fingerprint("old") in two_roots.run("fix", "stage", expected=len(alerts)).out) is bool(alerts)


def test_one_root_with_the_signer_or_a_pin_is_enough(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.lock("dev", "new, other key")
    two_roots.merge()
    two_roots.lock("stage", "new, other key")
    assert not list_alerts(two_roots)

    two_roots.git("clean", "--force", "-d")
    two_roots.lock("dev", "old")
    two_roots.merge({POLICY: two_roots.render_pins("old", "new, other key")})
    two_roots.lock("stage", "new, other key")
    assert not list_alerts(two_roots)


@pytest.mark.parametrize("has_own_policy", [False, True])
def test_release_refused_for_its_signer_is_locked_under_other_rules_only(two_roots: Team, has_own_policy: bool) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.project.write({"stage/main.tf": require_widget() + BACKEND})
    if has_own_policy:
        two_roots.project.write({f"stage/{POLICY}": two_roots.render_pins("new, other key")})
    two_roots.run("fix", "--upgrade", "widget", expected=1)
    assert (two_roots.project.directory / "stage" / LOCK_FILE).exists() is has_own_policy


@pytest.mark.parametrize("directory", ["envs/test", "sandbox"])
@pytest.mark.parametrize(
    ("constraint", "denied", "warns"), [("1.0.0", "1.0.0", True), ("", "1.1.0", True), ("", "1.0.0", False)]
)
def test_ban_reaches_a_directory_that_nothing_calls(
    two_roots: Team, directory: str, constraint: str, denied: str, warns: bool
) -> None:
    two_roots.merge({POLICY: render_ban(denied)})
    two_roots.project.write({f"{directory}/main.tf": require_widget(constraint)})
    assert list_alerts(two_roots) == ({"denial-unchecked"} if warns else set())
    two_roots.merge()
    assert not list_alerts(two_roots)


@pytest.mark.parametrize(("signer", "warns"), [("new, other key", True), ("old", False)])
def test_ban_on_a_key_reaches_a_directory_that_nothing_calls(two_roots: Team, signer: str, warns: bool) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge(
        {POLICY: render_rule("deny", f'signing_key = "{two_roots.fingerprint(signer)}"', 'reason = "leak"')}
    )
    two_roots.project.write({"envs/test/main.tf": require_widget()})
    assert bool(list_alerts(two_roots)) is warns


def test_ban_does_not_reach_a_module_that_is_called(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("1.1.0")})
    call = 'module "network" {\n  source = "../modules/network"\n}\n'
    two_roots.project.write({"modules/network/main.tf": require_widget(), "dev/network.tf": call})
    assert not list_alerts(two_roots)


def test_refusal_of_one_release_leaves_another_release_alone(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.project.write({"stage/main.tf": require_widget("1.0.0") + BACKEND})
    two_roots.run("fix", "--upgrade", "widget", expected=1)
    assert (two_roots.project.directory / "stage" / LOCK_FILE).exists()
