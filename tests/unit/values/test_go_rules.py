"""URL and JSON parsing compatible with Go's net/url and encoding/json, which the clients use.

Expected values come from running `url.Parse` and `json.Unmarshal` of Go 1.26 on the same inputs.
"""

import httpx
import pytest
from builders.tables import table
from msgspec import Struct, to_builtins

from lockwarden.core.sources.protocols.registry_documents import read_services, read_versions
from lockwarden.core.values.errors import BadAnswerError, InputError, Stage
from lockwarden.core.values.go_json import BodyError, read_json
from lockwarden.core.values.urls.go_addresses import read_url
from lockwarden.core.values.urls.mirror_locations import check_mirror_hostname, network_mirror_location
from lockwarden.core.values.urls.parsing import parse_http_url, resolve_url, validate_request_url

VALID_URLS = (
    "https://m.test/a%20b/",
    "https://m.test/a b/",
    "https://[fe80::1%25eth0]/",
    "https://m.test:99999/",
    "https://m.test:0/",
    "https://m.test:/",
    "https://m.test/a\\b/",
    "https://m_x.test/",
    "https://m..test/",
    "https://m.test:00443/",
    "https://[::1]:443/",
    "https://m<x.test/",
    "https://m%C3%BC.test/",
    "https://m.test/%e2%82/",
    "//m.test/",
    "https://m.test/?%zz",
    "https://m.test/#a%20b",
)
INVALID_URLS = (
    "https://m.test/%zz/",
    "https://m.test/%2/",
    "https://m.test/%",
    "https://[fe80::1%eth0]/",
    "https://m.test:a/",
    "https://m.test:+443/",
    "https://m.test\\a/",
    "https://m%zz.test/",
    "https://m%41.test/",
    "https://[::1]a/",
    "https://m x.test/",
    " https://m.test/",
    "https://m.test/\n",
    "https://m.test/\x7f",
    "https://m.test/#%zz",
    "https://m.test/#%2",
)


@table("text", VALID_URLS)
def test_url_accepted_by_go_is_accepted(text: str) -> None:
    assert read_url(text) is not None


@table("text", INVALID_URLS)
def test_url_rejected_by_go_is_rejected(text: str) -> None:
    assert read_url(text) is None
    for validate in (
        lambda: validate_request_url(text, stage=Stage.INDEX, insecure_hosts=frozenset()),
        lambda: resolve_url("https://m.test/v1/", text, stage=Stage.ARCHIVES),
    ):
        with pytest.raises(BadAnswerError) as caught:
            validate()
        assert caught.value.code == "url-refused"


@pytest.mark.parametrize("text", ["https://m.test/%zz/", "https://m.test/%2/", "https://m.test/100%/"])
def test_mirror_url_with_bad_escape_is_rejected(text: str) -> None:
    with pytest.raises(InputError, match="cannot parse") as caught:
        network_mirror_location(text, "https", frozenset(), forms="")
    assert caught.value.hint


def test_port_out_of_range_is_rejected() -> None:
    with pytest.raises(BadAnswerError, match="65535"):
        validate_request_url("https://m.test:99999/", stage=Stage.INDEX, insecure_hosts=frozenset())


@table(
    ("text", "sent"),
    [
        ("https://m.test/a\\b/^|", b"/a%5Cb/%5E%7C"),
        ("https://m.test/a%5Cb/?q=\\", b"/a%5Cb/?q=\\"),
        ("https://m.test/a\\b?q=\\|", b"/a%5Cb?q=\\|"),
        ('https://m.test/a"<>`{}b', b"/a%22%3C%3E%60%7B%7Db"),
        ("https://m.test/%2F/", b"/%2F/"),
    ],
)
def test_path_is_escaped_like_go_and_query_is_unchanged(text: str, sent: bytes) -> None:
    assert parse_http_url(httpx.URL(text)).raw_path == sent


@table(
    ("body", "valid"),
    [
        (b'{"a":"1"}', True),
        (b' {"a":"1"}\r\n\t ', True),
        (b'{"a":"1"}x', False),
        (b'{"a":"1"} {"b":"2"}', False),
        (b'{"a":"1"}\x00', False),
        (b'{"a":"1"}]', False),
    ],
)
def test_trailing_data_is_rejected_only_in_discovery(body: bytes, valid: bool) -> None:
    assert read_json(body, dict[str, str]) == {"a": "1"}
    if valid:
        assert read_services(body) == {"a": "1"}
    else:
        with pytest.raises(BodyError, match="after the JSON"):
            read_services(body)


def test_version_list_ignores_trailing_data() -> None:
    assert [str(version) for version in read_versions(b'{"versions":[{"version":"1.0.0"}]}{').versions] == ["1.0.0"]


class Place(Struct, omit_defaults=True):
    os: str = ""
    arch: str = ""


class Thing(Struct, omit_defaults=True):
    name: str = ""
    size: int = 0
    place: Place | None = None
    words: list[str] = []
    notes: dict[str, str] = {}


class Document(Struct, omit_defaults=True):
    things: list[Thing] = []


@table(
    ("body", "things"),
    [
        ('{"things":[{"name":"a"}],"things":[{}]}', [{"name": "a"}]),
        ('{"things":[{"name":"a"},{"name":"b"}],"things":[{}]}', [{"name": "a"}]),
        ('{"things":[{"name":"a"}],"things":[{"size":1},{"name":"b"}]}', [{"name": "a", "size": 1}, {"name": "b"}]),
        (
            '{"things":[{"name":"a"},{"name":"b"},{"name":"c"}],"things":[{}],"things":[{},{},{}]}',
            [{"name": "a"}, {"name": "b"}, {"name": "c"}],
        ),
        ('{"things":[{"name":"a"}],"things":[null]}', [{"name": "a"}]),
        ('{"things":[{"name":"a"}],"things":[],"things":[{}]}', [{}]),
        ('{"things":[{"name":"a"}],"things":null}', []),
        ('{"things":[{"name":"a"}],"things":null,"things":[{}]}', [{}]),
        ('{"things":[{"name":"a","name":null,"size":1,"size":null}]}', [{"name": "a", "size": 1}]),
        ('{"THINGS":[{"name":"a"}],"thingſ":[{}]}', [{"name": "a"}]),
        ('{"things":[{"place":{"os":"x"},"place":{"arch":"y"}}]}', [{"place": {"os": "x", "arch": "y"}}]),
        ('{"things":[{"place":{"os":"x"},"place":null,"place":{"arch":"y"}}]}', [{"place": {"arch": "y"}}]),
        ('{"things":[{"place":{"os":"x"}}],"things":[{"place":{"arch":"y"}}]}', [{"place": {"os": "x", "arch": "y"}}]),
        ('{"things":[{"words":["a","b"]}],"things":[{"words":["c"]}]}', [{"words": ["c"]}]),
        ('{"things":[{"notes":{"a":"1"}}],"things":[{"notes":{"b":"2"}}]}', [{"notes": {"a": "1", "b": "2"}}]),
    ],
)
def test_duplicate_keys_merge_like_go(body: str, things: list[dict[str, object]]) -> None:
    """Terraform 1.11.4 handles duplicate keys in version lists the same way."""
    assert to_builtins(read_json(body.encode(), Document).things) == things


@pytest.mark.parametrize(
    "body",
    [
        b'{"things":5,"things":[]}',
        b'{"things":[{"name":5,"name":"a"}]}',
        b'{"things":[{"size":"5","size":5}]}',
        b'{"things":[{"place":5,"place":{}}]}',
        b'{"things":[{"place":[],"place":{}}]}',
        b'{"things":[{"notes":"a","notes":{}}]}',
        b'{"things":[{"size":true,"size":1}]}',
        b'{"things":[5],"things":[]}',
        b'{"things":[{},{"name":[]}],"things":[{}]}',
    ],
)
def test_duplicate_key_does_not_hide_type_error(body: bytes) -> None:
    with pytest.raises(BodyError, match="key is repeated"):
        read_json(body, Document)


def test_many_duplicate_keys_parse_quickly() -> None:
    repeated = ",".join(['"place":{"os":"x"}'] * 20_000)
    (thing,) = read_json(f'{{"things":[{{{repeated}}}]}}'.encode(), Document).things
    assert thing.place == Place(os="x")
    long, short = ",".join(["{}"] * 20_000), ",".join(['"things":[{}]'] * 20_000)
    assert len(read_json(f'{{"things":[{long}],{short}}}'.encode(), Document).things) == 1


@table(
    ("host", "expected"),
    [
        ("[::1]:8443", "[::1]:8443 is an IPv6 address"),
        ("localhost:", "must be a number"),
        ("localhost:99999", "65535"),
        ("a_b.test", "only letters, digits and dashes are allowed"),
        ("a~b.test:9", "only letters, digits and dashes are allowed"),
        ("a,b.test", "only letters, digits and dashes are allowed"),
        ("ab--c.test", "only letters, digits and dashes are allowed"),
        ("a-.test", "leading or trailing"),
        ("-a.test:9", "leading or trailing"),
        ("a..test", "empty"),
        (".:9", "invalid hostname"),
        *((host, "") for host in ("127.0.0.1:9", "localhost:09", "localhost:0", "LOCALHOST", "é.test", "%C3%A9.test")),
        *(
            (host, "")
            for host in ("localhost.", "a.test..:9", "1.2:9", f"{'a' * 80}.test", "xn--9ca.test", "a-b.test:65535")
        ),
    ],
)
def test_mirror_hostname_validation_matches_clients(host: str, expected: str) -> None:
    """Both clients were run with each host. Invalid hosts gave “failed to determine request credentials”."""
    message = check_mirror_hostname(f"https://user:hidden@{host}/providers/")
    assert expected in message
    assert bool(expected) is bool(message)
    assert "hidden" not in message
