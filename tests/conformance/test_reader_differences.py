"""Check that differences from OpenTofu's lock file parser are documented in docs/clients.md.

OpenTofu 1.12.6 was observed to accept every file in `OPENTOFU_ONLY` and reject every file in `LOCKWARDEN_ONLY`.
"""

from pathlib import Path

import pytest
from builders.reading import parse
from builders.tables import table

from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import LockFileInvalidError

PAGE = (Path(__file__).parents[2] / "docs" / "clients.md").read_text(encoding="utf-8")


def entry(version: str = '"1.0.0"', hashes: str = '["h1:a"]', address: str = "example.test/a/b") -> str:
    return f'provider "{address}" {{\n  version = {version}\n  hashes = {hashes}\n}}\n'


COMPUTED = "literal values"
OPENTOFU_ONLY = [
    (entry('true ? "1.0.0" : "2.0.0"'), 2, COMPUTED, "has to be computed"),
    (entry('["1.0.0"][0]'), 2, COMPUTED, "has to be computed"),
    (entry('{a="1.0.0"}.a'), 2, COMPUTED, "has to be computed"),
    (entry('"%{ if true }1.0.0%{ endif }"'), 2, COMPUTED, "has to be computed"),
    (entry('"${1 + 0}.0.0"'), 2, COMPUTED, "has to be computed"),
    (entry('[for x in ["1.0.0"]: x][0]'), 2, "`for`", "has to be computed"),
    (entry(hashes='[true ? "h1:a" : "h1:b"]'), 3, COMPUTED, "has to be computed"),
    (entry(hashes="[<<E\nh1:a\nE\n]"), 3, "heredoc", "here-document"),
    ('module "m" {\n  a = <<E\n text\nE\n}\n' + entry(), 2, "heredoc", "here-document"),
    ('module "m" {\n  a = <<E\n' + entry() + "E\n}\n" + entry(), 2, "heredoc", "here-document"),
    (entry(hashes='["h1:\udced\udca0\udc80"]'), 3, "0xed", "look like UTF-8"),
    (entry(hashes='["h1:\udcc0\udcaf"]'), 3, "0xc0", "look like UTF-8"),
    (entry(hashes='["h1:\udcf4\udc90\udc80\udc80"]'), 3, "0xf4", "look like UTF-8"),
    (entry(address=f"example.test/a/{'ä' * 257}"), 1, "longer than 256", "more than 256 characters"),
]
LOCKWARDEN_ONLY = [
    entry(address="example.test/a/\U000105c0"),  # Unicode 16.0
    entry(address="example.test/a/\U0002ebf0"),  # Unicode 15.1
]
ACCEPTED_BY_BOTH = [
    entry(address=f"example.test/a/{'b' * 300}"),
    entry(address=f"example.test/{'a' * 300}/b"),
    entry(address=f"{'a' * 300}.test/a/b"),
    entry(address="example.test/a/\u0870"),  # Unicode 14.0
    'module "m" {\n  a = 1 + f(x)[0].y ? {b=1} : [for k in z: k]\n}\n' + entry(),
]


def parse_versions(text: str) -> tuple[str, ...]:
    lock_file = parse(text.encode("utf-8", "surrogateescape"), path="f", client=Client.OPENTOFU)
    return tuple(str(provider.version) for provider in lock_file.providers)


@table(("text", "line", "message", "row"), OPENTOFU_ONLY)
def test_unsupported_syntax_is_rejected_and_documented(text: str, line: int, message: str, row: str) -> None:
    with pytest.raises(LockFileInvalidError) as caught:
        parse_versions(text)
    first = min(caught.value.diagnostics, key=lambda diagnostic: diagnostic.line)
    assert first.line == line
    assert message in first.message
    assert f"{row}" in PAGE


@pytest.mark.parametrize("text", LOCKWARDEN_ONLY)
def test_newer_unicode_is_accepted_and_documented(text: str) -> None:
    assert parse_versions(text) == ("1.0.0",)
    assert "after 15.0" in PAGE


@table("text", ACCEPTED_BY_BOTH)
def test_unusual_files_accepted_by_opentofu_parse(text: str) -> None:
    assert parse_versions(text) == ("1.0.0",)
