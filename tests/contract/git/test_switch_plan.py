"""When the TUI may check a branch out, and that its command destroys nothing."""

import shlex

import pytest
from contract.git.repositories import LOCK, WorkTree

from lockwarden.core.commands.branch_review.switch_plan import plan_switch
from lockwarden.core.commands.branch_review.switching import SwitchCommands
from lockwarden.core.values.errors import InputError

REMOTE = "refs/remotes/origin/bot/aws"


@pytest.fixture
def work(work: WorkTree) -> WorkTree:
    work.write(LOCK, b"old")
    work.write(".gitignore", b"*.tfstate\n")
    work.commit()
    work.git("switch", "--detach")
    work.write(LOCK, b"new")
    work.write("terraform.tfstate", b"the branch's")
    work.git("add", "--force", "terraform.tfstate")
    work.commit()
    work.git("update-ref", REMOTE, "HEAD")
    work.git("tag", "v1")
    work.git("switch", "main")
    return work


def switch(work: WorkTree, revision: str = REMOTE) -> str:
    """Return the branch that is checked out afterwards."""
    commit = work.repository().resolve_commit(REMOTE).id
    work.git(*plan_switch(work.repository(), revision, commit))
    assert work.repository().resolve_commit("HEAD").id == commit
    return work.git("branch", "--show-current").strip()


def test_a_remotes_branch_gets_a_local_one_which_is_used_again(work: WorkTree) -> None:
    work.write("untracked.txt", b"notes")
    assert switch(work) == "bot/aws"
    work.git("switch", "main")
    assert switch(work) == "bot/aws"


@pytest.mark.parametrize("revision", ["v1", "refs/remotes/origin/-f", "refs/remotes/origin/origin/main"])
def test_what_cannot_be_a_local_branch_is_detached(work: WorkTree, revision: str) -> None:
    work.git("update-ref", "refs/remotes/origin/main", "main")
    for name in ("-f", "origin/main"):
        work.git("update-ref", f"refs/remotes/origin/{name}", REMOTE)
    assert switch(work, revision) == ""


@pytest.mark.parametrize(("name", "local"), [("origin/main", ""), ("v1", ""), ("bot/aws", "bot/aws")])
def test_the_command_in_hints_hides_no_other_name(work: WorkTree, name: str, local: str) -> None:
    work.git("remote", "add", "origin", str(work.folder))
    work.git("update-ref", "refs/remotes/origin/main", "main")
    work.git("update-ref", f"refs/remotes/origin/{name}", REMOTE)
    repository = work.repository()
    branch = repository.resolve_commit(f"refs/remotes/origin/{name}")
    work.git(*shlex.split(SwitchCommands(repository).format_switch(branch))[1:])
    assert work.git("rev-parse", "HEAD").strip() == branch.id
    assert work.git("branch", "--show-current").strip() == local


@pytest.mark.parametrize("obstacle", ["edit", "staged file", "commit without a branch", "local branch", "moved"])
def test_a_switch_is_refused(work: WorkTree, obstacle: str) -> None:
    commit = work.repository().resolve_commit(REMOTE).id
    if obstacle == "edit":
        work.write(".gitignore", b"edited")
    elif obstacle == "staged file":
        work.write("new.txt", b"")
        work.git("add", "new.txt")
    elif obstacle == "commit without a branch":
        work.git("switch", "--detach")
        work.write("new.txt", b"")
        work.commit()
    else:
        work.git("update-ref", REMOTE if obstacle == "moved" else "refs/heads/bot/aws", "main")
    with pytest.raises(InputError):
        plan_switch(work.repository(), REMOTE, commit)


@pytest.mark.parametrize("start", [("--detach", "main"), ("--orphan", "empty")])
def test_a_head_without_commits_of_its_own_can_be_left(work: WorkTree, start: tuple[str, str]) -> None:
    work.git("switch", *start)
    assert switch(work) == "bot/aws"


def test_an_ignored_file_is_not_overwritten(work: WorkTree) -> None:
    work.write("terraform.tfstate", b"the user's")
    repository = work.repository()
    work.git(*plan_switch(repository, REMOTE, repository.resolve_commit(REMOTE).id), expected=1)
    assert (work.folder / "terraform.tfstate").read_bytes() == b"the user's"


@pytest.mark.parametrize("is_pasted", [False, True])
def test_files_in_a_submodule_are_not_overwritten(home, work: WorkTree, is_pasted: bool) -> None:
    module = home.init("module")
    module.write("main.tf", b"old")
    module.commit()
    work.git("-c", "protocol.file.allow=always", "submodule", "add", str(module.folder), "module")
    work.commit()
    inner = home.at(work.folder / "module")
    inner.git("-c", "user.name=Bot", "-c", "user.email=bot@example.test", "commit", "--allow-empty", "-m", "Newer")
    work.git("update-ref", REMOTE, work.commit())
    work.git("remote", "add", "origin", str(work.folder))
    work.git("config", "submodule.recurse", "true")
    work.git("reset", "--hard", "HEAD~")

    edited = inner.write("main.tf", b"the user's")
    repository = work.repository()
    if is_pasted:
        work.git(*shlex.split(SwitchCommands(repository).format_switch(repository.resolve_commit(REMOTE)))[1:])
    else:
        switch(work)
    assert edited.read_bytes() == b"the user's"


def test_the_command_in_hints_turns_off_the_configured_hooks_that_it_would_run(work: WorkTree) -> None:
    work.git("config", "hook.setup.event", "post-checkout")
    work.git("config", "hook.lint.event", "pre-commit")
    repository = work.repository()
    words = shlex.split(SwitchCommands(repository).format_switch(repository.resolve_commit(REMOTE)))
    assert words[:4] == ["git", "-c", "hook.setup.enabled=false", "switch"]
