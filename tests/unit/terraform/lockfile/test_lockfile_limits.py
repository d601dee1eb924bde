"""Parser limits on size, nesting depth and error count."""

import pytest
from builders.lock_texts import WIDGET, problems, read
from builders.memory import MIB, assert_peak_memory
from builders.reading import parse
from builders.tables import table

from lockwarden.core.terraform.lockfile import tokens
from lockwarden.core.terraform.lockfile.grammar import MAX_PROBLEMS
from lockwarden.core.terraform.lockfile.read import MAX_BYTES, refuse_oversize
from lockwarden.core.terraform.lockfile.summaries import MAX_ERRORS, LockFileSummary
from lockwarden.core.terraform.lockfile.tokens import MAX_STRING
from lockwarden.core.values.errors import LockFileError


@table("opening", ["[", "(", "{a=", '"${'])
def test_deep_nesting_is_an_error(opening: str) -> None:
    assert "nested" in problems(f"a = {opening * 100_000}\n")[0].message


def test_deep_braces_in_a_template_are_an_error() -> None:
    assert "nested" in problems(f'a = "${{{"{" * 1000}"\n')[0].message


def test_deeply_nested_blocks_are_an_error() -> None:
    assert any("nested" in error.message for error in problems("a {\n" * 100_000))


def test_oversized_file_is_rejected() -> None:
    with pytest.raises(LockFileError, match=str(MAX_BYTES)):
        parse(b"#" * (MAX_BYTES + 1), path="lock")


def test_huge_comment_is_accepted() -> None:
    assert len(read(f"/*{'x' * 2_000_000}*/\n#{'y' * 2_000_000}\n{WIDGET}}}\n").providers) == 1


@table("piece", ["a", "\\n", "$", "$${", "é"])
def test_unterminated_string_does_not_backtrack(piece: str) -> None:
    assert problems(f'a = "{piece * 100_000}\n')[0].line == 1
    assert problems(f'a = "{piece * (MAX_STRING // 4)}\n')[0].line == 1


def test_token_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tokens, "MAX_WORDS", 20)
    assert problems(f"{WIDGET}hashes = [{'1,' * 20}]\n}}\n")[0].summary == "File too large"


def test_hash_lines_count_towards_token_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tokens, "MAX_WORDS", 300)
    lines = '"h1:x",\n' * 101
    assert problems(f"{WIDGET}hashes = [\n{lines}]\n}}\n")[0].summary == "File too large"


def test_parsing_stops_after_too_many_errors() -> None:
    errors = problems("provider =\n" * (MAX_PROBLEMS + 50))
    assert len(errors) == MAX_PROBLEMS + 1
    assert errors[-1].summary == "Too many errors"


def test_validation_stops_after_too_many_errors() -> None:
    errors = problems("a = 1\nb = 1\n" * MAX_ERRORS)
    assert sum(entry.summary == "Unsupported argument" for entry in errors) == MAX_ERRORS
    assert "Too many errors" in {entry.summary for entry in errors}


@table("text", ["a = " + "[" * 10_000, "a {\n" * 5_000, "provider =\n" * 20_000])
def test_rejected_input_uses_bounded_memory(text: str) -> None:
    with assert_peak_memory(2 * MIB):
        assert problems(text)


@table("last_line", [b"\n", b" "])
def test_line_limit_applies_before_parsing(last_line: bytes) -> None:
    refuse_oversize(b"\n" * 999_999 + last_line, "lock")
    with pytest.raises(LockFileError, match="1,000,000 lines"):
        parse(b"\n" * 1_000_000 + last_line, path="lock")


def test_block_comments_count_as_tokens(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tokens, "MAX_WORDS", 100)
    assert len(read(f"{'/**/' * 20}\n{WIDGET}}}\n").providers) == 1
    assert problems("/**/" * 101)[0].summary is LockFileSummary.FILE_TOO_LARGE
