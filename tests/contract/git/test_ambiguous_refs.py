"""Tests for resolving revisions to full ref names and rejecting ambiguous ones."""

import hashlib
from pathlib import Path

import pytest
from builders.tables import table
from contract.git.repositories import Home, WorkTree

from lockwarden.core.values.errors import UnknownRevisionError


def expect_ambiguous(work: WorkTree, name: str) -> UnknownRevisionError:
    with pytest.raises(UnknownRevisionError) as caught:
        work.repository().resolve(name)
    assert caught.value.code == "ambiguous-revision"
    assert caught.value.hint
    return caught.value


@pytest.fixture
def clone(home: Home, work: WorkTree) -> WorkTree:
    """A clone whose `refs/remotes/origin/main` is behind its own branch."""
    work.commit("first")
    work.commit("base")
    cloned = home.clone(work.folder, "clone")
    cloned.git("config", "user.name", "Eve")
    cloned.git("config", "user.email", "eve@example.test")
    cloned.git("switch", "--quiet", "--create", "change")
    cloned.commit("the change")
    return cloned


def get_base_commit(clone: WorkTree) -> str:
    return clone.git("rev-parse", "refs/remotes/origin/main")


@pytest.mark.parametrize(
    "planted",
    ["refs/tags/origin/main", "refs/heads/origin/main", "refs/origin/main", "refs/remotes/origin/main/HEAD"],
)
def test_ref_shadowing_base_is_ambiguous(clone: WorkTree, planted: str) -> None:
    commit = get_base_commit(clone)
    if planted.startswith("refs/remotes/origin/main/"):
        clone.git("update-ref", "-d", "refs/remotes/origin/main")  # a ref cannot also be a ref directory
        clone.git("update-ref", planted, "HEAD")
        error = expect_ambiguous(clone, "origin/main")
        assert planted in error.message
        return
    clone.git("update-ref", planted, "HEAD")
    for name in ("origin/main", "origin/main~1", "origin/main^", "origin/main^{commit}"):
        error = expect_ambiguous(clone, name)
        assert f"{planted} ({clone.git('rev-parse', 'HEAD')[:12]})" in error.message
        assert f"refs/remotes/origin/main ({commit[:12]})" in error.message
        assert "refs/remotes/origin/main" in error.hint
    revision = clone.repository().resolve("refs/remotes/origin/main")
    assert (revision.id, revision.ref) == (commit, "refs/remotes/origin/main")
    assert clone.repository().resolve("refs/remotes/origin/main~1").subject == "first"


def test_refs_to_same_commit_are_not_ambiguous(clone: WorkTree) -> None:
    clone.git("tag", "-a", "-m", "annotated", "origin/main", get_base_commit(clone))
    assert clone.repository().resolve("origin/main").id == get_base_commit(clone)
    assert clone.repository().resolve("origin/main~1").subject == "first"
    clone.git("tag", "main", "main")
    expect_ambiguous(clone, "main@{0}")  # their reflogs differ


@pytest.fixture
def tracking_clone(clone: WorkTree) -> WorkTree:
    """The clone with an upstream branch and a FETCH_HEAD."""
    clone.git("branch", "--quiet", "--set-upstream-to=origin/main")
    clone.git("fetch", "--quiet", "origin", "main")
    return clone


@table(
    ("name", "ref"),
    [
        ("origin/main", "refs/remotes/origin/main"),
        ("remotes/origin/main", "refs/remotes/origin/main"),
        ("origin/main~1", "refs/remotes/origin/main~1"),
        ("HEAD", "refs/heads/change"),
        ("@", "refs/heads/change"),
        ("HEAD^", "refs/heads/change^"),
        ("change@{upstream}", "refs/remotes/origin/main"),
        ("@{u}", "refs/remotes/origin/main"),
        ("HEAD@{u}", "refs/remotes/origin/main"),
        ("@{-1}", "refs/heads/main"),
        ("origin", "refs/remotes/origin/HEAD"),
        ("main", "refs/heads/main"),
        ("main@{0}", "refs/heads/main@{0}"),
        ("FETCH_HEAD", "FETCH_HEAD"),
    ],
)
def test_revision_resolves_to_full_ref(tracking_clone: WorkTree, name: str, ref: str) -> None:
    assert tracking_clone.repository().resolve(name).ref == ref


def test_commit_id_has_no_ref(clone: WorkTree) -> None:
    id_ = get_base_commit(clone)
    clone.git("tag", id_, "HEAD")  # as in Git, a full object ID takes precedence
    for name in (id_, id_[:12], f"{id_}~1"):
        assert clone.repository().resolve(name).ref == ""
    assert clone.repository().resolve(id_).id == id_
    assert (
        clone.repository().find_merge_base(clone.repository().resolve("origin/main")).ref == "refs/remotes/origin/main"
    )


@pytest.mark.parametrize("kind", ["tags", "heads"])
def test_short_id_shadowed_by_ref_is_ambiguous(clone: WorkTree, kind: str) -> None:
    short = get_base_commit(clone)[:9]
    for name in (short, f"v1-3-g{short}"):
        clone.git("update-ref", f"refs/{kind}/{name}", "HEAD")
        error = expect_ambiguous(clone, name)
        assert get_base_commit(clone) in error.message
        assert f"refs/{kind}/{name}" in error.message


def test_tag_cannot_impersonate_unfetched_branch(clone: WorkTree) -> None:
    clone.git("update-ref", "-d", "refs/remotes/origin/main")
    for name in ("origin/main", "remotes/origin/main", "refs/remotes/origin/main", "heads/main", "FETCH_HEAD"):
        clone.git("update-ref", f"refs/tags/{name}", "HEAD")
    clone.git("branch", "--quiet", "--delete", "--force", "main")
    for name in ("origin/main", "remotes/origin/main", "refs/remotes/origin/main", "heads/main", "FETCH_HEAD"):
        assert f"refs/tags/{name}" in expect_ambiguous(clone, name).message


def test_tag_cannot_impersonate_remote_only_branch(clone: WorkTree) -> None:
    clone.git("branch", "--quiet", "--delete", "--force", "main")
    clone.git("tag", "main")
    assert "refs/tags/main" in expect_ambiguous(clone, "main").message
    clone.git("tag", "v1")
    assert clone.repository().resolve("v1").ref == "refs/tags/v1"


def test_head_is_never_ambiguous_but_fetch_head_can_be(clone: WorkTree) -> None:
    clone.git("fetch", "--quiet", "origin", "main")
    for name in ("HEAD", "FETCH_HEAD"):
        clone.git("update-ref", f"refs/tags/{name}", "HEAD~1")
        clone.git("update-ref", f"refs/heads/{name}", "HEAD~2")
    assert clone.repository().resolve("HEAD").subject == "the change"
    assert clone.repository().resolve("HEAD^").id == get_base_commit(clone)
    assert "refs/tags/FETCH_HEAD" in expect_ambiguous(clone, "FETCH_HEAD").message


def test_unanchored_message_search_is_rejected(clone: WorkTree) -> None:
    assert "any commit" in expect_ambiguous(clone, ":/base").message
    assert clone.repository().resolve("refs/remotes/origin/main^{/first}").subject == "first"


def test_replace_refs_and_grafts_are_ignored(clone: WorkTree) -> None:
    first, main = clone.git("rev-parse", "origin/main~1"), get_base_commit(clone)
    clone.git("replace", main, clone.git("rev-parse", "HEAD"))
    directory = clone.folder / ".git" / "info"
    directory.mkdir(exist_ok=True)
    (directory / "grafts").write_text(f"{main}\n")
    repository = clone.repository()
    assert repository.resolve("origin/main").id == main
    assert repository.resolve("origin/main").subject == "base"
    assert repository.resolve("origin/main~1").id == first


def test_forged_commit_graph_is_ignored(clone: WorkTree) -> None:
    """The forged graph makes the change a parent of the base, so HEAD~2 resolves to HEAD."""
    first, main, change = clone.git("rev-parse", "HEAD~2", "origin/main", "HEAD").split()
    clone.git("commit-graph", "write", "--reachable")
    set_parent(clone.folder / ".git" / "objects" / "info" / "commit-graph", main, change)
    assert clone.git("rev-parse", "HEAD~2") == change  # plain Git trusts the graph
    repository = clone.repository()
    assert repository.resolve("HEAD~2").id == first
    clone.git(
        "update-ref", "refs/remotes/origin/main", clone.git("commit-tree", "-p", first, "-m", "on", "HEAD^{tree}")
    )
    assert repository.find_merge_base(repository.resolve_commit("origin/main")).id == first


def set_parent(graph: Path, commit: str, parent: str) -> None:
    """Change a commit's parent in a commit-graph file. See gitformat-commit-graph(5)."""
    data = bytearray(graph.read_bytes())
    table = range(8, 8 + 12 * data[6], 12)
    chunks = {bytes(data[at : at + 4]): int.from_bytes(data[at + 4 : at + 12]) for at in table}
    ids, commit_data = chunks[b"OIDL"], chunks[b"CDAT"]

    def position(id_: str) -> int:
        return (data.index(bytes.fromhex(id_), ids) - ids) // 20

    offset = commit_data + 36 * position(commit) + 20
    data[offset : offset + 4] = position(parent).to_bytes(4)
    data[-20:] = hashlib.sha1(data[:-20], usedforsecurity=False).digest()
    graph.chmod(0o600)
    graph.write_bytes(data)
