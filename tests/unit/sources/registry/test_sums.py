"""Parsing of SHA256SUMS, compared with the recorded behavior of Terraform and OpenTofu."""

import pytest
from builders.tables import table

from lockwarden.core.sources.registry.sums import MAX_BYTES, MAX_LINES, BadLine, Sums, SumsLine, read_sums
from lockwarden.core.values.errors import BadAnswerError, Stage
from lockwarden.core.values.hashes import Hash

ONE = "1" * 64
TWO = "2" * 64
LETTERS = "ab" * 32
LINUX = "terraform-provider-widget_1.0.0_linux_amd64.zip"
DARWIN = "terraform-provider-widget_1.0.0_darwin_arm64.zip"


def hashes_by_name(sums: Sums) -> dict[str, str]:
    return {line.file_name: line.hash.text for line in sums.lines}


GO_WHITESPACE = "\t\v\f\r \u0085\u00a0\u1680\u2000\u2005\u200a\u2028\u2029\u202f\u205f\u3000"
"""Unicode whitespace on which both clients split fields."""


@table(
    "document",
    [
        f"{ONE}  {LINUX}\n{TWO}  {DARWIN}\n",
        f"{ONE}  {LINUX}\r\n{TWO}  {DARWIN}\r\n",
        f"{ONE}\t{LINUX}\n{TWO}\t{DARWIN}\n",
        f"{ONE} {LINUX}\n{TWO} {DARWIN}\n",
        f"{ONE}  {LINUX}\n{TWO}  {DARWIN}",
        f"{ONE}  {LINUX}  \n{TWO}  {DARWIN} \t\n",
        f"  {ONE}  {LINUX}\n\t{TWO}  {DARWIN}\n",
        *(f"{ONE}{blank}{LINUX}\n{blank}{TWO}{blank}{blank}{DARWIN}{blank}\n" for blank in GO_WHITESPACE),
    ],
)
def test_whitespace_and_line_endings_are_ignored(document: str) -> None:
    sums = read_sums(document.encode())
    assert hashes_by_name(sums) == {LINUX: f"zh:{ONE}", DARWIN: f"zh:{TWO}"}
    assert [line.number for line in sums.lines] == [1, 2]
    assert sums.bad_lines == ()
    assert sums.crash_line is None


@table("other", ["\u200b", "\ufeff", "\x1c", "\u180e"])
def test_invisible_characters_are_not_whitespace(other: str) -> None:
    sums = read_sums(f"{ONE}{other}{LINUX}\n{TWO}  {DARWIN}{other}\n".encode())
    assert hashes_by_name(sums) == {f"{DARWIN}{other}": f"zh:{TWO}"}


def test_digest_is_lowercased() -> None:
    sums = read_sums(f"{LETTERS.upper()}  {LINUX}\n".encode())
    assert sums.hashes == {Hash(f"zh:{LETTERS}")}
    assert sums.bad_lines == ()


def test_binary_marker_is_stripped_but_hides_file_from_clients() -> None:
    sums = read_sums(f"{ONE} *{LINUX}\n{TWO} * {DARWIN}\n".encode())
    assert hashes_by_name(sums) == {LINUX: f"zh:{ONE}", DARWIN: f"zh:{TWO}"}
    assert [line.starred for line in sums.lines] == [True, True]
    assert sums.find_client_line(LINUX) is None
    assert sums.find_client_line(f"*{LINUX}") == sums.lines[0]
    assert sums.bad_lines == ()


def test_lone_asterisk_is_a_filename() -> None:
    sums = read_sums(f"{ONE}  *\n".encode())
    assert [(line.file_name, line.raw_name) for line in sums.lines] == [("*", "*")]


@table(
    ("line", "reason"),
    [
        ("# checksums", "does not start with a SHA-256 digest"),
        (f"SHA256 ({LINUX}) = {ONE}", "does not start with a SHA-256 digest"),
        (f"{'z' * 64}  {LINUX}", "does not start with a SHA-256 digest"),
        (f"{'1' * 62}  {LINUX}", "has 62 hexadecimal digits instead of 64"),
        (f"{'1' * 66}  {LINUX}", "has 66 hexadecimal digits instead of 64"),
        (f"{'1' * 128}  {LINUX}", "has 128 hexadecimal digits instead of 64"),
        (ONE, "has no file name"),
        ("deadbeef", "does not start with a SHA-256 digest"),
        ("<html>", "does not start with a SHA-256 digest"),
    ],
)
def test_invalid_line_is_reported_and_skipped(line: str, reason: str) -> None:
    sums = read_sums(f"{TWO}  {DARWIN}\n{line}\n".encode())
    assert hashes_by_name(sums) == {DARWIN: f"zh:{TWO}"}
    assert [(bad.number, bad.reason) for bad in sums.bad_lines] == [(2, reason)]


def test_bom_is_skipped_but_breaks_first_line_for_clients() -> None:
    sums = read_sums(b"\xef\xbb\xbf" + f"{ONE}  {LINUX}\n{TWO}  {DARWIN}\n".encode())
    assert hashes_by_name(sums) == {LINUX: f"zh:{ONE}", DARWIN: f"zh:{TWO}"}
    assert sums.byte_order_mark
    assert sums.find_client_line(LINUX) == BadLine(number=1, reason="starts with a byte order mark", raw_name=LINUX)
    assert sums.find_client_line(DARWIN) == sums.lines[1]


@table(
    ("document", "crash_line"),
    [
        (f"{ONE}  {LINUX}\n\n{TWO}  {DARWIN}\n", 2),
        (f"{ONE}  {LINUX}\n{TWO}  {DARWIN}\n\n", 3),
        (f"{ONE}  {LINUX}\n \t\r\n{TWO}  {DARWIN}\n", 2),
        (f"# comment\n{ONE}  {LINUX}\n\n{TWO}  {DARWIN}\n", None),
        (f"{ONE}  {LINUX}\n\n{TWO}  {DARWIN}\n# comment\n", 2),
        (f"\ufeff{ONE}  {LINUX}\n\n{TWO}  {DARWIN}\n", None),
    ],
    ids=["middle", "end", "blanks only", "behind a bad line", "before a bad line", "behind a byte order mark"],
)
def test_empty_line_is_skipped_and_client_crash_detected(document: str, crash_line: int | None) -> None:
    sums = read_sums(document.encode())
    assert hashes_by_name(sums) == {LINUX: f"zh:{ONE}", DARWIN: f"zh:{TWO}"}
    assert len(sums.blank_lines) == 1
    assert sums.crash_line == crash_line


def test_clients_use_first_of_conflicting_hashes() -> None:
    sums = read_sums(f"{ONE}  {LINUX}\n{TWO}  {LINUX}\n{ONE}  {DARWIN}\n".encode())
    assert sums.by_name[LINUX] == {Hash(f"zh:{ONE}"), Hash(f"zh:{TWO}")}
    assert sums.find_client_line(LINUX) == sums.lines[0]


def test_repeated_hash_is_deduplicated() -> None:
    sums = read_sums(f"{ONE}  {LINUX}\n{ONE.upper()} *{LINUX}\n".encode())
    assert sums.by_name[LINUX] == {Hash(f"zh:{ONE}")}
    assert len(sums.lines) == 2


def test_marked_and_unmarked_names_are_same_file() -> None:
    sums = read_sums(f"{ONE}  {LINUX}\n{TWO} *{LINUX}\n".encode())
    assert sums.by_name == {LINUX: {Hash(f"zh:{ONE}"), Hash(f"zh:{TWO}")}}


def test_clients_use_first_matching_line_even_if_invalid() -> None:
    sums = read_sums(f"{'1' * 66}  {LINUX}\n{TWO}  {LINUX}\n".encode())
    line = sums.find_client_line(LINUX)
    assert isinstance(line, BadLine)
    assert line.number == 1
    assert sums.find_client_line("another.zip") is None


def test_extra_fields_are_ignored_and_recorded() -> None:
    sums = read_sums(f"{ONE}  {LINUX} and more\n".encode())
    assert hashes_by_name(sums) == {LINUX: f"zh:{ONE}"}
    assert sums.lines_with_extra_fields == (1,)


def test_non_utf8_name_is_escaped() -> None:
    sums = read_sums(ONE.encode() + b"  \xff\xfe.zip\n")
    assert sums.lines == (
        SumsLine(number=1, hash=Hash(f"zh:{ONE}"), file_name="\\xff\\xfe.zip", raw_name="\\xff\\xfe.zip"),
    )


def test_empty_document() -> None:
    sums = read_sums(b"")
    assert sums == Sums(lines=())
    assert sums.find_client_line(LINUX) is None


def test_line_limit() -> None:
    line = f"{ONE}  f\n".encode()
    assert len(read_sums(line * MAX_LINES).lines) == MAX_LINES
    assert len(read_sums((line * MAX_LINES).removesuffix(b"\n")).lines) == MAX_LINES
    with pytest.raises(BadAnswerError, match="more than 2000 lines") as caught:
        read_sums(line * MAX_LINES + b"x")
    assert caught.value.stage is Stage.SUMS
    assert caught.value.code == "sums-too-large"
    with pytest.raises(BadAnswerError, match="more than 2000 lines"):
        read_sums(line * (MAX_LINES + 1))


def test_size_limit() -> None:
    assert len(read_sums(b"x" * MAX_BYTES).bad_lines) == 1
    with pytest.raises(BadAnswerError, match="1048577 bytes; the limit is 1048576"):
        read_sums(b"x" * (MAX_BYTES + 1))


def test_huge_line_is_reported_once() -> None:
    sums = read_sums(b"1" * 1_000_000 + b"  " + LINUX.encode())
    assert [bad.reason for bad in sums.bad_lines] == ["has 1000000 hexadecimal digits instead of 64"]
