"""The steps of a run share Git's output, and none of it goes stale."""

import shutil

from contract.git.repositories import Home, WorkTree

from lockwarden.core.values import Client
from lockwarden.core.workspace.baseline.committed_roots import CommittedRoots
from lockwarden.core.workspace.git.listing import list_tracked_paths
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.sharing import MAX_SHARED_REPOSITORIES, share_git_results
from lockwarden.core.workspace.layout.roots import RepositoryModel


def list_index(repository: Repository) -> list[bytes]:
    return sorted(filter(None, list_tracked_paths(repository.git)))


def test_next_run_sees_a_commit_and_a_branch_switch(work: WorkTree) -> None:
    work.write("a", b"")
    work.commit()
    with share_git_results():
        first = work.repository()
        assert (list_index(first), first.resolve_commit("HEAD").ref) == ([b"a"], "refs/heads/main")

    work.git("switch", "-c", "topic")
    with share_git_results():
        assert work.repository().resolve_commit("HEAD").ref == "refs/heads/topic"

    work.write("b\tc", b"")
    work.commit()
    assert list_index(first) == [b"a", b"b\tc"]
    with share_git_results():
        assert list_index(work.repository()) == [b"a", b"b\tc"]


def test_later_step_sees_a_file_that_the_run_wrote(work: WorkTree) -> None:
    with share_git_results():
        assert not work.repository().list_current_files(bool)
        work.write("a", b"")
        assert work.repository().list_current_files(bool) == {b"a"}


def test_temporary_index_of_a_commit_has_its_own_listing(work: WorkTree) -> None:
    work.write("a", b"")
    work.commit()
    index = shutil.copy(work.folder / ".git/index", work.folder / ".git/next-index")
    work.git("mv", "a", "b")
    with share_git_results():
        assert list_index(work.repository()) == [b"b"]
        assert list_index(open_repository(work.folder, work.environ | {"GIT_INDEX_FILE": str(index)})) == [b"a"]


def render_backend(host: str) -> bytes:
    return f'terraform {{\n  cloud {{\n    hostname = "{host}"\n  }}\n}}\n'.encode()


def test_steps_share_a_committed_root_only_for_the_same_commit_client_and_environment(work: WorkTree) -> None:
    work.write("app/main.tf", b"terraform {\n  cloud {}\n}\n")
    work.write("other/main.tf", render_backend("other.test"))
    first = work.commit()
    work.write("app/main.tf", render_backend("terraform.test"))
    work.write("app/main.tofu", render_backend("tofu.test"))
    second = work.commit()

    def read_host(root: str, commit: str, client: Client = Client.TERRAFORM, default: str = "one.test") -> str:
        step = CommittedRoots(RepositoryModel({}, None), {"TF_CLOUD_HOSTNAME": default})
        return step.read(work.folder / root, client, work.repository(), commit).backend_host

    with share_git_results():
        assert read_host("app", first) == "one.test"
        assert read_host("app", first, default="two.test") == "two.test"
        assert read_host("other", first) == "other.test"
        assert read_host("app", second) == "terraform.test"
        assert read_host("app", second, Client.OPENTOFU) == "tofu.test"


def test_only_a_few_repositories_are_kept_in_memory(home: Home) -> None:
    trees = [home.init(str(number)) for number in range(MAX_SHARED_REPOSITORIES + 1)]
    with share_git_results():
        assert [tree.repository().root for tree in trees] == [tree.folder for tree in trees]
        is_shared = [tree.repository().git.reader is tree.repository().git.reader for tree in trees]
    assert is_shared == [True] * MAX_SHARED_REPOSITORIES + [False]
