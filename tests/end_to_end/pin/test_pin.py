"""Accept a new signing key with `pin` or `init --write`, and check that the advice on merging it is true."""

import re

import pytest
from builders.versioned_releases import LOCK_FILE, list_hashes, render_configuration, render_entry, render_header
from end_to_end.support.registries.incidents import POLICY, deny_key, pin, publish_without_files
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project, drop_zh, list_codes, list_commands
from end_to_end.support.repositories.rule_changes import MAIN, Team
from end_to_end.support.tui.tui_state import tui_without_screen
from fakes.git_commands import git

from lockwarden.core.authentication.keys import official as official_keys
from lockwarden.core.authentication.keys.official import OfficialKey
from lockwarden.core.review.signers.pin_plans import MergeAdvice

pytestmark = pytest.mark.for_coverage

OLD, ROTATED = "old", "new, other key"
IGNORE = 'ignore {\ncodes = ["change-new-signer"]\nreason = "A new key for each release"\n}\n'


@pytest.fixture
def team(two_roots: Team) -> Team:
    """A bot's branch has moved `dev` to a release that a new key signed."""
    two_roots.project.publish(OLD, ROTATED)
    two_roots.git("checkout", "-b", "bot")
    two_roots.lock("dev", ROTATED)
    two_roots.project.commit()
    return two_roots


def run_pin(team: Team, *arguments: str, release: str = ROTATED, expected: int = 0) -> str:
    return team.run("pin", "widget", team.fingerprint(release), *arguments, expected=expected).out


def read_pins(team: Team) -> set[str]:
    policy = team.project.directory / POLICY
    return set(re.findall(r'^signing_key "(\w+)"', policy.read_text() if policy.exists() else "", re.MULTILINE))


def edit_main(team: Team, files: dict[str, str]) -> None:
    team.git("checkout", "--detach", MAIN)
    team.merge(files)
    team.git("rebase", MAIN, "bot")


def test_rotation_takes_one_pull_request(team: Team) -> None:
    (command,) = list_commands(team.review(expected=1).out, "pin")
    assert MergeAdvice.WITH_CHANGE.value in team.run(*command).out
    assert read_pins(team) == {team.fingerprint(OLD), team.fingerprint(ROTATED)}

    policy = (team.project.directory / POLICY).read_text()
    team.run(*command)
    assert (team.project.directory / POLICY).read_text() == policy

    team.git("reset", "--soft", MAIN)
    team.git("add", ".")
    with tui_without_screen():
        assert "Header: Ready to commit" in team.run().out
    team.run_hook()
    team.project.commit()
    report = team.review().out
    assert list_codes(report) == ["change-new-signer", "key-pinned"]
    assert team.fingerprint(ROTATED) in report


@pytest.mark.parametrize("flaw", ["wildcard", "without the old key"])
def test_change_cannot_bring_any_first_pin(team: Team, flaw: str) -> None:
    policy = team.render_pins(ROTATED)
    if flaw == "wildcard":
        policy = team.render_pins(OLD) + policy.replace("/widget", "/*")
    team.project.write({POLICY: policy})
    assert "change-new-signer" in list_codes(team.review(expected=1).out)

    assert MergeAdvice.WITH_CHANGE.value in run_pin(team)
    team.review()


@pytest.mark.parametrize("decision", ["pin", "official key"])
def test_pin_beside_a_decision_is_merged_first(team: Team, decision: str, monkeypatch) -> None:
    if decision == "pin":
        edit_main(team, {POLICY: team.render_pins(OLD)})
    else:
        key = OfficialKey("Acme", team.fingerprint(OLD))
        monkeypatch.setitem(official_keys.OFFICIAL_KEYS, ("registry.terraform.io", "acme"), key)
    assert MergeAdvice.FIRST.value in run_pin(team)
    team.review(expected=1)

    team.git("checkout", "--detach", MAIN)
    assert list_codes(team.review().out) == ["key-pinned"]
    team.merge()
    team.git("rebase", MAIN, "bot")
    team.review()
    assert not any(advice.value and advice.value in run_pin(team) for advice in MergeAdvice)


@pytest.mark.parametrize(("branch", "is_kept"), [("develop", True), ("release/1.2", True), ("topic", False)])
def test_keys_of_long_lived_branches_are_kept(two_roots: Team, branch: str, is_kept: bool) -> None:
    two_roots.project.publish(OLD, "newest", ROTATED)
    two_roots.lock("dev", ROTATED)
    two_roots.project.commit()
    two_roots.git("update-ref", f"refs/remotes/origin/{branch}", "HEAD")
    two_roots.git("reset", "--hard", MAIN)
    run_pin(two_roots, release=OLD)
    assert (two_roots.fingerprint(ROTATED) in read_pins(two_roots)) is is_kept


def test_key_of_a_reordered_entry_is_kept(two_roots: Team) -> None:
    two_roots.project.publish(OLD, ROTATED)
    reordered = {}
    for path in two_roots.project.directory.rglob(LOCK_FILE):
        text = re.sub(r"(?s)(  version .*?\n)(.*?  \]\n)", r"\2\1", path.read_text())
        assert text.index("hashes") < text.index("version")
        reordered[str(path.relative_to(two_roots.project.directory))] = text
    two_roots.merge(reordered)
    run_pin(two_roots)
    assert read_pins(two_roots) == {two_roots.fingerprint(OLD), two_roots.fingerprint(ROTATED)}


def test_key_of_the_branch_itself_is_not_kept(team: Team) -> None:
    team.git("update-ref", "refs/remotes/origin/sandbox", "HEAD")
    assert "1.1.0" in run_pin(team, release=OLD)
    assert read_pins(team) == {team.fingerprint(OLD)}


@pytest.mark.parametrize("fault", ["denied", "replaced", "gone for good"])
def test_doubtful_key_is_not_kept_and_the_change_passes(team: Team, fault: str) -> None:
    team.lock("prod/app", ROTATED)
    if fault == "denied":
        team.project.write({POLICY: deny_key(team.project.releases[OLD])})
    elif fault == "replaced":
        team.project.publish("all replaced", ROTATED)
    else:
        publish_without_files(team.project, [OLD, ROTATED], [OLD], status=503)
    run_pin(team)
    assert read_pins(team) == {team.fingerprint(ROTATED)}
    assert "change-new-signer" in list_codes(team.review().out)


def test_key_must_have_signed_a_release_and_not_be_denied(team: Team) -> None:
    team.run("pin", "widget", "AB" * 20, expected=2)
    team.run("pin", "widget=1.0.0", team.fingerprint(ROTATED), expected=2)
    run_pin(team, "no/such/root", expected=2)
    publish_without_files(team.project, [OLD, ROTATED], [ROTATED], status=503)
    run_pin(team, expected=3)
    team.project.publish(OLD, ROTATED)
    team.project.write({POLICY: deny_key(team.project.releases[ROTATED])})
    run_pin(team, expected=2)
    assert read_pins(team) == set()


def test_key_of_an_available_release_outside_git(project: Project) -> None:
    team = Team(project)
    project.publish(OLD, ROTATED)
    (command,) = list_commands(team.run("upgrade", "widget", expected=1).out, "pin")
    assert MergeAdvice.WITH_CHANGE.value not in team.run(*command).out
    assert read_pins(team) == {team.fingerprint(OLD), team.fingerprint(ROTATED)}
    team.run("upgrade", "widget")


def test_origin_is_saved_only_if_asked(team: Team) -> None:
    team.project.publish(OLD, ROTATED, mirrored=[OLD, ROTATED])
    run_pin(team, "--source", MIRROR_URL, expected=2)
    run_pin(team, "--source", MIRROR_URL, "--with-origin")
    assert "with_origin" in (team.project.directory / POLICY).read_text()


def test_shallow_clone_hides_the_stand_in(two_roots: Team, tmp_path) -> None:
    Team.create(two_roots.project, **{"dev": "new", "prod/app": "new"}).merge()
    two_roots.lock("dev", "newest")
    two_roots.project.commit()
    two_roots.project.publish(OLD, "newest")
    two_roots.review()

    git(tmp_path, "clone", "--depth=2", two_roots.project.directory.as_uri(), "shallow")
    check = ("check", "--base=HEAD~", "dev")
    report = two_roots.project.lockwarden.run(*check, folder=tmp_path / "shallow", expected=3).out
    assert (list_codes(report), list_commands(report, "pin")) == (["change-signer-unchecked"], [])
    git(tmp_path / "shallow", "fetch", "--unshallow")
    two_roots.project.lockwarden.run(*check, folder=tmp_path / "shallow", expected=0)


@pytest.mark.parametrize(("is_replaced", "expected"), [(False, 0), (True, 1)])
def test_another_root_shows_whether_the_old_release_is_intact(project: Project, is_replaced, expected: int) -> None:
    team = Team.create(project, dev="linux replaced", prod="old")
    if is_replaced:
        project.write({f"prod/{LOCK_FILE}": drop_zh(project.render("old"))})
    team.merge()
    team.lock("dev", "new")
    team.review(expected=expected)


@pytest.mark.parametrize(("lab_policy", "expected"), [(IGNORE, 1), ("# No exemption\n", 0)])
def test_root_under_another_policy_vouches_unless_it_is_exempt(team: Team, lab_policy: str, expected: int) -> None:
    team.git("checkout", "--detach", MAIN)
    team.lock("lab", ROTATED)
    # The top policy exempts only the roots that it governs.
    team.merge({POLICY: IGNORE, f"lab/{POLICY}": lab_policy, f"dev/{POLICY}": "# No exemption\n"})
    team.git("rebase", MAIN, "bot")
    team.review(expected=expected)


@pytest.mark.parametrize(("target", "expected"), [("app", 1), ("lab/renamed", 0)])
def test_root_cannot_take_its_exemption_along(two_roots: Team, target: str, expected: int) -> None:
    two_roots.project.publish(OLD, ROTATED)
    two_roots.lock("lab/app", ROTATED)
    two_roots.merge({POLICY: IGNORE.replace("reason", 'paths = ["lab/**"]\nreason')})
    two_roots.git("mv", "lab/app", target)
    two_roots.project.commit()
    assert ("change-new-signer" in list_codes(two_roots.review(expected=expected).out)) is bool(expected)


@pytest.mark.parametrize(("release", "expected"), [(OLD, 0), ("new", 0), (ROTATED, 1)])
def test_repair_of_an_unreadable_file_brings_no_new_signer(project: Project, release: str, expected: int) -> None:
    project.publish(*{OLD, release})
    team = Team.create(project, dev=OLD)
    team.merge()
    team.merge({f"dev/{LOCK_FILE}": "<<<<<<< ours\n"})
    team.lock("dev", release)
    assert ("change-new-signer" in list_codes(team.review(expected=expected).out)) is bool(expected)


@pytest.mark.parametrize("fault", ["deleted", "gone for good"])
def test_broken_release_in_an_untouched_root_does_not_block_the_pin(team: Team, fault: str) -> None:
    if fault == "deleted":
        team.project.publish(ROTATED)
    else:
        publish_without_files(team.project, [OLD, ROTATED], [OLD], status=503)
    (command,) = list_commands(team.review(expected=1 if fault == "deleted" else 3).out, "pin")
    team.run(*command)
    team.review()


def test_writes_on_a_bots_branch_compare_with_its_target(team: Team) -> None:
    team.project.publish(OLD, ROTATED, "newest")
    team.run("lock", "dev", expected=1)
    team.run("upgrade", "widget=2.0.0", "dev")


def test_going_back_to_the_committed_release_needs_no_pin(team: Team) -> None:
    team.lock("dev", OLD)
    team.run("upgrade", "widget=1.1.0", "dev")
    team.run("upgrade", "widget=1.0.0", "dev")


@pytest.mark.parametrize("has_policy", [False, True])
@pytest.mark.parametrize("is_down", [False, True])
def test_init_pins_no_new_signer(team: Team, has_policy: bool, is_down: bool) -> None:
    team.lock("prod/app", ROTATED)
    if has_policy:
        team.project.write({POLICY: 'require {\nproviders = ["*/*/*"]\nsigned = true\n}\n'})
    if is_down:
        publish_without_files(team.project, [OLD, ROTATED], [OLD], status=503)
    team.run("init", "--write", expected=3 if is_down else 1)
    assert read_pins(team) == set()

    run_pin(team)
    team.review()


def test_first_policy_pins_the_signer_of_an_ordinary_upgrade(two_roots: Team) -> None:
    two_roots.lock("dev", "new")
    two_roots.run("init", "--write")
    assert read_pins(two_roots) == {two_roots.fingerprint(OLD)}


def test_init_adds_missing_pins_but_not_a_new_signer(team: Team) -> None:
    gadget = team.project.releases["old gadget"]
    team.project.publish(OLD, ROTATED, "old gadget")
    policy = "# Ours\n" + pin(gadget).replace("acme/widget", "acme/other")
    entry = render_header() + render_entry(gadget, list_hashes(gadget, LOCKED))
    files = {"tools/main.tf": render_configuration({"acme/gadget": ""}), f"tools/{LOCK_FILE}": entry, POLICY: policy}
    team.project.write(files)

    team.run("init", "--write", expected=1)
    written = (team.project.directory / POLICY).read_text()
    assert written.startswith(policy)
    assert ("acme/gadget" in written, "acme/widget" in written) == (True, False)

    team.lock("dev", OLD)
    team.run("init", "--write")
    assert "acme/widget" in (team.project.directory / POLICY).read_text()
    team.run("check")
