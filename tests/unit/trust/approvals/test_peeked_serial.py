"""The replay guard skips a file by its peeked serial, which must therefore never differ from the parsed one."""

import pytest

from lockwarden.core.trust.approvals.read import peek_serial, read_approvals
from lockwarden.core.trust.approvals.serial import set_serial
from lockwarden.core.values.errors import ApprovalsError

LOW, HIGH = b"document {\n  serial = 1\n}\n", b"document {\n  serial = 12\n}\n"


@pytest.mark.parametrize("start", ["", "# Approved hashes.\n\n", "// Für alle.\r\n\r\n", "# /*\n", "# \u2028/*\n"])
@pytest.mark.parametrize("signer", ["", "ada@example.test"])
def test_file_from_approve_sign_needs_no_parsing(start: str, signer: str) -> None:
    assert peek_serial(set_serial(read_approvals(start.encode(), path="a"), 12, signer)) == 12


@pytest.mark.parametrize(
    "data",
    [
        b"/*\n" + LOW + b"*/\n" + HIGH,
        b"# document {\n#  serial = 1\n" + HIGH,
        b"document {\n  # serial = 1\n  serial = 12\n}\n",
        b'document {\n  signer = "serial = 1"\n  serial = 12\n}\n',
    ],
)
def test_text_that_looks_like_a_serial_is_not_taken(data: bytes) -> None:
    assert read_approvals(data, path="a").serial == 12
    assert peek_serial(data) in (None, 12)


@pytest.mark.parametrize("data", [LOW + HIGH, b"document {\n  serial = 1\n  serial = 12\n}\n"])
def test_later_serial_cannot_replace_the_first(data: bytes) -> None:
    with pytest.raises(ApprovalsError):
        read_approvals(data, path="a")
