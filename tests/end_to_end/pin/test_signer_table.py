"""One change of signer gets one answer from every command."""

from dataclasses import dataclass, field

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, list_hashes, make_release
from end_to_end.support.registries.incidents import POLICY, publish_without_files
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, Team
from end_to_end.support.tui.tui_state import tui_without_screen

pytestmark = pytest.mark.for_coverage

NEW_SIGNER, UNCHECKED, KEY_CHANGED = "change-new-signer", "change-signer-unchecked", "key-changed"
EXIT_CODES = {None: 0, NEW_SIGNER: 1, KEY_CHANGED: 1, UNCHECKED: 3}
IGNORE = 'ignore {\ncodes = ["change-new-signer"]\npaths = ["%s"]\nreason = "A new key for each release"\n}\n'


@dataclass
class Situation:
    """The root `dev` moves to a release. A release is named by its key and version, such as A1 for 1.0.0."""

    commits: list[dict[str, str]]
    release: str
    code: str | None
    """The finding that decides the exit code."""
    resolve: tuple[int, str | None] | None
    """With `--take`, `resolve` warns at most, unless a pin decides."""
    deleted: list[str] = field(default_factory=list)
    down: list[str] = field(default_factory=list)
    pins: list[str] = field(default_factory=list)
    ignored_root: str = ""


WARNS = 0, NEW_SIGNER
SITUATIONS = {
    "same signer": Situation([{"dev": "A1"}], "A3", None, (0, None)),
    "upgrade": Situation([{"dev": "A1"}], "B3", NEW_SIGNER, WARNS),
    "downgrade": Situation([{"dev": "A2"}], "B1", NEW_SIGNER, WARNS),
    "new root": Situation([{"prod": "A1"}], "B3", NEW_SIGNER, None),
    "first signer": Situation([{}], "B3", None, None),
    "another root has the key": Situation([{"dev": "A1", "prod": "B2"}], "B3", None, WARNS),
    "revert": Situation([{"dev": "A1"}, {"dev": "B2"}], "A1", None, WARNS),
    "return after a revert": Situation([{"dev": "A1"}, {"dev": "B2"}, {"dev": "A1"}], "B2", NEW_SIGNER, WARNS),
    "former key": Situation([{"dev": "A1"}, {"dev": "B2"}], "A3", NEW_SIGNER, WARNS),
    "deleted": Situation([{"dev": "A2"}], "A3", NEW_SIGNER, None, deleted=["A2"]),
    "stand-in": Situation([{"dev": "A1"}, {"dev": "A2"}], "A3", None, None, deleted=["A2"]),
    "stand-in for a new root": Situation([{"prod": "A1"}, {"prod": "A2"}], "A3", None, None, deleted=["A2"]),
    "stranger after a stand-in": Situation([{"dev": "A1"}, {"dev": "A2"}], "B3", NEW_SIGNER, None, deleted=["A2"]),
    "outage": Situation([{"dev": "A1"}], "A3", UNCHECKED, None, down=["A1"]),
    "pinned": Situation([{"dev": "A1"}], "B3", None, (0, None), pins=["A1", "B3"]),
    "not pinned": Situation([{"dev": "A1"}], "B3", KEY_CHANGED, (1, "fix-refused"), pins=["A1"]),
    "ignored": Situation([{"dev": "A1"}], "B3", None, (0, None), ignored_root="dev"),
    "ignored root": Situation([{"dev": "A1", "lab": "B3"}], "B3", NEW_SIGNER, WARNS, ignored_root="lab"),
    "history of an ignored root": Situation(
        [{"lab": "B1"}, {"dev": "A2", "lab": "A2"}], "B3", NEW_SIGNER, None, deleted=["A2"], ignored_root="lab"
    ),
}


@pytest.fixture(scope="module")
def releases(key_maker, widget_releases):
    keys = {"A": widget_releases["old"].offered[0], "B": widget_releases["old, other key"].offered[0]}
    return {
        f"{name}{n}": make_release(key_maker, key, ADDRESS, f"{n}.0.0") for name, key in keys.items() for n in "123"
    }


def set_up(project: Project, situation: Situation) -> Team:
    team = Team.create(project)
    names = sorted({situation.release}.union(*(commit.values() for commit in situation.commits)))
    if situation.down:
        publish_without_files(project, names, situation.down, status=503)
    else:
        project.publish(*(name for name in names if name not in situation.deleted))
    policy = team.render_pins(*situation.pins) + (IGNORE % situation.ignored_root if situation.ignored_root else "")
    for commit in situation.commits:
        for root, name in commit.items():
            team.lock(root, name)
        team.merge({POLICY: policy})
    team.git("checkout", "-b", "change")
    return team


@pytest.mark.parametrize("name", SITUATIONS)
def test_every_command_gives_one_answer(project: Project, releases, name: str) -> None:
    project.releases.update(releases)
    situation = SITUATIONS[name]
    team, release, expected = set_up(project, situation), releases[situation.release], EXIT_CODES[situation.code]
    lock_file = project.directory / "dev" / LOCK_FILE
    committed = lock_file.read_text() if lock_file.exists() else ""
    (darwin_h1,) = (hash_ for hash_ in list_hashes(release, [DARWIN]) if hash_.startswith("h1:"))

    def write(command: str, *arguments: str) -> None:
        team.run(command, *arguments, "--no-cache", "--platform", DARWIN, "dev", expected=expected)
        assert (lock_file.exists() and darwin_h1 in lock_file.read_text()) is (expected == 0), command

    # Lockwarden chooses the release.
    if committed:
        write("upgrade", f"widget={release.version}")
    else:
        project.write({"dev/main.tf": require_widget(release.version) + BACKEND})
        write("fix", "--client=terraform")

    # `init -upgrade` has chosen it, and Lockwarden completes the entry.
    for command in ("lock", "fix"):
        team.lock("dev", situation.release, platforms=[LINUX])
        write(command)

    team.lock("dev", situation.release)
    team.git("add", ".")
    with tui_without_screen():
        header = team.run("--no-cache", "dev", expected=None).out
    assert ("Header: Ready to commit" in header) is (expected == 0)
    hook = team.run_hook("--no-cache", expected=expected)
    project.commit()
    for report in (hook, team.review("--no-cache", expected=expected)):
        codes = {NEW_SIGNER, UNCHECKED, KEY_CHANGED}.intersection(list_codes(report.out))
        assert codes == {situation.code} - {None}

    if situation.resolve is not None:
        exit_code, code = situation.resolve
        lock_file.write_text(f"<<<<<<< ours\n{committed}=======\n{project.render(situation.release)}>>>>>>> theirs\n")
        merge = team.run("resolve", "--no-cache", f"--take=widget={release.version}", "dev", expected=exit_code)
        assert {NEW_SIGNER, "fix-refused"}.intersection(list_codes(merge.out)) == {code} - {None}
