"""The spellings of a hash that `why` accepts."""

import pytest

from lockwarden.core.values import Hash
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hash_queries import HashQuery, reject_hash

FIRST = Hash("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")
SECOND = Hash("h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hAAAA=")
TRUNCATED = Hash("h1:47DEQ")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (FIRST.text, [FIRST]),
        (f'    "{FIRST}",\n', [FIRST]),
        (FIRST.value, [FIRST]),
        ("h1:47DEQpj…", [SECOND, FIRST]),
        ("h1:47DEQpj…uFU=", [FIRST]),
        ("h1:47DEQpj~uFU=", [FIRST]),
        ("h1:47DEQpj...AAA=", [SECOND]),
        ("h1:47DEQ", [TRUNCATED]),
        ("h1:47deq", []),
        ("DEQpj", []),
        ("zh:47DE", []),
    ],
)
def test_spellings(text: str, expected: list[Hash]) -> None:
    assert HashQuery.parse(text).select([FIRST, SECOND, TRUNCATED, FIRST]) == expected


@pytest.mark.parametrize("text", ["", '"",', "…"])
def test_text_without_a_hash_is_rejected(text: str) -> None:
    with pytest.raises(InputError):
        HashQuery.parse(text)


def test_only_a_hash_is_sent_to_why() -> None:
    for text in ("h1", "error[disowned]:", "localhost:8443/acme/widget"):
        reject_hash(text, "a provider")
    with pytest.raises(InputError) as caught:
        reject_hash(f'"{FIRST}",', "a provider")
    assert f"lockwarden why {FIRST}" in caught.value.hint
