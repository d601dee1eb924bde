"""Parsing the WWW-Authenticate header."""

import pytest
from builders.tables import table

from lockwarden.core.sources.oci.realms import MAX_CHALLENGES, MAX_LENGTH, parse_challenges

BEARER = {"realm": "https://auth.test/token", "service": "r.test", "scope": "repository:a/b:pull"}


def parse(header: str) -> list[tuple[str, dict[str, str]]]:
    return [(challenge.scheme, dict(challenge.parameters)) for challenge in parse_challenges(header)]


@pytest.mark.parametrize(
    "header",
    [
        'Bearer realm="https://auth.test/token",service="r.test",scope="repository:a/b:pull"',
        'bearer Realm = "https://auth.test/token" , SERVICE="r.test", scope="repository:a/b:pull"',
        ' , BEARER  realm="https://auth.test/token",,service=r.test,scope="repository:a/b:pull", ',
    ],
)
def test_case_and_whitespace_are_ignored(header: str) -> None:
    assert parse(header) == [("bearer", BEARER)]


def test_multiple_challenges_in_one_header() -> None:
    header = 'Basic realm="r, s", Bearer realm="https://auth.test/token",service="r.test", Negotiate, Basic realm=x'
    assert parse(header) == [
        ("basic", {"realm": "r, s"}),
        ("bearer", {"realm": "https://auth.test/token", "service": "r.test"}),
        ("negotiate", {}),
        ("basic", {"realm": "x"}),
    ]


def test_token68_challenge_has_no_parameters() -> None:
    assert parse('Negotiate YWJj==, Basic realm="r"') == [("negotiate", {}), ("basic", {"realm": "r"})]


def test_quoted_value_may_contain_commas_and_quotes() -> None:
    assert parse(r'Bearer realm="https://a.test/?x=\"1\"",scope="repository:a:pull,push"') == [
        ("bearer", {"realm": 'https://a.test/?x="1"', "scope": "repository:a:pull,push"})
    ]


def test_first_duplicate_parameter_wins() -> None:
    assert parse('Bearer realm="https://a.test/",realm="https://b.test/"') == [("bearer", {"realm": "https://a.test/"})]


@table("header", ["", " , ", '"', "(", '="x"', "Bearer="])
def test_malformed_header_has_no_challenges(header: str) -> None:
    assert parse(header) == []


def test_challenges_before_syntax_error_are_returned() -> None:
    assert parse('Basic realm="r", Bearer realm="unclosed') == [("basic", {"realm": "r"}), ("bearer", {})]


def test_long_header_is_truncated() -> None:
    assert len(parse_challenges("Basic realm=x, " * 10_000)) == MAX_CHALLENGES
    assert parse("Basic " + "x" * MAX_LENGTH * 4) == [("basic", {})]
