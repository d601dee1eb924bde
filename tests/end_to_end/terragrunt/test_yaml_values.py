"""Every YAML value that Lockwarden claims to know must be the one that the real Terragrunt renders."""

import json
import random
import subprocess
from collections.abc import Iterator

from servers.terraform import require_terraform

from lockwarden.core.terraform.configuration.evaluation.data_files import decode_yaml
from lockwarden.core.terraform.configuration.evaluation.expressions import Evaluated, LazyObject, to_string

UNIT = """
locals {
  values = [
    for text in jsondecode(file("texts.json")) :
    can(yamldecode(text)) ? try(jsonencode(yamldecode(text)), "infinite") : "rejected"
  ]
}
"""
PIECES = (
    *("0", "1", "10", "07", "5.0", "1.10", "2.3.4", ".", "-", "+", "_", ":", " ", "e", "E", "p", "x", "0x", "0o", "0b"),
    *("inf", "Inf", ".nan", "true", "True", "no", "y", "null", "~", "~> ", ">= ", "v", "=", "<<", "?", "#", ",", "\t"),
    *("2024-01-02", "2024-1-2", "T1:2:3Z", " 1:2:3", "e\u0301", "\u00e9", "\u0661", "\u0085", "\u2028", "\\", "\n  "),
)
STYLES = (
    *(
        "a: %s",
        "a: '%s'",
        'a: "%s"',
        "a: [%s]",
        "a: {b: %s}",
        "a: {%s}",
        "%s: b",
        "a: !!str %s",
        "a: ! %s",
        "a: !!int %s",
    ),
    *(
        "a: |\n  %s\n",
        "a: |\n  %s",
        "a: |-\n  %s\n",
        "a: >-\n  %s\n",
        "a: >+\r\n  %s\r\n\r\n",
        "\ufeff---\na: &x %s\nb: *x",
    ),
)
MEMBERS = ("x: own", "z: own", "x: one", "<<: *a", "<<: *b", "'<<': *b", "<<: {z: inline}", "w: *a", "!!merge <<: *a")


def generate_texts(count: int, seed: int = 0) -> Iterator[str]:
    generator = random.Random(seed)
    for _ in range(count):
        yield generator.choice(STYLES) % "".join(generator.choices(PIECES, k=generator.randint(1, 4)))
    for _ in range(count // 10):
        members = "\n  ".join(generator.choices(MEMBERS, k=generator.randint(1, 4)))
        yield f"a: &a {{x: one}}\nb: &b {{<<: *a, x: two, z: three}}\nc:\n  {members}\n"


def count_known(ours: Evaluated, theirs: object, text: str) -> int:
    """Assert that the known values are equal, and return their number."""
    if ours is None:
        return 0
    if isinstance(theirs, list):
        assert ours.get(str(len(theirs))) is None, text
        return sum(count_known(ours.get(str(index)), value, text) for index, value in enumerate(theirs))
    if isinstance(theirs, dict):
        assert isinstance(ours, LazyObject), text
        assert set(ours.names) == set(theirs), text
        return sum(count_known(ours.get(name), value, text) for name, value in theirs.items())
    assert (ours if isinstance(theirs, bool) else to_string(ours)) == theirs, text
    return 1


def test_known_values_equal_those_of_terragrunt(tmp_path, program_environment) -> None:
    texts = list(generate_texts(5000))
    (tmp_path / "texts.json").write_text(json.dumps(texts))
    (tmp_path / "terragrunt.hcl").write_text(UNIT)
    command = [require_terraform("terragrunt"), "render", "--json", "--tf-path", require_terraform()]
    output = subprocess.run(command, cwd=tmp_path, env=program_environment(), capture_output=True, check=True).stdout
    known = 0
    for text, rendered in zip(texts, json.loads(output)["locals"]["values"], strict=True):
        if rendered == "infinite":
            assert decode_yaml(text) is None or decode_yaml(text).get("a") != text.rpartition(" ")[2], text
        elif rendered != "rejected":
            known += count_known(decode_yaml(text), json.loads(rendered, parse_int=str, parse_float=str), text)
    assert known > len(texts) // 2
