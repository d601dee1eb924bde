"""The review of a change to the policy or the approvals."""

import json
import xml.etree.ElementTree as ET

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    PLANTED_H1,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, MAIN, POLICY, Team, list_effects

OLD, ROTATED = "old", "new, other key"
JSON = ("--format", "json")


@pytest.fixture
def team(project: Project) -> Team:
    """The base pins only the key of `prod`, so `tools` fails there."""
    project.publish(OLD, ROTATED, mirrored=[OLD, ROTATED])
    team = Team.create(project, prod=OLD, tools=ROTATED)
    team.merge({POLICY: team.render_pins(OLD)})
    return team


def test_repair_passes_although_the_base_fails(team: Team) -> None:
    team.project.write({POLICY: team.render_pins(OLD, ROTATED)})
    report = team.review(*JSON).report
    assert list_effects(report) == {"prod": "still-passes", "tools": "will-pass"}
    (change,) = report["rules"]["changes"]
    assert (change["weaker"], change["line"]) == (False, 4)
    assert team.fingerprint(ROTATED) in change["message"]
    # Scripts find the released codes where they were.
    assert all(
        [problem["code"] for problem in file["problems"]] == ["key-pinned", "policy-proposed", "proposed-standards"]
        for file in report["lock_files"]
    )

    # An edit to a resource does not make the root's entries part of the change.
    team.project.write({"tools/outputs.tf": 'output "a" {\n  value = 1\n}\n'})
    assert "fails today will pass: tools" in team.review().out
    team.git("add", "--all")
    assert "fails today will pass: tools" in team.run_hook("--verbose").out
    assert "key-changed" in list_codes(team.run("check", "--base", MAIN, "--changed-only", expected=1).out)


def test_change_cannot_admit_its_own_key(team: Team) -> None:
    team.project.write({POLICY: team.render_pins(OLD, ROTATED)})
    team.lock("prod", ROTATED)
    output = team.review(expected=1).out
    assert "error[key-changed]" in output
    assert "passes only under the new rules: prod" in output
    assert "fails today will pass: tools" in output
    team.git("add", "--all")
    team.run_hook(expected=1)


def test_comparison_reaches_every_format(team: Team, tmp_path) -> None:
    ban = f'deny {{\nsigning_key = "{team.fingerprint(OLD)}"\nreason = "leaked"\n}}\n'
    ignore = 'ignore {\ncodes = ["policy-weakened", "roots-will-fail"]\nreason = "quiet"\n}\n'
    team.merge({POLICY: team.render_pins(OLD) + ignore})
    team.project.write({POLICY: ban + ignore})
    paths = {name: tmp_path / name for name in ("json", "sarif", "junit", "markdown", "cyclonedx")}
    output = team.review(*(f"--report={name}:{path}" for name, path in paths.items())).out

    assert list_codes(output) == ["policy-weakened", "roots-will-fail"]
    assert output.splitlines()[-1].startswith("Passed: 2 warnings.")
    assert "will pass under the new rules: 1 of 2" in output.splitlines()[-1]
    for text in (output, *(path.read_text() for path in paths.values())):
        assert "no key is pinned any more" in text
        assert "1 root will fail" in text
    report = json.loads(paths["json"].read_text())
    assert list_effects(report) == {"prod": "will-fail", "tools": "will-pass"}
    (reason,), none = (root["reasons"] for root in report["rules"]["roots"])
    assert reason.startswith("acme/widget 1.0.0: ")
    assert not none
    prod, tools = ({problem["code"] for problem in file["problems"]} for file in report["lock_files"])
    assert (prod - tools, tools - prod) == ({"roots-will-fail"}, {"proposed-standards"})
    results = json.loads(paths["sarif"].read_text())["runs"][0]["results"]
    assert {result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] for result in results} == {POLICY}
    assert not any("suppressions" in result for result in results)
    assert ET.fromstring(paths["junit"].read_text()).get("failures") == "0"


def test_root_without_a_lock_file_is_compared_too(team: Team) -> None:
    pins = team.render_pins(OLD, ROTATED)
    team.merge({POLICY: pins, "bare/main.tf": require_widget() + BACKEND})
    team.project.write({POLICY: pins + render_rule("require", "lock_file = true")})
    assert list_effects(team.review(*JSON).report)["bare"] == "will-fail"
    team.merge()
    team.project.write({POLICY: pins})
    assert list_effects(team.review(*JSON).report)["bare"] == "will-pass"


def test_ban_names_the_provider_of_a_root_without_a_lock_file(team: Team) -> None:
    pins = team.render_pins(OLD, ROTATED)
    team.merge({POLICY: pins, "bare/main.tf": require_widget() + BACKEND})
    team.project.write({POLICY: pins + render_rule("deny", 'reason = "advisory"')})
    (bare,) = (root for root in team.review(*JSON).report["rules"]["roots"] if root["path"].startswith("bare/"))
    assert [reason.partition(":")[0] for reason in bare["reasons"]] == ["acme/widget"]


def test_nested_policy_is_compared_with_the_one_that_it_replaces(team: Team) -> None:
    team.project.write({f"tools/{POLICY}": "", f"empty/{POLICY}": ""})
    report = team.review(*JSON).report
    assert list_effects(report) == {"tools": "will-pass"}
    weaker = {change["path"] for change in report["rules"]["changes"] if change["weaker"]}
    assert weaker == {f"tools/{POLICY}", f"empty/{POLICY}"}
    assert report["skipped_roots"] == 1


def test_policy_that_moves_with_its_root_is_compared_with_itself(team: Team) -> None:
    signed = render_rule("require", "signed = true")
    team.merge({f"prod/{POLICY}": signed})
    team.git("mv", "prod", "live")
    assert "policy-weakened" not in list_codes(team.review().out)
    team.project.write({f"live/{POLICY}": team.render_pins(OLD)})
    (weaker,) = [change for change in team.review(*JSON).report["rules"]["changes"] if change["weaker"]]
    assert "signed" in weaker["message"]


def test_rule_that_the_base_gained_is_not_reported_as_removed(team: Team) -> None:
    start = team.git("rev-parse", "HEAD").strip()
    team.merge({POLICY: team.render_pins(OLD) + render_rule("require", "signed = true")})
    team.git("switch", "--detach", start)
    team.project.write({POLICY: team.render_pins(OLD, ROTATED)})
    assert list_codes(team.review().out) == ["key-pinned"]


def test_comment_needs_no_network(team: Team) -> None:
    team.project.write({POLICY: "# confirmed by phone\n" + team.render_pins(OLD)})
    assert not list_codes(team.review().out)
    assert not team.project.server.journal.requests


def test_new_mirror_is_not_queried_and_leaves_the_result_unknown(team: Team) -> None:
    team.project.write({POLICY: team.render_pins(OLD) + render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    assert set(list_effects(team.review(*JSON).report).values()) == {"unknown"}
    assert not any(request.host in MIRROR_URL for request in team.project.server.journal.requests)


def test_mirror_that_the_base_already_saves_is_queried(team: Team) -> None:
    saved = render_rule("sources", f'mirrors = ["{MIRROR_URL}"]', "with_origin = true")
    team.merge({POLICY: team.render_pins(OLD) + saved})
    team.project.write({POLICY: team.render_pins(OLD, ROTATED) + saved})
    assert list_effects(team.review(*JSON).report) == {"prod": "still-passes", "tools": "will-pass"}


def test_new_origin_is_queried_only_for_roots_that_the_change_leaves_alone(team: Team) -> None:
    team.project.write({POLICY: team.render_pins(OLD, ROTATED) + render_rule("sources", "with_origin = true")})
    team.lock("added", OLD)
    effects = list_effects(team.review("--source", MIRROR_URL, *JSON, expected=3).report)
    assert effects == {"prod": "will-pass", "tools": "will-pass", "added": "unknown"}


def test_outage_is_a_warning_and_no_result(team: Team) -> None:
    team.project.write({POLICY: team.render_pins(OLD, ROTATED)})
    output = team.review("--offline").out
    assert list_codes(output) == ["key-pinned", "new-rules-unchecked"]
    assert "2 unchanged providers skipped, not verified" in output.splitlines()[-1]


@pytest.mark.parametrize(("name", "code"), [(POLICY, 3), (APPROVALS, 1)])
def test_unreadable_rules_can_be_repaired_but_not_introduced(team: Team, name: str, code: int) -> None:
    team.project.write({name: "require {\n"})
    team.review(expected=2)
    team.merge()
    team.project.write({name: ""})
    report = team.review(*JSON).report
    assert list_effects(report)["prod"] == "will-pass"
    assert "policy-weakened" in {problem["code"] for problem in report["rules"]["problems"]}
    team.lock("prod", ROTATED)
    team.review(expected=code)  # A readable policy still pins the old key.


def test_other_errors_of_the_base_do_not_fail_the_change(team: Team) -> None:
    team.lock("planted", OLD, PLANTED_H1)
    team.lock("stale", OLD)
    team.merge({"stale/main.tf": require_widget(">= 2.0") + BACKEND, f"broken/{LOCK_FILE}": "provider {"})
    team.project.write({POLICY: team.render_pins(OLD, ROTATED)})
    effects = list_effects(team.review(*JSON).report)
    assert {root for root, effect in effects.items() if effect == "still-fails"} == {"planted", "stale", "broken"}


def test_other_error_does_not_hide_a_root_that_a_new_pin_rejects(team: Team) -> None:
    def list_warned_roots() -> str:
        problems = team.review(*JSON).report["rules"]["problems"]
        return str([problem for problem in problems if problem["code"] == "roots-will-fail"])

    team.lock("stale", OLD)
    team.merge({"stale/main.tf": require_widget(">= 2.0") + BACKEND})
    team.project.write({POLICY: team.render_pins(ROTATED)})
    assert "stale" in list_warned_roots()

    # A later edit is not to blame for that pin.
    team.merge()
    team.project.write({POLICY: team.render_pins(ROTATED) + render_rule("require", "lock_file = true")})
    assert "stale" not in list_warned_roots()


def list_edited_files(team: Team) -> set[str]:
    report = team.review(*JSON, expected=None).report
    return {problem["path"] for problem in report["rules"]["problems"]}


def test_only_the_edited_file_is_reported(team: Team) -> None:
    team.project.write({APPROVALS: "document {\nserial = 1\n}\n"})
    assert list_edited_files(team) == {APPROVALS}
    team.merge()
    team.project.write({f"{APPROVALS}.sig": "not a signature"})
    assert list_edited_files(team) == {APPROVALS}


def test_file_that_the_policy_names_is_part_of_it(team: Team) -> None:
    key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"
    team.merge({POLICY: 'approvals {\nallowed_signers = "keys/signers"\n}\n', "keys/signers": "# none yet\n"})
    team.project.write({"keys/signers": f'ada@example.test namespaces="approved-hashes@lockwarden" {key}\n'})
    (change,) = team.review(*JSON).report["rules"]["changes"]
    assert change["weaker"]
    team.git("add", "--all")
    assert change["message"] in team.run_hook().out


def test_hook_says_nothing_about_rules_that_are_named_but_not_edited(team: Team) -> None:
    """`pre-commit run --all-files` names every file."""
    assert not team.run("check", "--names-follow", "--base", "HEAD", "--", POLICY).out


def test_bad_signature_of_the_changed_approvals_still_fails(team: Team) -> None:
    team.project.write({APPROVALS: "document {\nserial = 1\n}\n", f"{APPROVALS}.sig": "not a signature"})
    assert "approvals-signature-unusable" in list_codes(team.review(expected=1).out)
