"""Appending approval records and saving the approvals file."""

import os
import subprocess
from datetime import date, datetime, timedelta, timezone
from pathlib import Path

import pytest
from builders.sample_approval import APPROVAL, BLOCK, FINGERPRINT, H1
from builders.tables import table
from msgspec.structs import replace
from servers.terraform import require_terraform

from lockwarden.core.trust.approvals.append import append_approval, append_approvals
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, NO_APPROVALS, Approval
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values.errors import ApprovalsError, FileChangedError, OwnFileEditError, SaveError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.workspace.files.approvals_files import load_local_approvals, locate_approvals, save_approvals

ZH = Hash("zh:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855")


def test_record_is_appended_after_blank_line() -> None:
    old = b"# ours, in our own form\n" + BLOCK.replace("  ", "\t").encode()
    data = append_approval(read_approvals(old, path="p"), APPROVAL)
    assert data == old + b"\n" + BLOCK.encode()


def test_new_file_has_header_comment() -> None:
    lines = append_approval(NO_APPROVALS, APPROVAL).decode().splitlines(keepends=True)
    assert lines[0].startswith("# ")
    assert "".join(lines[2:]) == "\n" + BLOCK


def test_unset_fields_are_omitted() -> None:
    data = append_approval(NO_APPROVALS, replace(APPROVAL, signers=(), until=None))
    assert b"signed_by" not in data
    assert b"until" not in data


def test_timestamp_is_written_in_utc_seconds() -> None:
    at = datetime(2026, 11, 28, 7, 0, 0, 123456, tzinfo=timezone(timedelta(hours=2)))
    assert b'at        = "2026-11-28T05:00:00Z"' in append_approval(NO_APPROVALS, replace(APPROVAL, at=at))


def test_multiple_hashes_are_written_one_per_line() -> None:
    data = append_approval(NO_APPROVALS, replace(APPROVAL, hashes=frozenset({ZH, H1})))
    assert f'  hashes = [\n    "{H1}",\n    "{ZH}",\n  ]\n'.encode() in data


@pytest.mark.parametrize("hashes", [{H1}, {H1, ZH}])
@pytest.mark.integration
def test_output_matches_terraform_fmt(hashes: set[Hash]) -> None:
    data = append_approval(NO_APPROVALS, replace(APPROVAL, hashes=frozenset(hashes), reason='"${x}"\nthen %{y}'))
    result = subprocess.run([require_terraform(), "fmt", "-"], input=data, capture_output=True, timeout=60)
    assert (result.returncode, result.stdout) == (0, data), result.stderr


@table(
    "approval",
    [
        replace(APPROVAL, hashes=frozenset()),
        replace(APPROVAL, hashes=frozenset({Hash("h1:short")})),
        replace(APPROVAL, reason=""),
        replace(APPROVAL, until=date(2026, 1, 1)),
        replace(APPROVAL, signers=("89ABCDEF01234567",)),
        replace(APPROVAL, signers=(FINGERPRINT.lower(),)),
        replace(APPROVAL, by="\udc80"),
    ],
    ids=["no hash", "a useless hash", "no reason", "over already", "a key ID", "small letters", "no text"],
)
def test_record_that_does_not_round_trip_is_rejected(approval: Approval) -> None:
    with pytest.raises(OwnFileEditError, match=r"\.lockwarden/approvals\.hcl"):
        append_approval(NO_APPROVALS, approval)


@pytest.fixture
def lock_file(tmp_path: Path) -> Path:
    directory = tmp_path / "repository" / "infra"
    directory.mkdir(parents=True)
    return directory / ".terraform.lock.hcl"


def test_file_is_at_repository_root_or_next_to_lock_file(lock_file: Path) -> None:
    root = lock_file.parent.parent
    assert locate_approvals(lock_file, root=root) == root / ".lockwarden" / "approvals.hcl"
    assert locate_approvals(lock_file, root=None) == lock_file.parent / ".lockwarden" / "approvals.hcl"


def test_saved_records_round_trip(lock_file: Path) -> None:
    path = locate_approvals(lock_file, root=None)
    before = load_local_approvals(lock_file, root=None).approvals
    assert before == NO_APPROVALS
    save_approvals(path, append_approval(before, APPROVAL), before=before)
    once = load_local_approvals(lock_file, root=None).approvals
    assert once.records == (replace(APPROVAL, path=APPROVALS_FILE, line=4),)
    save_approvals(path, append_approval(once, APPROVAL), before=once)
    assert len(load_local_approvals(lock_file, root=None).approvals.records) == 2
    assert [entry.name for entry in path.parent.iterdir()] == ["approvals.hcl"]


def test_concurrent_change_is_not_overwritten(lock_file: Path) -> None:
    path = locate_approvals(lock_file, root=None)
    path.parent.mkdir()
    path.write_bytes(b"# ours\n")
    before = load_local_approvals(lock_file, root=None).approvals
    path.write_bytes(b"# theirs\n")
    for old in (before, NO_APPROVALS):
        with pytest.raises(FileChangedError):
            save_approvals(path, append_approval(old, APPROVAL), before=old)
    assert path.read_bytes() == b"# theirs\n"


class TestUnsafePaths:
    def test_symlinked_directory_is_not_read_or_written(self, lock_file: Path, tmp_path: Path) -> None:
        target = tmp_path / "elsewhere"
        target.mkdir()
        (target / "approvals.hcl").write_bytes(b"")
        (lock_file.parent / ".lockwarden").symlink_to(target)
        with pytest.raises(ApprovalsError, match="directory is a symlink"):
            load_local_approvals(lock_file, root=None)
        with pytest.raises(SaveError, match="symlink"):
            save_approvals(locate_approvals(lock_file, root=None), b"# x\n", before=NO_APPROVALS)
        assert (target / "approvals.hcl").read_bytes() == b""

    @pytest.mark.parametrize("kind", ["link", "folder", "pipe"])
    def test_non_regular_file_is_rejected(self, lock_file: Path, kind: str) -> None:
        path = locate_approvals(lock_file, root=None)
        path.parent.mkdir()
        match kind:
            case "link":
                path.symlink_to("/etc/passwd")
            case "folder":
                path.mkdir()
            case _:
                os.mkfifo(path)
        with pytest.raises(
            ApprovalsError, match={"link": "symlink", "folder": "directory", "pipe": "regular file"}[kind]
        ) as caught:
            load_local_approvals(lock_file, root=None)
        assert caught.value.path == APPROVALS_FILE

    def test_file_at_the_directory_path_is_not_overwritten(self, lock_file: Path) -> None:
        (lock_file.parent / ".lockwarden").write_bytes(b"mine")
        assert load_local_approvals(lock_file, root=None).approvals == NO_APPROVALS
        with pytest.raises(SaveError, match="cannot create"):
            save_approvals(locate_approvals(lock_file, root=None), b"# x\n", before=NO_APPROVALS)
        assert (lock_file.parent / ".lockwarden").read_bytes() == b"mine"


def test_several_records_are_appended_in_order() -> None:
    second = replace(APPROVAL, reason="patched")
    data = append_approvals(read_approvals(BLOCK.encode(), path="p"), [APPROVAL, second])
    assert data.decode() == "\n".join([BLOCK, BLOCK, BLOCK.replace(APPROVAL.reason, "patched")])


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
@pytest.mark.parametrize("first", ["", BLOCK + "\n"])
def test_record_goes_before_the_next_provider_and_its_comment(first: str, line_end: str) -> None:
    following = "# Ticket 7\n" + BLOCK.replace("widget", "zephyr")
    before = read_approvals((first + following).replace("\n", line_end).encode(), path=APPROVALS_FILE)
    assert append_approval(before, APPROVAL).decode() == f"{first}{BLOCK}\n{following}".replace("\n", line_end)


def test_record_goes_last_if_its_place_is_inside_a_comment() -> None:
    text = "/*\n*/ " + BLOCK.replace("widget", "zephyr")
    assert append_approval(read_approvals(text.encode(), path=APPROVALS_FILE), APPROVAL).decode() == f"{text}\n{BLOCK}"


def test_record_can_go_before_the_first_line_of_a_file_with_a_byte_order_mark() -> None:
    later = BLOCK.replace(str(APPROVAL.address), "zz.example.test/acme/widget")
    data = append_approval(read_approvals(later.encode("utf-8-sig"), path="p"), APPROVAL)
    assert data == f"{BLOCK}\n{later}".encode("utf-8-sig")
