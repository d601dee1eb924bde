"""`ignore` blocks in every report format."""

import json

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY, Team

FEWER_H1 = "change-protection-removed"


def render_ignore(*codes: str, limit: str = "") -> str:
    return f'ignore {{\ncodes = {json.dumps(codes)}\nreason = "on purpose"\n{limit}\n}}\n'


def get_result_line(output: str) -> str:
    return output.splitlines()[-1]


@pytest.fixture
def team(project: Project) -> Team:
    project.publish("old", "new", mirrored=["old"])
    return Team.create(project, prod="old", sandbox="old")


def test_accepted_warning_is_counted_and_marked_but_not_shown(team: Team, tmp_path) -> None:
    team.merge({POLICY: render_ignore(FEWER_H1, limit='paths = ["sandbox/**"]')})
    team.lock("sandbox", "new", platforms=[LINUX])
    paths = {name: tmp_path / name for name in ("json", "sarif", "junit", "markdown")}
    output = team.review(
        f"--platform={LINUX}", "--platform=auto", *(f"--report={name}:{path}" for name, path in paths.items())
    ).out

    for text in (output, paths["markdown"].read_text()):
        assert "▲" not in text
        assert FEWER_H1 not in text
        assert "1 finding ignored" in get_result_line(text)
    report = json.loads(paths["json"].read_text())
    (provider,) = report["lock_files"][0]["providers"]
    (problem,) = [problem for problem in provider["problems"] if "ignored" in problem]
    assert (problem["code"], problem["severity"]) == (FEWER_H1, "warning")
    assert problem["ignored"] == {"reason": "on purpose", "rule": f"{POLICY} line 1", "until": None}
    assert report["loudest"] is None
    results = json.loads(paths["sarif"].read_text())["runs"][0]["results"]
    assert [result["ruleId"] for result in results if "suppressions" in result] == [FEWER_H1]
    assert "warning: " not in paths["junit"].read_text()

    # The same problem in another root is still reported, and only there.
    team.lock("prod", "new", platforms=[LINUX])
    output = team.review().out
    assert FEWER_H1 in list_codes(output)
    assert f"--> sandbox/{LOCK_FILE}" not in output
    verbose = team.review("-v").out
    assert f"ignored[{FEWER_H1}]" in verbose
    assert "on purpose" in verbose


def test_change_cannot_ignore_its_own_warning(team: Team) -> None:
    team.merge()
    team.lock("sandbox", "new", platforms=[LINUX])
    team.project.write({POLICY: render_ignore(FEWER_H1, "policy-weakened")})
    assert {FEWER_H1, "policy-weakened"} <= set(list_codes(team.review().out))


def test_errors_and_incomplete_checks_are_never_hidden(team: Team) -> None:
    team.lock("prod", "old", PLANTED_H1)
    for options, code in (((), 1), (("--offline", "--no-cache"), 3)):
        team.project.write({POLICY: ""})
        report = team.run("check", "-r", *options, "--format=sarif", expected=code).out
        codes = {result["ruleId"] for result in json.loads(report)["runs"][0]["results"]}
        plain = team.run("check", "-r", "-q", *options, expected=code).out
        team.project.write({POLICY: render_ignore(*sorted(codes - {"h1-missing"}))})
        assert list_codes(team.run("check", "-r", "-q", *options, expected=code).out) == list_codes(plain)


def test_result_line_keeps_its_limits(team: Team) -> None:
    team.project.write(
        {
            POLICY: render_ignore("mirror-only", "requirements-incomplete", "lock-file-missing", "h1-missing"),
            "prod/modules.tf": 'module "vpc" {\n  source = "acme/vpc/aws"\n}\n',
            "bare/main.tf": require_widget() + BACKEND,
        }
    )
    output = team.run(
        "check", "-r", "--source", MIRROR_URL, f"--platform={WINDOWS}", "--platform=all", expected=None
    ).out
    assert not {"mirror-only", "lock-file-missing", "h1-missing"} & set(list_codes(output))
    assert "requirements-incomplete" not in output
    assert "origin registry and its signatures were not checked" in get_result_line(output)
    assert "1 root was only partly read" in get_result_line(output)
