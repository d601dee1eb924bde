"""`--format github` and `--format gitlab` on real changes."""

from pathlib import Path

import pytest
from builders.ci_reports import Entry, read_annotations, read_code_quality
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.mirrors.own_builds import OWN, render_approval
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_ZH, Project
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, POLICY, Team, render_ban

CHANGE = ("--affected-only", f"--base={MAIN}")
IMPOSSIBLE_BAN = 'deny {\n  providers = ["acme/terraform-provider-x"]\n  reason = "Advisory"\n}\n'


def check(team: Team, *options: str, expected: int = 0, folder: Path | None = None) -> tuple[list[Entry], list[Entry]]:
    """Return the annotations and the Code Quality entries of one run."""
    top = team.project.directory
    report = top.parent / "quality.json"
    arguments = ("check", "-r", "--format=github", f"--report=gitlab:{report}", *options, str(top))
    result = team.project.lockwarden.run(*arguments, folder=folder or top, expected=expected)
    return read_annotations(result.out), read_code_quality(report.read_text())


def locate(team: Team, *options: str, **settings) -> set[tuple[str, str]]:
    """Return the codes and their files, which both reports must agree on."""
    github, gitlab = ({(entry.code, entry.file) for entry in entries} for entries in check(team, *options, **settings))
    assert github == gitlab
    return github


def test_honest_upgrade_has_no_entries(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    assert check(two_roots, *CHANGE) == ([], [])


def test_planted_hash_is_marked_at_its_line(two_roots: Team) -> None:
    two_roots.lock("dev", "old", PLANTED_ZH)
    line = two_roots.project.read_lock("dev").splitlines().index(f'    "{PLANTED_ZH}",') + 1
    github, gitlab = check(two_roots, *CHANGE, expected=1)
    assert [entry[:4] for entry in github] == [("error", "disowned", f"dev/{LOCK_FILE}", line)]
    assert [entry[:4] for entry in gitlab] == [("critical", "disowned", f"dev/{LOCK_FILE}", line)]


def test_outage_is_one_warning(two_roots: Team) -> None:
    fail_requests(two_roots.project, two_roots.project.publish("old"), ".")
    assert locate(two_roots, expected=3) == {("http-status", f"dev/{LOCK_FILE}")}


def test_deleted_lock_file(two_roots: Team) -> None:
    two_roots.git("rm", f"dev/{LOCK_FILE}")
    assert locate(two_roots, *CHANGE, expected=1) == {("entry-removed", f"dev/{LOCK_FILE}")}


@pytest.mark.parametrize("options", [(), ("-v",), ("-q",)])
def test_downgrade_in_many_roots_does_not_hide_a_new_key(project: Project, options: tuple[str, ...]) -> None:
    project.publish("old", "new", "newest, other key")
    roots = [f"r{number:02}" for number in range(12)]
    team = Team.create(project, **dict.fromkeys([*roots, "z"], "new"))
    team.merge()
    for root in roots:
        team.lock(root, "old")
    team.lock("z", "newest, other key")

    github, gitlab = check(team, *CHANGE, *options, expected=1)

    expected = [("change-new-signer", f"z/{LOCK_FILE}"), ("change-version-down", f"r00/{LOCK_FILE}")]
    assert [(entry.code, entry.file) for entry in github] == expected
    assert "12 roots: r00, r01, r02 and 9 more" in github[1].message
    assert [(entry.code, entry.file) for entry in gitlab[:2]] == expected
    assert len(gitlab) == 13


def test_ignored_warning_is_left_out_only_where_it_is_ignored(project: Project) -> None:
    team = Team.create(project, dev="new", prod="new")
    team.merge({POLICY: 'ignore {\n  codes = ["change-version-down"]\n  paths = ["dev/**"]\n  reason = "Test"\n}\n'})
    team.lock("dev", "old")
    team.lock("prod", "old")
    assert locate(team, *CHANGE, "-v") == {("change-version-down", f"prod/{LOCK_FILE}")}


def test_approval_is_shown_only_until_it_is_settled(project: Project) -> None:
    project.publish("old", mirrored=[OWN])
    sources = (f"--source={MIRROR_URL}", "--with-origin", "--platform=all", f"--base={MAIN}")
    team = Team.create(project, dev="old")
    team.merge({APPROVALS: render_approval(team)})
    team.lock("dev", "old", project.releases[OWN].packages[LINUX].h1)
    assert locate(team, *sources)
    team.merge()
    assert locate(team, *sources) == set()


def test_policy_edit_is_marked_in_the_policy(project: Project) -> None:
    team = Team.create(project, **dict.fromkeys("abcde", "old"))
    team.merge({POLICY: team.render_pins("old")})
    project.write({POLICY: render_ban("1.0.0")})
    assert locate(team, *CHANGE) == {("policy-weakened", POLICY), ("roots-will-fail", POLICY)}
    github, _ = check(team, *CHANGE)
    assert "a, b, c and 2 more" in github[1].message


def test_self_approval_is_marked_in_the_approvals(two_roots: Team) -> None:
    two_roots.merge({POLICY: "approvals {\n  from_change = true\n}\n"})
    two_roots.project.write({APPROVALS: render_approval(two_roots, version="1.1.0")})
    assert locate(two_roots, f"--base={MAIN}") == {("approval-added", APPROVALS), ("approvals-changed", APPROVALS)}


@pytest.mark.parametrize(
    ("policy", "options"),
    [
        (POLICY, ()),
        (f"dev/{POLICY}", ()),
        (f"prod/{POLICY}", (f"--base={MAIN}",)),
        ("rules/other.hcl", ("--policy=../rules/other.hcl",)),
        ("rules/other.hcl", ("--policy=../rules/other.hcl", f"--base={MAIN}")),
    ],
)
def test_mistake_in_a_merged_policy_is_marked_there(two_roots: Team, policy: str, options: tuple[str, ...]) -> None:
    two_roots.merge({policy: IMPOSSIBLE_BAN})
    folder = two_roots.project.directory / "prod"
    assert locate(two_roots, *options, folder=folder) == {("pattern-matches-nothing", policy)}


def test_mistake_in_a_policy_outside_the_repository_is_marked_in_a_lock_file(project: Project, tmp_path: Path) -> None:
    team = Team.create(project, dev="old")
    team.merge()
    (tmp_path / "company.hcl").write_text(IMPOSSIBLE_BAN)
    assert locate(team, f"--policy={tmp_path}/company.hcl") == {("pattern-matches-nothing", f"dev/{LOCK_FILE}")}


def test_check_outside_git_keeps_the_given_paths(project: Project) -> None:
    project.write({POLICY: IMPOSSIBLE_BAN})
    (entry,) = read_annotations(project.check("--format=github").out)
    assert (entry.code, entry.file) == ("pattern-matches-nothing", LOCK_FILE)


@pytest.mark.parametrize("directory", ["..", "prod"], ids=["above the checkout", "inside it"])
class TestOtherWorkingDirectory:
    def test_lock_file(self, two_roots: Team, directory: str) -> None:
        two_roots.lock("dev", "old", PLANTED_ZH)
        folder = two_roots.project.directory / directory
        assert locate(two_roots, *CHANGE, expected=1, folder=folder) == {("disowned", f"dev/{LOCK_FILE}")}

    def test_root_without_a_lock_file(self, two_roots: Team, directory: str) -> None:
        two_roots.lock("added", "old")
        (two_roots.project.directory / "added" / LOCK_FILE).unlink()
        folder = two_roots.project.directory / directory
        assert locate(two_roots, *CHANGE, folder=folder) == {("lock-file-missing", "added/main.tf")}

    def test_ban_that_misses_a_root(self, two_roots: Team, directory: str) -> None:
        two_roots.merge({POLICY: "", f"dev/{POLICY}": ""})
        two_roots.project.write({POLICY: render_ban("1.0.0")})
        found = locate(two_roots, *CHANGE, folder=two_roots.project.directory / directory)
        assert {("roots-will-fail", POLICY), ("denial-not-applied", POLICY)} <= found


def test_unreadable_lock_file(two_roots: Team) -> None:
    two_roots.project.write({f"dev/{LOCK_FILE}": "provider {\n"})
    assert {file for _, file in locate(two_roots, expected=2)} == {f"dev/{LOCK_FILE}"}


def test_outage_is_annotated_at_the_entry_that_the_change_edits(project: Project) -> None:
    gadget = project.render("old gadget")
    project.lock_file.write_text(gadget + project.render("old"))
    project.commit()
    project.lock_file.write_text(gadget + project.render("new"))
    fail_requests(project, project.publish("old"), ".")
    entries = read_annotations(project.check("--base=HEAD", "--format=github", expected=3).out)
    (outage,) = (entry for entry in entries if entry.code == "http-status")
    assert "acme/widget" in project.lock_file.read_text().splitlines()[outage.line - 1]
