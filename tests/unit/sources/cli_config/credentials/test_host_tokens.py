"""Host token lookup in environment variables, credentials blocks and the credentials helper."""

from collections.abc import Callable, Mapping

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.credentials.tokens import TokenSource, TokenStore, parse_token_variable
from lockwarden.core.sources.cli_config.parser.settings import CliConfig
from lockwarden.core.values.errors import NoAnswerError, Stage
from lockwarden.core.values.secret import Secret

ReadConfig = Callable[..., CliConfig]
BLOCK = 'credentials "example.test" { token = "block" }\ncredentials_helper "h" {}\n'


class FakeHelper:
    """A credentials helper that records the hosts it is queried for."""

    def __init__(self, tokens: Mapping[str, str]) -> None:
        self.calls: list[str] = []
        self._tokens = tokens

    def __call__(self, host: str) -> Secret | None:
        self.calls.append(host)
        if host == "broken.test":
            raise NoAnswerError("the helper is broken", stage=Stage.CREDENTIALS)
        return Secret(self._tokens[host]) if host in self._tokens else None


@table(
    ("name", "host"),
    [
        ("TF_TOKEN_example_test", "example.test"),
        ("TF_TOKEN_example.test", "example.test"),
        ("TF_TOKEN_EXAMPLE_TEST", "example.test"),
        ("TF_TOKEN_my__host_test", "my-host.test"),
        ("TF_TOKEN_café.fr", "xn--caf-dma.fr"),
        ("TF_TOKEN_xn--caf-dma.fr", "xn--caf-dma.fr"),
        ("TF_TOKEN_xn--caf-dma_fr", "xn--caf-dma.fr"),
        ("TF_TOKEN_xn____caf__dma_fr", "xn--caf-dma.fr"),
        ("TF_TOKEN_XN____CAF__DMA_FR", "xn--caf-dma.fr"),
        ("TF_TOKEN_localhost:8443", "localhost:8443"),
        ("TF_TOKEN_example_test:443", "example.test"),
        ("TF_TOKEN_faß_de", "fass.de"),
        ("TF_TOKEN_xn____fa__hia_de", "xn--fa-hia.de"),
    ],
)
def test_token_variable_name_maps_to_host(name: str, host: str) -> None:
    hostname = parse_token_variable(name)
    assert hostname is not None
    assert hostname.ascii == host


@table(
    "name",
    [
        "TF_TOKEN_",
        "TF_TOKEN",
        "tf_token_example_test",
        "TF_TOKEN_a___b",
        "TF_TOKEN_a b",
        "TF_TOKEN__a",
        "TF_TOKEN_a:b",
        "TF_TOKEN_xn____caf__dmaö_fr",
        "TF_TOKEN_xn____!_fr",
        "HOME",
    ],
)
def test_invalid_token_variable_name_has_no_host(name: str) -> None:
    assert parse_token_variable(name) is None


def test_token_precedence_is_variable_block_helper(read_config: ReadConfig) -> None:
    helper = FakeHelper({"example.test": "helper", "helped.test": "helper"})
    tokens = TokenStore(read_config(BLOCK), {"TF_TOKEN_example_test": "variable"}, query_helper=helper)
    assert tokens("example.test") == "variable"
    entry = TokenStore(read_config(BLOCK), {}, query_helper=helper).find("example.test")
    assert entry is not None
    assert (entry.token, entry.source, str(entry.origin)) == (Secret("block"), TokenSource.BLOCK, "/home/.tofurc:1")
    assert str(entry) == "credentials block (/home/.tofurc:1)"
    assert helper.calls == []
    from_helper = tokens.find("helped.test")
    assert from_helper is not None
    assert (from_helper.source, str(from_helper.origin)) == (TokenSource.HELPER, "/home/.tofurc:2")
    assert tokens.find("unknown.test") is None
    assert tokens("unknown.test") is None


def test_variable_token_reports_its_origin(read_config: ReadConfig) -> None:
    entry = TokenStore(read_config(""), {"TF_TOKEN_example_test": "hidden"}).find("example.test")
    assert str(entry) == "environment variable (the environment variable TF_TOKEN_example_test)"
    assert "hidden" not in repr(entry)


def test_last_variable_for_host_wins(read_config: ReadConfig) -> None:
    environ = {"TF_TOKEN_example_test": "first", "TF_TOKEN_example.test": "last", "HOME": "/home"}
    assert TokenStore(read_config(""), environ)("example.test") == "last"


def test_empty_variable_stops_lookup(read_config: ReadConfig) -> None:
    assert TokenStore(read_config(BLOCK), {"TF_TOKEN_example_test": ""})("example.test") == ""


def test_block_without_token_stops_lookup(read_config: ReadConfig) -> None:
    helper = FakeHelper({"example.test": "helper"})
    config = read_config('credentials "example.test" {}\ncredentials_helper "h" {}')
    tokens = TokenStore(config, {}, query_helper=helper)
    entry = tokens.find("example.test")
    assert entry is not None
    assert entry.token is None
    assert tokens("example.test") is None
    assert helper.calls == []


@pytest.mark.parametrize(
    ("label", "host"),
    [
        ("Example.TEST", "example.test"),
        ("example.test:443", "example.test"),
        ("example.test:8443", "example.test:8443"),
    ],
)
def test_blocks_are_found_by_normalised_host_and_port(read_config: ReadConfig, label: str, host: str) -> None:
    tokens = TokenStore(read_config(f'credentials "{label}" {{ token = "t" }}'), {})
    assert tokens(host) == "t"
    assert tokens("example.test:1") is None


def test_last_block_for_equivalent_hostnames_wins(read_config: ReadConfig) -> None:
    config = read_config('credentials "A.test" { token = "1" }', 'credentials "a.test" { token = "2" }')
    assert TokenStore(config, {})("a.test") == "2"


def test_helper_results_and_errors_are_cached_per_host(read_config: ReadConfig) -> None:
    helper = FakeHelper({"helped.test": "t"})
    tokens = TokenStore(read_config(BLOCK), {}, query_helper=helper)
    for _ in range(2):
        assert tokens("helped.test") == "t"
        assert tokens("unknown.test") is None
        with pytest.raises(NoAnswerError, match="the helper is broken"):
            tokens("broken.test")
    assert helper.calls == ["helped.test", "unknown.test", "broken.test"]


def test_missing_helper_executable_is_skipped(read_config: ReadConfig) -> None:
    assert TokenStore(read_config(BLOCK), {})("helped.test") is None


def test_token_variable_with_invalid_hostname_is_ignored(read_config: ReadConfig) -> None:
    config = read_config("", environ={"TF_TOKEN_a b": "hidden", "TF_TOKEN_a_test": "hidden", "HOME": "/home"})
    assert [(setting.kind, setting.name) for setting in config.ignored] == [("environment variable", "TF_TOKEN_a b")]
    assert "hidden" not in repr(config)
