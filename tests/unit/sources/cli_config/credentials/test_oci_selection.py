"""OCI credential precedence and parsing of Docker-style configuration files."""

import base64
import json
from collections.abc import Callable
from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.credentials.docker_files import DockerFile, DockerFileError, parse_docker_file
from lockwarden.core.sources.cli_config.credentials.oci_selection import (
    MalformedEntry,
    MalformedEntryError,
    OciCandidate,
    iter_candidates,
    select_candidate,
)
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential, CliConfig, HelperCredential

ReadConfig = Callable[..., CliConfig]
DOMAIN, REPOSITORY = "r.test:5000", "team/x/plain"


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def make_file(content: dict[str, Any], path: str = "/docker.json") -> DockerFile:
    return parse_docker_file(json.dumps(content).encode(), path=path)


def auths(**users: str) -> dict[str, Any]:
    keys = {"domain": DOMAIN, "team": f"{DOMAIN}/team", "teamx": f"{DOMAIN}/team/x", "other": "other.test"}
    return {"auths": {keys[scope]: {"auth": encode(f"{user}:p")} for scope, user in users.items()}}


def block(user: str, path: str = "") -> str:
    return f'oci_credentials "{DOMAIN}{path}" {{\n  username = "{user}"\n  password = "p"\n}}\n'


def helper_block(name: str) -> str:
    return f'oci_credentials "{DOMAIN}" {{\n  docker_credentials_helper = "{name}"\n}}\n'


def default_helper(name: str) -> str:
    return f'oci_default_credentials {{\n  docker_credentials_helper = "{name}"\n}}\n'


def list_candidates(config: CliConfig, *files: DockerFile) -> list[OciCandidate | MalformedEntry]:
    return list(
        iter_candidates(DOMAIN, REPOSITORY, blocks=config.oci_credentials, defaults=config.oci_defaults, files=files)
    )


def describe_selection(config: CliConfig, *files: DockerFile) -> str | None:
    candidate = select_candidate(list_candidates(config, *files))
    match candidate and candidate.credential:
        case BasicCredential(username=username):
            return username
        case HelperCredential(name=name):
            return f"helper {name}"
        case _:
            return None


@pytest.mark.parametrize(
    ("text", "files", "expected"),
    [
        ("", [], None),
        ("", [auths(other="u")], None),
        # global < domain < path
        (default_helper("d"), [], "helper d"),
        ("", [{"credsStore": "s"}], "helper s"),
        ("", [{"credsStore": "s", "credHelpers": {DOMAIN: "c"}}], "helper c"),
        ("", [{"credsStore": "s", **auths(domain="a")}], "a"),
        (default_helper("d"), [auths(domain="a")], "a"),
        ("", [auths(domain="a", team="b", teamx="c")], "c"),
        (block("block"), [auths(team="b")], "b"),
        (helper_block("h"), [auths(team="b")], "b"),
        (block("x", "/team/x/plain"), [auths(teamx="c")], "x"),
        (block("x", "/team/x/plain/more") + block("y", "/team/xx"), [auths(domain="a")], "a"),
        # ties: block, default helper, files in order, auths, credHelpers, credsStore
        (block("block"), [auths(domain="a")], "block"),
        (helper_block("h"), [auths(domain="a")], "helper h"),
        (default_helper("d"), [{"credsStore": "s"}], "helper d"),
        ("", [auths(domain="a"), auths(domain="b")], "a"),
        ("", [{"credHelpers": {DOMAIN: "c"}}, auths(domain="b")], "helper c"),
        ("", [{"credHelpers": {DOMAIN: "c"}, **auths(domain="a")}], "a"),
        ("", [{"credsStore": "s"}, {"credsStore": "t"}], "helper s"),
        # entries that never match
        ("", [{"credHelpers": {"r.test": "c", f"{DOMAIN}/team": "c"}}], None),
        ("", [{"auths": {"https://r.test:5000/v1/": {"auth": encode("u:p")}}}], None),
        ("", [{"auths": {f"{DOMAIN}/TEAM": {"auth": encode("u:p")}, "": {"auth": encode("u:p")}}}], None),
        ("", [{"auths": {DOMAIN: None}, "credsStore": "s"}], "helper s"),
        ("", [{"auths": {DOMAIN: {}}, "credHelpers": {DOMAIN: ""}}], None),
        ("", [{"auths": {DOMAIN: {"username": "u", "password": "p", "identitytoken": "t"}}}], None),
    ],
)
def test_most_specific_source_wins_then_first(
    read_config: ReadConfig, text: str, files: list[dict[str, Any]], expected: str | None
) -> None:
    assert describe_selection(read_config(text), *map(make_file, files)) == expected


def test_malformed_entry_raises_only_if_another_source_matches(read_config: ReadConfig) -> None:
    broken = make_file({"auths": {f"{DOMAIN}/team": {"auth": encode("hidden")}}})
    assert describe_selection(read_config(""), broken) is None
    for other in (broken, make_file(auths(domain="a"))):
        config = read_config(default_helper("d"))
        with pytest.raises(MalformedEntryError, match=f"{DOMAIN}/team") as caught:
            select_candidate(list_candidates(config, broken, other))
        assert "hidden" not in str(caught.value)
    invalid = read_config(block("", "/team") + block("u"))
    with pytest.raises(MalformedEntryError, match="empty"):
        select_candidate(list_candidates(invalid))


def test_candidates_describe_their_kind_and_location(read_config: ReadConfig) -> None:
    config = read_config(block("hidden-user") + default_helper("d"))
    broken = {"auths": {DOMAIN: {"auth": encode("hidden")}}}
    content = {**broken, "credHelpers": {DOMAIN: "c"}, "credsStore": "s"}
    assert [candidate.description for candidate in list_candidates(config, make_file(content, "/f.json"))] == [
        "oci_credentials block (/home/.tofurc:1)",
        "oci_default_credentials helper “d” (/home/.tofurc:5)",
        "auths entry (/f.json), which cannot be used",
        "credHelpers entry “c” (/f.json)",
        "credsStore “s” (/f.json)",
    ]


def test_docker_file_is_parsed_leniently() -> None:
    text = (
        '{"AUTHS": {"r.test": {"AUTH": "' + encode("u:a:b") + '"}, "s.test/x": {"auth": "dTpw\\n"}},'
        ' "credhelpers": {"r.test": "c"}, "credsstore": null, "unknown": [1]}'
    )
    parsed = parse_docker_file(text.encode(), path="/f.json")
    credentials = [entry.credential for entry in parsed.auths]
    assert [isinstance(credential, BasicCredential) and credential.password.expose() for credential in credentials] == [
        "a:b",
        "p",
    ]
    assert (parsed.helpers, parsed.store) == ((("r.test", "c"),), "")


def test_non_utf8_password_is_preserved() -> None:
    auth = base64.b64encode(b"u:\xff").decode()
    (entry,) = make_file({"auths": {"r.test": {"auth": auth}}}).auths
    assert isinstance(entry.credential, BasicCredential)
    assert entry.credential.password.expose().encode("utf-8", "surrogateescape") == b"\xff"


@table(
    "text",
    [
        "",
        "{",
        "[]",
        "{} x",
        '{"auths": []}',
        '{"auths": {"r.test": "hidden"}}',
        '{"auths": {"r.test": {"auth": "hid den"}}}',
        '{"auths": {"r.test": {"auth": "hidde"}}}',
        '{"auths": {"r.test": {"auth": 1}}}',
        '{"credHelpers": {"r.test": 1}}',
        '{"credsStore": {}}',
        "[" * 100_000,
    ],
)
def test_malformed_file_error_does_not_leak_content(text: str) -> None:
    with pytest.raises(DockerFileError, match=r"^/f\.json ") as caught:
        parse_docker_file(text.encode(), path="/f.json")
    assert "hid" not in str(caught.value)
    assert caught.value.__cause__ is None
