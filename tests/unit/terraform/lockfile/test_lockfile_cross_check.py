"""Cross-checking the lock file parser against python-hcl2."""

import base64
import hashlib
from collections.abc import Iterator

import pytest
from builders.reading import SECOND_READER, parse
from builders.tables import table

from lockwarden.core.terraform.lockfile import confirm
from lockwarden.core.terraform.lockfile.confirm import FULL_SIZE, MAX_MODULE_SIZE, cross_check_parse, without_comments
from lockwarden.core.terraform.lockfile.grammar import read_tree
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import LockFileInvalidError

WIDGET = 'provider "registry.opentofu.org/acme/widget" {\n  version = "1.0.0"\n'
NON_ASCII_NAME = 'module "m" {\n  é = 1\n}\n'
"""Terraform and OpenTofu accept non-ASCII identifiers, but python-hcl2 does not."""


def cross_check(text: str) -> Diagnostic | None:
    tree = read_tree(text)
    assert tree.problems == ()
    return cross_check_parse(text, tree, SECOND_READER)


def generate_hashes() -> Iterator[str]:
    number = 0
    while True:
        digest = hashlib.sha256(str(number).encode()).digest()
        yield f"h1:{base64.b64encode(digest).decode()}"
        yield f"zh:{digest.hex()}"
        number += 1


def make_large_file(blocks: int, per_block: int) -> str:
    source = generate_hashes()
    text = "# This file is maintained automatically.\n"
    for number in range(blocks):
        lines = "".join(f'    "{next(source)}",\n' for _ in range(per_block))
        text += f'\nprovider "a.test/b/c{number}" {{\n  version = "1.0.0"\n  hashes = [\n{lines}  ]\n}}\n'
    assert len(text) > FULL_SIZE
    return text


@table(
    "text",
    [
        "",
        "\ufeff# a\n",
        f"{WIDGET}}}\n",
        f"{WIDGET}}}\n".replace("\n", "\r\n"),
        f'{WIDGET}hashes = [ # a\n // b\n "h1:a" /* c */ , /* d\n */ "h1:b"\n]\n}} # e',
        f'{WIDGET}hashes = ["h1:a", ("h1:b"), "${{"h1:c"}}", "h1: d"]\n}}\n',
        'provider /* a */ "a.test/b/c" /* b */ { /* c */\n version /* d */ = /* e */ "1.0.0" /* f */\n}\n',
        f'{WIDGET}hashes = ["h9:$${{", "h9:%%{{"]\n}}\n',
        f'{WIDGET}hashes = ["h9:$${{x}}", "h9:%%{{x}}"]\n}}\n',
        'module "m" {\n  a = b.c[0] + 1\n  d {\n    e = [for x in y : "${x}"]\n  }\n}\n',
        'provider "a" { version = "1" }\nx = [[1], [2]]\n y = []\nnull = 1\n',
        f'module "m" {{\n  a = {"1 + " * 3000}1\n}}\n',
    ],
)
def test_parsers_agree_on_valid_input(text: str) -> None:
    assert cross_check(text) is None


@table(
    ("ours", "line"),
    [
        (WIDGET + '  hashes = ["h1:a"]\n}\n', 9),
        ("x = 1\n" + WIDGET + "}\n", 1),
        ((WIDGET + '  hashes = ["h1:a"]\n}\n') * 2, 5),
        (WIDGET + '  hashes = ["h1","a"]\n}\n', 1),
        (WIDGET + '  hashs  = ["h1:a"]\n}\n', 1),
        ('provider  registry_opentofu_org_acme_widget_  {\n  version = "1.0.0"\n', 1),
    ],
)
def test_parser_disagreement_reports_line(ours: str, line: int) -> None:
    text = (WIDGET + '  hashes = ["h1:a"]\n}\n') + "\n" + WIDGET.replace("widget", "gadget") + "}\n"
    diagnostic = cross_check_parse(text, read_tree(ours), SECOND_READER)
    assert diagnostic is not None
    assert diagnostic.line == line
    assert "differently" in diagnostic.message


def test_escaped_template_braces_are_parsed() -> None:
    text = f'{WIDGET}  hashes = ["h1:$${{", "h1:}}b", "h1:%%{{", "h1:c"]\n}}\n'
    assert [locked.hash.value for locked in parse(text.encode(), path="lock").providers[0].hashes] == [
        "${",
        "}b",
        "%{",
        "c",
    ]


def test_second_parser_failure_is_an_error() -> None:
    with pytest.raises(LockFileInvalidError, match="rejects syntax") as caught:
        parse(NON_ASCII_NAME.encode(), path="lock")
    assert caught.value.hint


def test_large_file_is_cross_checked() -> None:
    text = make_large_file(70, 60)
    assert cross_check(text) is None
    assert len(parse(text.encode(), path="lock").providers) == 70
    diagnostic = cross_check(text + NON_ASCII_NAME)
    assert diagnostic is not None


def test_unusual_list_element_in_large_file_is_cross_checked() -> None:
    text = make_large_file(70, 60)
    middle = text.index('    "h1:', len(text) // 2)
    assert cross_check(f"{text[:middle]}    [for é in x : é],\n{text[middle:]}") is not None


def test_large_comments_are_ignored() -> None:
    assert cross_check(f"/*{'x' * FULL_SIZE}*/\n#{'y' * FULL_SIZE}\n{WIDGET}}}\n") is None


def test_blank_lines_in_large_file_are_ignored() -> None:
    assert cross_check(f"{WIDGET}}}\n" + "\r\n  \n" * FULL_SIZE) is None


def test_noncanonical_token_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(confirm, "MAX_WORDS", 20)
    diagnostic = cross_check(f"{WIDGET}hashes = [{'1,' * 20}]\n}}\n")
    assert diagnostic is not None
    assert "too large" in diagnostic.message


def test_oversized_module_block_reports_line() -> None:
    diagnostic = cross_check(
        f'{WIDGET}}}\nmodule "m" {{\n  a = "{"x" * 4000}"\n' + "  b {}\n" * (MAX_MODULE_SIZE // 7) + "}\n"
    )
    assert diagnostic is not None
    assert diagnostic.line == 4


def test_stripping_comments_keeps_line_endings() -> None:
    text = 'a = "# no" /* b */ # d\r\n// e\nf = 2 # g'
    assert without_comments(text, read_tree(text).comments) == 'a = "# no"    \r\n \nf = 2  '
