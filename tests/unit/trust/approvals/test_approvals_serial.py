"""Setting the approvals file's serial number without changing its other content."""

import os
from pathlib import Path

import pytest
from builders.sample_approval import APPROVAL, BLOCK

from lockwarden.core.trust.approvals.append import HEADER, append_approval
from lockwarden.core.trust.approvals.model import NO_APPROVALS
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.approvals.serial import set_serial
from lockwarden.core.values.errors import InputError, OwnFileEditError
from lockwarden.core.workspace.files.approvals_signing import prepare_signing

FIRST = HEADER + '\ndocument {\n  serial = 1\n  signer = "ada@example.test"\n}\n\n' + BLOCK


def with_serial(text: str, serial: int, signer: str = "ada@example.test") -> str:
    return set_serial(read_approvals(text.encode(), path="p"), serial, signer).decode()


def test_document_block_is_inserted_before_records() -> None:
    assert with_serial(HEADER + "\n" + BLOCK, 1) == FIRST
    assert with_serial(BLOCK, 1, "") == "document {\n  serial = 1\n}\n\n" + BLOCK


def test_document_block_is_updated_in_place() -> None:
    assert with_serial(FIRST, 2, "bob@example.test") == FIRST.replace("= 1", "= 2").replace("ada@", "bob@", 1)
    assert with_serial(FIRST, 2, "") == FIRST.replace("= 1", "= 2").replace('  signer = "ada@example.test"\n', "")


def test_appending_record_keeps_serial() -> None:
    data = append_approval(read_approvals(FIRST.encode(), path="p"), APPROVAL)
    assert data.decode() == FIRST + "\n" + BLOCK
    assert read_approvals(data, path="p").serial == 1


def test_crlf_line_endings_are_preserved() -> None:
    text = (HEADER + "\n" + BLOCK).replace("\n", "\r\n")
    once = with_serial(text, 1)
    assert once == FIRST.replace("\n", "\r\n")
    assert with_serial(once, 2) == FIRST.replace("= 1", "= 2").replace("\n", "\r\n")


def test_comment_only_file_accepts_serial() -> None:
    """Signing a file with no records revokes all approvals."""
    assert with_serial("# none any more", 3, "").startswith("document")


def test_block_with_a_comment_is_not_edited() -> None:
    with pytest.raises(OwnFileEditError, match="cannot set `serial = 2`"):
        with_serial(FIRST.replace("  serial = 1", "  # not yet\n  serial = 1"), 2)


def test_invalid_signer_is_rejected() -> None:
    with pytest.raises(OwnFileEditError, match="`signer`"):
        with_serial(BLOCK, 1, "a\u202eb")
    assert set_serial(NO_APPROVALS, 1, "") == b"document {\n  serial = 1\n}\n\n"


def test_serial_near_maximum_must_be_explicit(tmp_path: Path) -> None:
    """The file's author controls the serial and could otherwise make the signer exhaust its range."""
    path = tmp_path / ".lockwarden" / "approvals.hcl"
    path.parent.mkdir()
    path.write_text("document {\n  serial = 999999999999998\n}\n")

    def next_serial(serial: int) -> int:
        environ = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
        return prepare_signing(str(tmp_path), serial=serial, signer="ada@example.test", environ=environ).serial

    with pytest.raises(InputError, match="999999999999998"):
        next_serial(0)
    assert next_serial(999999999999999) == 999999999999999
    path.write_text("document {\n  serial = 7\n}\n")
    assert next_serial(0) == 8


@pytest.mark.parametrize("text", [BLOCK, FIRST, FIRST.removeprefix(HEADER + "\n")])
def test_byte_order_mark_stays_in_front(text: str) -> None:
    assert with_serial("\ufeff" + text, 2) == "\ufeff" + with_serial(text, 2)
