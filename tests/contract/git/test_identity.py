"""Tests for reading the user's Git identity."""

from pathlib import Path

from contract.git.repositories import Home, WorkTree

from lockwarden.core.workspace.git.identity import read_git_identity


def test_identity_matches_commit_author(home: Home, work: WorkTree) -> None:
    assert read_git_identity(work.folder, work.environ) == "Ada Example <ada@example.test>"
    work.commit()
    assert read_git_identity(work.folder, work.environ) == work.git("log", "-1", "--format=%an <%ae>")
    environ = {**work.environ, "GIT_AUTHOR_NAME": "Bo", "GIT_AUTHOR_EMAIL": "bo@example.test"}
    assert read_git_identity(work.folder, environ) == "Bo <bo@example.test>"


def test_global_config_applies_outside_repository(home: Home) -> None:
    assert read_git_identity(home.folder, home.environ) == ""
    home.at(home.folder).git("config", "--global", "user.email", "op@example.test")
    assert read_git_identity(home.folder, home.environ) == ""
    home.at(home.folder).git("config", "--global", "user.name", "Größe")
    assert read_git_identity(home.folder, home.environ) == "Größe <op@example.test>"


def test_identity_is_escaped_and_truncated(work: WorkTree) -> None:
    work.git("config", "user.name", "Eve \x1b[31m\u202e\t" + "x" * 1000)
    identity = read_git_identity(work.folder, work.environ)
    assert identity.startswith("Eve <U+001B>[31m<U+202E>")
    assert identity.isprintable()
    assert len(identity) == 300


def test_unavailable_identity_is_empty(home: Home, work: WorkTree) -> None:
    assert read_git_identity(work.folder, {"PATH": ""}) == ""
    assert read_git_identity(home.folder / "nowhere", home.environ) == ""
    (work.folder / ".git" / "config").write_text("[broken", encoding="utf-8")
    assert read_git_identity(work.folder, work.environ) == ""
    assert read_git_identity(Path("/"), {**home.environ, "GIT_AUTHOR_NAME": "", "GIT_AUTHOR_EMAIL": ""}) == ""
