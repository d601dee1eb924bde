"""`SecondReader` builds its parser once, and only for noncanonical files."""

from typing import Any

import hcl2.parser
import pytest

from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader

TEXT = 'a = 1\nprovider "x" {\n  b = ["c"]\n}\n'
CANONICAL = b"""# This file is maintained automatically by "tofu init".
# Manual edits may be lost in future updates.

provider "registry.opentofu.org/acme/one" {
  version = "1.0.0"
  hashes = [
    "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=",
  ]
}
"""
HAND_EDITED = CANONICAL.replace(b"  version", b"  # by hand\n  version")


def test_default_parser_is_python_hcl2() -> None:
    assert SecondReader().tree(TEXT) == hcl2.parser.parser().parse(TEXT + "\n")


def test_parser_factory_is_called_lazily_and_once() -> None:
    parsers: list[Any] = []

    def make() -> Any:
        parsers.append(hcl2.parser.parser())
        return parsers[-1]

    reader = SecondReader(make)
    parse_lock_file(CANONICAL, path="x", second_reader=reader)
    assert parsers == []
    for _ in range(2):
        parse_lock_file(HAND_EDITED, path="x", second_reader=reader)
    assert len(parsers) == 1


def test_readers_do_not_share_parsers() -> None:
    def fail() -> Any:
        raise AssertionError("it belongs to another run")

    parse_lock_file(HAND_EDITED, path="x", second_reader=SecondReader())
    with pytest.raises(AssertionError, match="another run"):
        parse_lock_file(HAND_EDITED, path="x", second_reader=SecondReader(fail))
