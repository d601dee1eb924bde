"""The fast cross-check parser for canonical lock files agrees with python-hcl2."""

import base64
import hashlib

from builders.reading import SECOND_READER
from builders.tables import table

from lockwarden.core.terraform.lockfile.confirm import _normalise_hcl2_body, cross_check_parse, parse_canonical_blocks
from lockwarden.core.terraform.lockfile.grammar import read_tree

HEADER = '# This file is maintained automatically by "tofu init".\n# Manual edits may be lost in future updates.\n'
H1 = f"h1:{base64.b64encode(hashlib.sha256(b'x').digest()).decode()}"
ZH = f"zh:{hashlib.sha256(b'x').hexdigest()}"
FULL = (
    '\nprovider "registry.opentofu.org/acme/widget" {\n'
    '  version     = "1.0.0-rc.1"\n'
    '  constraints = ">= 0.9.0, ~> 1.0, != 1.0.1"\n'
    f'  hashes = [\n    "{H1}",\n    "{ZH}",\n  ]\n}}\n'
)
BARE = '\nprovider "localhost:8443/acme/bare" {\n  version = "2.0.0"\n}\n'
HASHED = f'\nprovider "example.test/acme/hashed" {{\n  version = "2.0.0"\n  hashes = [\n    "{ZH}",\n  ]\n}}\n'


@table("text", ["", HEADER, HEADER + FULL, HEADER + FULL + BARE + HASHED, BARE, HEADER + BARE * 3, HEADER + FULL[:-1]])
def test_canonical_parser_matches_python_hcl2(text: str) -> None:
    assert parse_canonical_blocks(text) == _normalise_hcl2_body(SECOND_READER.tree(text).children[0])
    assert cross_check_parse(text, read_tree(text), SECOND_READER) is None


def test_canonical_parser_extracts_all_fields() -> None:
    assert parse_canonical_blocks(HEADER + FULL) == [
        (
            "provider",
            ('"registry.opentofu.org/acme/widget"',),
            (
                ("version", '"1.0.0-rc.1"'),
                ("constraints", '">=0.9.0,~>1.0,!=1.0.1"'),
                ("hashes", (f'"{H1}"', f'"{ZH}"')),
            ),
        )
    ]


@table(
    "text",
    [
        FULL[1:],
        FULL + "\n",
        HEADER + FULL + "# a comment\n",
        FULL.replace("\n", "\r\n"),
        "\ufeff" + FULL,
        FULL.replace("  version ", " version "),
        FULL.replace("acme", "ac${me}"),
        FULL.replace("acme", "ac%{if}"),
        FULL.replace("acme", r"ac\u006de"),
        FULL.replace("acme", "açme"),
        FULL.replace(f'"{ZH}",', f'"{ZH}"'),
        FULL.replace(f'"{ZH}",', f'"{ZH}", # why'),
        FULL.replace(f'"{ZH}",', f'"{ZH}" "x",'),
        FULL.replace(f'    "{H1}",\n    "{ZH}",\n', ""),
        FULL.replace(H1, "h1:" + "A" * 200),
        FULL.replace("provider", "module"),
        FULL.replace("version  ", "versions "),
        FULL[:-2],
        "# a\u2028b\n" + FULL,
        "# a\rx = 1\n" + FULL,
    ],
)
def test_noncanonical_format_falls_back_to_python_hcl2(text: str) -> None:
    assert parse_canonical_blocks(text) is None


@table("text", [FULL.replace("1.0.0-rc.1", "1.0.0"), FULL.replace(H1, ZH), FULL + BARE, BARE, HEADER])
def test_disagreement_with_main_parser_is_detected(text: str) -> None:
    diagnostic = cross_check_parse(FULL, read_tree(text), SECOND_READER)
    assert diagnostic is not None
    assert "differently" in diagnostic.message
    assert diagnostic.line in {1, 2, len(FULL.splitlines()) + 1}
