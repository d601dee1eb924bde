"""The user's own Git runs hooks, and acts only on the repository and the paths that it is given."""

from contextlib import nullcontext

import pytest

from lockwarden.core.workspace.user_git import GitCommandError, UserGit, as_literal_path


def add_hook(work, name, script):
    work.write(f".git/hooks/{name}", f"#!/bin/sh\n{script}\n".encode()).chmod(0o755)


def test_failing_hook_stops_the_command_unless_hooks_are_off(work, capfd):
    add_hook(work, "pre-commit", "echo 'not today' >&2; exit 1")
    git = UserGit(directory=work.folder, environ=work.environ)
    with pytest.raises(GitCommandError):
        git.run("commit", "--allow-empty", "-m", "First", runs_hooks=True)
    assert "not today" in capfd.readouterr().err
    git.run("commit", "--allow-empty", "-m", "Second")
    assert git.read("log", "--format=%s") == "Second"


def test_variables_of_the_shell_change_neither_the_repository_nor_a_path(home, work):
    other = home.init("other")
    work.write("a*.tf", b"")
    work.write("another.tf", b"")
    variables = {"GIT_DIR": str(other.folder / ".git"), "GIT_LITERAL_PATHSPECS": "1"}
    UserGit(directory=work.folder, environ=work.environ | variables).run("add", "--", as_literal_path("a*.tf"))
    assert (work.git("ls-files"), other.git("ls-files")) == ("a*.tf", "")


def test_programs_of_the_checkout_come_last_except_for_hooks(work):
    marker = work.folder / "ran"
    for name in ("git", "cat"):
        work.write(f"bin/{name}", f"#!/bin/sh\necho {name} >> '{marker}'\n".encode()).chmod(0o755)
    work.write(".gitattributes", b"*.zip filter=large\n")
    work.write("package.zip", b"")
    work.git("config", "filter.large.clean", "cat")
    add_hook(work, "pre-commit", "cat")
    environ = work.environ | {"PATH": f"{work.folder}/bin:{work.environ['PATH']}"}
    git = UserGit(directory=work.folder, environ=environ)

    git.run("add", "package.zip")
    assert not marker.exists()
    git.run("commit", "-m", "First", runs_hooks=True)
    assert set(marker.read_text().split()) == {"cat"}


@pytest.mark.parametrize("runs_hooks", [False, True])
def test_hooks_in_the_configuration_are_off_too(work, runs_hooks):
    """Only Git 2.54 and later run such hooks, so this reads the setting that they obey."""
    work.git("config", "hook.Lint.v2.event", "post-checkout")
    git = UserGit(directory=work.folder, environ=work.environ)
    with pytest.raises(GitCommandError) if runs_hooks else nullcontext():
        git.run("config", "--get", "hook.Lint.v2.enabled", "false", runs_hooks=runs_hooks)
