"""Finding repositories from directories, glob patterns and list files."""

from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.extras.organisation.repositories import RepositoryRef, find_repositories, split_revision
from lockwarden.core.values.errors import InputError


def make_clone(directory: Path) -> Path:
    (directory / ".git").mkdir(parents=True)
    return directory


def make_bare_clone(directory: Path) -> Path:
    for name in ("objects", "refs"):
        (directory / name).mkdir(parents=True)
    (directory / "HEAD").write_text("ref: refs/heads/main\n")
    return directory


def summarize(refs: tuple[RepositoryRef, ...]) -> list[tuple[str, str, str]]:
    return [(ref.name, ref.revision, "" if ref.problem is None else str(ref.problem.code)) for ref in refs]


@table(
    ("text", "expected"),
    [
        ("payments", ("payments", "")),
        ("payments@main", ("payments", "main")),
        ("team/payments@refs/heads/a@b", ("team/payments@refs/heads/a", "b")),
        ("payments@main@{yesterday}", ("payments", "main@{yesterday}")),
        ("payments@@{upstream}", ("payments", "@{upstream}")),
        ("odd@name@", ("odd@name", "")),
        ("@main", ("", "main")),
    ],
)
def test_revision_splits_at_last_at_sign(text: str, expected: tuple[str, str]) -> None:
    assert split_revision(text) == expected


def test_search_stops_at_clones_and_reports_symlinks(tmp_path: Path) -> None:
    make_clone(tmp_path / "all" / "b" / "one")
    make_clone(tmp_path / "all" / "b" / "one" / "nested")
    make_bare_clone(tmp_path / "all" / "a" / "two.git")
    make_clone(tmp_path / "outside")
    (tmp_path / "all" / "b" / "link").symlink_to(tmp_path / "outside")
    (tmp_path / "all" / "b" / "file").symlink_to(tmp_path / "outside" / "no")
    (tmp_path / "all" / "b" / "circle").symlink_to("circle")
    (tmp_path / "all" / "empty").mkdir()
    refs = find_repositories(["all"], directory=tmp_path)
    assert summarize(refs) == [("a/two.git", "", ""), ("b/link", "", "repository-is-a-link"), ("b/one", "", "")]
    assert summarize(find_repositories(["all/empty"], directory=tmp_path)) == [("all/empty", "", "repository-missing")]


def test_glob_finds_repositories_without_following_symlinks(tmp_path: Path) -> None:
    make_clone(tmp_path / "a" / "infra")
    make_clone(tmp_path / "b" / "infra")
    (tmp_path / "b" / "readme").write_text("")
    (tmp_path / "c").symlink_to(tmp_path / "a")
    refs = find_repositories(["*/infra", "[ab]", "c*"], directory=tmp_path)
    assert summarize(refs) == [("a/infra", "", ""), ("b/infra", "", ""), ("c", "", "repository-is-a-link")]
    # Following an intermediate symlink would let one clone pose as another repository.
    make_clone(tmp_path / "all" / "team" / "infra" / "live")
    make_clone(tmp_path / "all" / "evil")
    (tmp_path / "all" / "evil" / "infra").symlink_to(tmp_path / "all" / "team" / "infra")
    refs = find_repositories(["all/*/infra/live"], directory=tmp_path)
    assert summarize(refs) == [("all/evil/infra", "", "repository-is-a-link"), ("all/team/infra/live", "", "")]
    (tmp_path / "mine").symlink_to(tmp_path / "all")
    assert summarize(find_repositories(["mine/t*/infra/live"], directory=tmp_path)) == [
        ("mine/team/infra/live", "", "")
    ]


def test_same_named_repositories_are_distinct_and_deduplicated(tmp_path: Path) -> None:
    for number in range(300):
        make_clone(tmp_path / f"list{number}" / "infra")
        (tmp_path / f"list{number}" / "all.txt").write_text("infra\ninfra\ninfra@main\n")
    refs = find_repositories([f"list{number}/all.txt" for number in range(300)], directory=tmp_path)
    assert len(refs) == 600
    assert len({(ref.name, ref.revision) for ref in refs}) == 600
    assert refs[0].name == str(tmp_path / "list0" / "infra")


def test_list_file_resolves_normal_bare_and_missing_clones(tmp_path: Path) -> None:
    make_clone(tmp_path / "clones" / "one")
    make_bare_clone(tmp_path / "clones" / "two.git")
    (tmp_path / "clones" / "three").mkdir()
    (tmp_path / "own.txt").write_text("# ours\n\n one@v1 \none\ntwo\nthree\nfour\n")
    refs = find_repositories(["own.txt"], directory=tmp_path, clones=tmp_path / "clones")
    assert summarize(refs) == [
        ("one", "v1", ""),
        ("one", "", ""),
        ("two", "", ""),
        ("three", "", "repository-missing"),
        ("four", "", "repository-missing"),
    ]
    assert refs[2].directory == (tmp_path / "clones" / "two.git").resolve()
    assert refs[4].problem is not None
    assert refs[4].problem.message.endswith("(own.txt:7)")


@pytest.mark.parametrize("line", ["@main", "a\x1b[2Jb", "a\0b"])
def test_invalid_list_entry_reports_line(tmp_path: Path, line: str) -> None:
    (tmp_path / "own.txt").write_text(f"one\n{line}\n")
    with pytest.raises(InputError, match=r"own\.txt:2: “.*”"):
        find_repositories(["own.txt"], directory=tmp_path)


def test_dot_uses_directory_name(tmp_path: Path) -> None:
    assert summarize(find_repositories(["."], directory=make_clone(tmp_path / "payments"))) == [("payments", "", "")]
    with pytest.raises(InputError, match="empty"):
        find_repositories([""], directory=tmp_path)
