"""Tests for reading committed lock files from bare, non-bare and hostile clones."""

import os
import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.document_signing import NAMESPACE, ed25519
from builders.reading import SECOND_READER
from contract.git.hostile import set_trap
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.extras.organisation.committed_context import OrganisationPolicy
from lockwarden.core.extras.organisation.committed_lock_files import CommittedState, LockFileReader, StateReader
from lockwarden.core.extras.organisation.repositories import find_repositories
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.clones import open_clone

HEADER = '# This file is maintained automatically by "tofu init".\n'
OLD = "registry.terraform.io/hashicorp/null"
REQUIRED = 'terraform {{\n  required_providers {{\n    null = {{\n      source = "{}"\n    }}\n  }}\n}}\n'


def read_states(home: Home, *specs: str, environ: dict[str, str] | None = None) -> tuple[CommittedState, ...]:
    reader = StateReader(
        environ=environ or home.environ,
        files=LockFileReader(SECOND_READER, None),
        policy=OrganisationPolicy(None),
        now=datetime(2026, 6, 1, tzinfo=UTC),
    )
    return tuple(map(reader.read, find_repositories(specs, directory=home.folder)))


def copy_as_bare(work: WorkTree, directory: Path) -> Path:
    """Copy the repository and its configuration without the working tree."""
    shutil.copytree(work.folder / ".git", directory, symlinks=True)
    work.git("config", "-f", str(directory / "config"), "core.bare", "true")
    return directory


def hashes(state: CommittedState) -> dict[str, list[str]]:
    return {
        file.path: [str(locked.hash) for locked in file.loaded.lock_file.providers[0].hashes]
        for file in state.files
        if file.loaded.lock_file is not None
    }


@pytest.mark.parametrize("without_tree", [False, True], ids=["working tree", "bare"])
def test_hostile_clone_is_read_without_running_programs(home: Home, without_tree: bool) -> None:
    trap = set_trap(home, url="ssh://git@remote.test/repo.git")
    directory = copy_as_bare(trap.work, home.folder / "hostile.git") if without_tree else trap.work.folder
    trap.pop_markers()
    (state,) = read_states(home, str(directory), environ=trap.environ)
    assert (state.problems, state.commit) == ((), trap.signed)
    assert list(hashes(state)) == [LOCK]
    assert "h1:now" not in hashes(state)[LOCK], "which lies only in the working tree"
    assert trap.pop_markers() == set()


def test_missing_object_affects_only_its_file(home: Home) -> None:
    trap = set_trap(home, url="ssh://git@remote.test/repo.git")
    (state,) = read_states(home, f"{trap.work.folder}@{trap.commits[0]}", environ=trap.environ)
    messages = {file.path: [problem.message for problem in file.loaded.problems] for file in state.files}
    assert messages[f"old/{LOCK}"] == []
    assert "objects are missing" in messages[trap.lost][0]
    assert trap.pop_markers() == set()


def test_git_directory_without_core_bare_is_rejected(home: Home, work: WorkTree) -> None:
    work.commit()
    directory = copy_as_bare(work, home.folder / "odd.git")
    work.git("config", "-f", str(directory / "config"), "core.bare", "false")
    with pytest.raises(GitError, match="looks like a bare repository"):
        open_clone(directory, home.environ)


def test_plain_directory_and_empty_repository_are_errors(home: Home) -> None:
    (home.folder / "plain").mkdir()
    with pytest.raises(GitError, match="not a Git repository"):
        open_clone(home.folder / "plain", home.environ)
    home.init("empty")
    (state,) = read_states(home, "empty")
    assert [problem.code for problem in state.problems] == ["revision-unknown"]


def test_tag_named_head_is_not_used_as_head(home: Home, work: WorkTree) -> None:
    """After a mirror's default branch is renamed, Git falls back to the tag, which anyone could have pushed."""
    work.write(LOCK, lock_text("h1:planted"))
    planted = work.commit()
    directory = copy_as_bare(work, home.folder / "mirror.git")
    git = home.at(directory).git
    git("update-ref", "refs/tags/HEAD", planted)
    git("symbolic-ref", "HEAD", "refs/heads/gone")
    git("update-ref", "refs/tags/refs/heads/gone", planted)
    assert git("rev-parse", "HEAD") == planted
    (state,) = read_states(home, "mirror.git")
    assert (state.commit, [problem.code for problem in state.problems]) == ("", ["revision-unknown"])
    assert "refs/heads/gone" in state.problems[0].message


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away, so another owner was NOT tested")
def test_bare_repository_owned_by_other_user_is_rejected(home: Home, work: WorkTree) -> None:
    work.commit()
    directory = copy_as_bare(work, home.folder / "theirs.git")
    os.chown(directory, 12345, 12345)
    with pytest.raises(GitError, match="another user") as caught:
        open_clone(directory, home.environ)
    assert caught.value.code == "untrusted-repository"


@pytest.mark.parametrize(
    ("committed", "moved"),
    [
        (REQUIRED.format(OLD), False),
        (REQUIRED.format("hashicorp/null"), True),
        (REQUIRED.format(OLD) + 'module "out" {\n  source = "../../elsewhere"\n}\n', True),
        ("terraform {\n", True),
        ("", True),
    ],
    ids=["the old address alone", "no host", "a module outside", "broken", "no configuration"],
)
def test_required_providers_are_read_from_commit(home: Home, work: WorkTree, committed: str, moved: bool) -> None:
    entry = f'provider "{OLD}" {{\n  version = "3.2.1"\n  hashes = [\n    "zh:{"0" * 64}",\n  ]\n}}\n'
    work.write(f"live/{LOCK}", (HEADER + entry).encode())
    if committed:
        work.write("live/main.tf", committed.encode())
    work.commit()
    work.write("live/main.tf", REQUIRED.format(OLD if moved else "hashicorp/null").encode())
    (state,) = read_states(home, "repo")
    (file,) = state.files
    assert file.loaded.lock_file is not None
    assert bool(file.loaded.lock_file.moved) is moved


def test_symlinks_are_followed_only_inside_repository(home: Home, work: WorkTree) -> None:
    work.write(f"common/{LOCK}", lock_text("h1:common"))
    for name, target in (("inside", f"../common/{LOCK}"), ("outside", "/etc/hostname"), ("above", f"../../{LOCK}")):
        (work.folder / name).mkdir()
        (work.folder / name / LOCK).symlink_to(target)
    work.commit()
    (home.folder / LOCK).write_bytes(lock_text("h1:outside"))
    (state,) = read_states(home, "repo")
    assert hashes(state) == {f"inside/{LOCK}": ["h1:common"], f"common/{LOCK}": ["h1:common"]}
    unread = {file.path: file.loaded.problems[0].message for file in state.files if file.loaded.lock_file is None}
    assert {path for path, message in unread.items() if "outside the repository" in message} == {
        f"outside/{LOCK}",
        f"above/{LOCK}",
    }


def test_submodule_is_reported_and_skipped(home: Home, work: WorkTree) -> None:
    inner = home.init("inner")
    inner.write(LOCK, lock_text("h1:inner"))
    inner.commit()
    work.write(LOCK, lock_text("h1:outer"))
    work.git("-c", "protocol.file.allow=always", "submodule", "--quiet", "add", str(inner.folder), "modules/inner")
    work.commit()
    (state,) = read_states(home, "repo")
    assert hashes(state) == {LOCK: ["h1:outer"]}
    assert [problem.code for problem in state.problems] == ["submodule-not-looked-at"]


RECORD = """\
approval "registry.terraform.io/hashicorp/null" {
  version = "3.2.1"
  hashes  = ["h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="]
  verdict = "unexplained"
  by      = "Ada"
  at      = "2026-05-28T05:00:00Z"
  reason  = "ours"
}
"""


@pytest.mark.parametrize("without_tree", [False, True])
def test_signed_approvals_use_committed_signature(home: Home, work: WorkTree, without_tree: bool) -> None:
    ada, text = ed25519(), 'document {\n  serial = 1\n  signer = "ada@example.test"\n}\n' + RECORD
    work.write(LOCK, lock_text("h1:a"))
    work.write(".lockwarden.hcl", b'approvals {\n  signed = true\n  allowed_signers = "keys/allowed"\n}\n')
    work.write("keys/allowed", f'ada@example.test namespaces="{NAMESPACE}" {ada.public}\n'.encode())
    work.write(".lockwarden/approvals.hcl", text.encode())
    cases: tuple[tuple[str | None, int, list[str]], ...] = (
        (None, 0, ["approvals-not-signed"]),
        (ada.over(text.encode()), 1, []),
        (ed25519(bytes(32)).over(text.encode()), 0, ["approvals-signer-unknown", "approvals-not-signed"]),
    )
    for number, (signature, record_count, codes) in enumerate(cases):
        if signature is not None:
            work.write(".lockwarden/approvals.hcl.sig", signature.encode())
        work.commit()
        path = copy_as_bare(work, home.folder / f"{number}.git") if without_tree else work.folder
        (state,) = read_states(home, str(path))
        (file,) = state.files
        context = file.loaded.context
        assert len(context.approvals.records) == record_count
        assert [problem.code for problem in context.problems] == [*codes, "requirements-incomplete"]
