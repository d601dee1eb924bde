"""Line ending normalization."""

import pytest

from lockwarden.core.values.text.line_ends import convert_crlf_to_lf


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        (b"one\r\ntwo\r\n", b"one\ntwo\n"),
        (b"one\ntwo\r\n", b"one\ntwo\n"),
        (b"one\rtwo", b"one\rtwo"),
        (b"one\r\r\n", b"one\r\n"),
        (b"", b""),
    ],
)
def test_only_crlf_is_converted(data: bytes, expected: bytes) -> None:
    assert convert_crlf_to_lf(data) == expected
