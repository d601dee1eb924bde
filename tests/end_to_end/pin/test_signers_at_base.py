"""Which lock files of the base vouch for a signer."""

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.registries.incidents import POLICY
from end_to_end.support.repositories.fix_project import Project, list_codes
from end_to_end.support.repositories.rule_changes import Team

pytestmark = pytest.mark.for_coverage

OLD, STRANGER = "old", "new, other key"
EXPIRED = 'ignore {\ncodes = ["change-new-signer"]\nuntil = "2020-01-01"\nreason = "A trial"\n%s}\n'
EXPIRED_BLOCKS = {
    "paths": {POLICY: EXPIRED % 'paths = ["lab/**"]\n'},
    "nested policy": {POLICY: "# No exemption\n", f"lab/{POLICY}": EXPIRED % ""},
}
EDITS = {
    "by hand": lambda text: text.replace('provider "', 'provider  "').replace("{\n", "{\n  # See {ticket}\n"),
    "large": lambda text: text + "# A long comment\n" * 5000,
    "invalid since": lambda text: "<<<<<<< ours\n" + text,
}


def accepts(team: Team, root: str, release: str) -> bool:
    team.lock(root, release)
    result = team.run("check", "--base=HEAD", root, expected=None)
    assert result.code == int("change-new-signer" in list_codes(result.out)), result.out
    return result.code == 0


@pytest.mark.parametrize("edit", EDITS)
def test_unusual_lock_file_still_shows_its_signer(project: Project, edit: str) -> None:
    project.publish(OLD, STRANGER)
    team = Team.create(project, prod=OLD)
    team.merge()
    team.merge({f"prod/{LOCK_FILE}": EDITS[edit](project.render(OLD))})
    assert not accepts(team, "dev", STRANGER)
    assert accepts(team, "dev", OLD)


def test_entry_in_a_comment_vouches_for_nothing(project: Project) -> None:
    project.publish(OLD, STRANGER)
    team = Team.create(project, prod=OLD)
    team.merge({f"prod/{LOCK_FILE}": f"{project.render(OLD)}/*\n{project.render(STRANGER)}*/\n"})
    assert not accepts(team, "dev", STRANGER)


@pytest.mark.parametrize("block", EXPIRED_BLOCKS)
def test_roots_of_an_expired_block_vouch_only_for_each_other(project: Project, block: str) -> None:
    project.publish(OLD, STRANGER)
    team = Team.create(project, prod=OLD)
    team.lock("lab/a", STRANGER)
    team.merge(EXPIRED_BLOCKS[block])
    assert accepts(team, "lab/b", STRANGER)
    assert not accepts(team, "prod", STRANGER)

    team.run("pin", "widget", team.fingerprint(OLD), "prod")
    assert team.fingerprint(STRANGER) not in (project.directory / POLICY).read_text()


def test_expired_block_for_every_root_exempts_none(project: Project) -> None:
    project.publish(OLD, STRANGER)
    team = Team.create(project, prod=OLD)
    team.merge({POLICY: EXPIRED % "", f"lab/{POLICY}": "# Another policy\n"})
    assert not accepts(team, "dev", STRANGER)
