"""JSON has the same nesting limit on every version of Python."""

import json

import pytest
from builders.tables import table
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.core.sources.cli_config.credentials.service_helpers import parse_helper_json
from lockwarden.core.values.go_json import BodyLimitError, read_json
from lockwarden.core.values.json_depth import check_json_depth

LIMIT = 256


def nest(depth: int, key: str = "x") -> bytes:
    return (f"{{{json.dumps(key)}:" * depth + "1" + "}" * depth).encode()


@given(st.text('[]{}"\\aé', max_size=6))
def test_text_in_strings_neither_adds_nor_hides_levels(key: str) -> None:
    check_json_depth(nest(LIMIT, key))
    with pytest.raises(RecursionError):
        check_json_depth(nest(LIMIT + 1, key))


@table("text", [json.dumps([[{}]] * 1000), "{}" + "[" * 1000, '["\ud800"]', ""])
def test_siblings_and_trailing_data_are_not_nesting(text: str) -> None:
    assert check_json_depth(text) is None


def test_nesting_after_a_shallow_sibling_is_found() -> None:
    with pytest.raises(RecursionError):
        check_json_depth("[[]," + "[" * LIMIT)


def test_response_is_read_up_to_the_limit() -> None:
    assert read_json(nest(LIMIT), dict) == json.loads(nest(LIMIT))
    with pytest.raises(BodyLimitError):
        read_json(nest(LIMIT + 1), dict)


def test_credential_helper_output_is_read_up_to_the_limit() -> None:
    assert parse_helper_json(nest(LIMIT)) == json.loads(nest(LIMIT))
    assert parse_helper_json(nest(LIMIT + 1)) is None
