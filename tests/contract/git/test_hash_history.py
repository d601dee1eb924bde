"""Which commit added a hash to a lock file."""

from datetime import UTC, datetime
from unittest.mock import patch

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.terraform.lockfile import hash_search
from lockwarden.core.values import Hash, ProviderAddress
from lockwarden.core.workspace import hash_history
from lockwarden.core.workspace.git import executable
from lockwarden.core.workspace.hash_history import LockedHashAt, find_hash_commits

WIDGET = ProviderAddress.parse("registry.opentofu.org/acme/widget")
GOOD, BAD, OTHER = (f"zh:{digit * 64}" for digit in "abc")
DEV = f"dev/{LOCK}"


def ask(path: str = DEV) -> LockedHashAt:
    return LockedHashAt(path.encode(), WIDGET, Hash(BAD))


def blame(work: WorkTree, path: str = DEV) -> str | None:
    commit = find_hash_commits(work.repository().git, [ask(path)]).get(ask(path))
    return commit and commit.id


def lock(work: WorkTree, *hashes: str, path: str = DEV) -> str:
    work.write(path, lock_text(*hashes))
    return work.commit()


def test_commit_has_its_date_author_and_subject(work: WorkTree) -> None:
    lock(work, GOOD)
    work.write(DEV, lock_text(GOOD, BAD))
    subject = f"commit {'0' * 40} "  # It must not pass for the next commit.
    work.git("commit", "-am", subject + "1", "--author=Mallory Ü <m@example.test>", "--date=2026-03-04T23:30:00-02:00")
    (commit,) = find_hash_commits(work.repository().git, [ask()]).values()
    assert commit.id == work.git("rev-parse", "HEAD")
    assert (commit.author, commit.subject) == ("Mallory Ü <m@example.test>", subject + "1")
    assert commit.authored == datetime(2026, 3, 5, 1, 30, tzinfo=UTC)


def test_later_edits_add_nothing(work: WorkTree) -> None:
    planted = lock(work, GOOD, BAD)
    for text in (b"<<<<<<< ours\n" + lock_text(BAD), lock_text(OTHER, BAD).replace(b"\n", b"\r\n")):
        work.write(DEV, text)
        work.commit()
    lock(work, BAD, path=f"prod/{LOCK}")
    assert blame(work) == planted


def test_comment_or_another_provider_does_not_lock_the_hash(work: WorkTree) -> None:
    work.write(DEV, lock_text(GOOD) + lock_text(BAD, name="gauge") + f"# {BAD}\n".encode())
    work.commit()
    assert lock(work, GOOD, BAD) == blame(work)


def test_block_in_a_comment_does_not_lock_the_hash(work: WorkTree) -> None:
    work.write(DEV, b"/*\n" + lock_text(BAD) + lock_text(GOOD, name="gauge") + b"*/\n" + lock_text(GOOD))
    work.commit()
    assert lock(work, GOOD, BAD) == blame(work)


def test_other_spelling_of_a_hash_or_an_address_adds_nothing(work: WorkTree) -> None:
    planted = lock(work, GOOD, BAD)
    for old, new in ((b"zh:b", b"zh:\\u0062"), (b"/widget", b"/\\u0077idget"), (b"provider ", b"provider\t")):
        work.write(DEV, b"# Header\n" + lock_text(GOOD, BAD).replace(old, new))
        work.commit()
    lock(work, BAD)
    assert blame(work) == planted


def test_upgrades_of_other_providers_are_neither_parsed_nor_read_one_by_one(work: WorkTree) -> None:
    def upgrade(number: int, *hashes: str) -> str:
        work.write(DEV, lock_text(name="gauge", version=f"7.{number}.0") + lock_text(*hashes))
        return work.commit()

    upgrade(0, GOOD, BAD)
    upgrade(1, GOOD)
    planted, *_ = (upgrade(number, GOOD, BAD) for number in range(2, 16))

    with (
        patch.object(hash_search, "read_entries", wraps=hash_search.read_entries) as parses,
        patch.object(hash_history, "read_object", wraps=hash_history.read_object) as single_reads,
    ):
        assert blame(work) == planted
    # Only the version without the hash is parsed in full.
    assert sum(b"gauge" in call.args[0] for call in parses.call_args_list) == 1
    assert single_reads.call_count == 2


def test_hash_that_returns_belongs_to_the_last_addition(work: WorkTree) -> None:
    lock(work, GOOD, BAD)
    lock(work, GOOD)
    assert lock(work, GOOD, BAD) == blame(work)


def test_uncommitted_hash_has_no_commit(work: WorkTree) -> None:
    assert blame(work) is None
    lock(work, GOOD, BAD)
    lock(work, GOOD)
    work.write(DEV, lock_text(GOOD, BAD))
    assert blame(work) is None
    assert blame(work, f"new/{LOCK}") is None


@pytest.mark.parametrize("is_planted_in_merge", [False, True])
def test_merge_is_named_only_if_neither_side_had_the_hash(work: WorkTree, is_planted_in_merge: bool) -> None:
    lock(work, GOOD)
    work.git("checkout", "-b", "side")
    side = lock(work, OTHER) if is_planted_in_merge else lock(work, GOOD, BAD)
    work.git("checkout", "main")
    lock(work, GOOD, OTHER)
    work.git("merge", "side", expected=None)
    merge = lock(work, GOOD, OTHER, BAD)
    assert blame(work) == (merge if is_planted_in_merge else side)


@pytest.mark.parametrize("is_move", [True, False])
def test_deleted_file_explains_a_hash_only_in_a_new_one(work: WorkTree, is_move: bool) -> None:
    if not is_move:
        lock(work, GOOD)
    planted = lock(work, GOOD, BAD, path=f"old/{LOCK}")
    work.git("rm", "-r", "old")
    last = lock(work, OTHER, BAD)
    assert blame(work) == (planted if is_move else last)


def test_moved_roots_keep_their_own_history(work: WorkTree) -> None:
    planted = {root: lock(work, GOOD, BAD, path=f"{root}/{LOCK}") for root in ("dev", "prod")}
    (work.folder / "envs").mkdir()
    work.git("mv", "dev", "prod", "envs")
    work.commit()
    assert {root: blame(work, f"envs/{root}/{LOCK}") for root in planted} == planted

    work.git("mv", "envs/dev", "one")
    work.git("mv", "envs/prod", "two")
    work.commit()
    assert blame(work, f"one/{LOCK}") is None, "either root may have moved there"


@pytest.mark.parametrize(
    ("option", "is_found"), [("--depth=2", False), ("--depth=3", True), ("--filter=blob:none", False)]
)
def test_missing_history_blames_nobody(home: Home, work: WorkTree, option: str, is_found: bool) -> None:
    lock(work, GOOD)
    lock(work, GOOD, OTHER)
    planted = lock(work, GOOD, BAD)
    lock(work, GOOD, BAD, OTHER)
    work.git("config", "uploadpack.allowFilter", "true")
    assert blame(home.clone(work.folder, "clone", option)) == (planted if is_found else None)


def test_old_hashes_of_many_roots_take_a_fixed_number_of_processes(work: WorkTree, monkeypatch) -> None:
    monkeypatch.setattr(hash_history, "_DEPTHS", (1, 100))
    paths = [f"root{number}/{LOCK}" for number in range(50)]
    for path in paths:
        work.write(path, lock_text(GOOD, BAD))
    planted = work.commit()
    lock(work, GOOD)
    git = work.repository().git
    with patch.object(executable, "run_git_process", wraps=executable.run_git_process) as processes:
        found = find_hash_commits(git, list(map(ask, paths)))
    assert [found[ask(path)].id for path in paths] == [planted] * len(paths)
    assert processes.call_count <= 4
