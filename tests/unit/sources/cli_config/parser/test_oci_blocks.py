"""`oci_credentials` and `oci_default_credentials` blocks."""

from collections.abc import Callable

import pytest

from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.oci_blocks import read_oci_defaults
from lockwarden.core.sources.cli_config.parser.reading import parse_config_file
from lockwarden.core.sources.cli_config.parser.settings import (
    BasicCredential,
    CliConfig,
    HelperCredential,
    InvalidCredential,
    TokenCredential,
)

ReadConfig = Callable[..., CliConfig]


def block(*lines: str, label: str = '"r.test"') -> str:
    return "\n".join([f"oci_credentials {label} {{", *lines, "}", ""])


def test_arguments_determine_credential_type(read_config: ReadConfig) -> None:
    config = read_config(
        block('username = "u"', "password = 1", label='"r.test:50/team/x"')
        + block('access_token = "a"', 'refresh_token = "r"')
        + block('docker_credentials_helper = "h"', label='"s.test"')
        + block('username = ""', 'password = "hidden"', label='"t.test"')
    )
    basic, token, helper, invalid = (credential.credential for credential in config.oci_credentials)
    assert isinstance(basic, BasicCredential)
    assert (basic.username, basic.password.expose()) == ("u", "1")
    assert isinstance(token, TokenCredential)
    assert (token.access_token.expose(), token.refresh_token.expose()) == ("a", "r")
    assert helper == HelperCredential(name="h")
    assert isinstance(invalid, InvalidCredential)
    assert "username" in invalid.message
    assert [credential.origin.line for credential in config.oci_credentials] == [1, 5, 9, 12]
    assert (config.oci_credentials[0].prefix.domain, config.oci_credentials[0].prefix.path) == ("r.test:50", "team/x")
    assert config.diagnostics == ()


@pytest.mark.parametrize(
    ("text", "line", "message"),
    [
        (block('username = "u"', label=""), 1, "one label"),
        (block(label='"a" "b"'), 1, "one label"),
        ("oci_credentials = {}", 1, "one label"),
        (block(label='"r.test/x:1"'), 1, "tag or digest"),
        (block(label='"u:hidden@r.test"'), 1, "domain “r.test”"),
        (block(), 1, "set one of"),
        (block('username = "u"', 'docker_credentials_helper = "h"'), 1, "only one of"),
        (block('username = "u"'), 1, "password is missing"),
        (block('refresh_token = "hidden"'), 1, "access_token is missing"),
        (block('docker_credentials_helper = "h"', label='"r.test/x"'), 1, "repository path"),
        (block('docker_credentials_helper = "../h"'), 1, "“../h”"),
        (block('docker_credentials_helper = ""'), 1, "“”"),
        (block("username = true"), 2, "“username”"),
    ],
)
def test_invalid_block_is_dropped(read_config: ReadConfig, text: str, line: int, message: str) -> None:
    config = read_config(text)
    (diagnostic,) = config.diagnostics
    assert (diagnostic.origin.line, message in diagnostic.message) == (line, True)
    assert config.oci_credentials == ()
    assert "hidden" not in str(config)


def test_first_block_with_duplicate_label_wins(read_config: ReadConfig) -> None:
    text = block('username = "u"', 'password = "p"')
    config = read_config(text, text.replace('"u"', '"v"') + text.replace("r.test", "R.test"))
    assert [str(credential.origin) for credential in config.oci_credentials] == [
        "/home/.tofurc:1",
        "/home/.terraform.d/a.tfrc:5",
    ]
    (diagnostic,) = config.diagnostics
    assert str(diagnostic.origin) == "/home/.terraform.d/a.tfrc:1"
    assert "“r.test”" in diagnostic.message
    assert "/home/.tofurc:1" in diagnostic.message


@pytest.mark.parametrize(
    ("text", "labels"),
    [
        ('{"oci_credentials": {"r.test": {"username": "u", "password": "p"}}}', ["r.test"]),
        (
            (
                '{"oci_credentials": {"r.test": {"username": "u", "password": "p"},'
                ' "s.test": {"username": "u", "password": "p"}}}'
            ),
            ["r.test", "s.test"],
        ),
        ('{"oci_credentials": {"r.test": {"username": {"password": {}}}}}', []),
        ('{"oci_credentials": 1}', []),
        ('{"oci_credentials": {"r.test": 1}}', []),
    ],
)
def test_json_blocks_require_one_label(read_config: ReadConfig, text: str, labels: list[str]) -> None:
    config = read_config(text)
    assert [credential.label for credential in config.oci_credentials] == labels
    assert bool(config.diagnostics) is not bool(labels)


def test_defaults_enable_discovery_without_helper(read_config: ReadConfig) -> None:
    defaults = read_config("oci_default_credentials {}").oci_defaults
    assert defaults is not None
    assert defaults.discover_ambient_credentials
    assert defaults.docker_style_config_files is None
    assert defaults.docker_credentials_helper == ""
    assert read_config("").oci_defaults is None


def test_docker_config_paths_are_relative_to_config_file(read_config: ReadConfig) -> None:
    text = 'oci_default_credentials {\n  docker_style_config_files = ["a.json", "../b.json", "/c/./d.json"]\n}\n'
    defaults = read_config(text).oci_defaults
    assert defaults is not None
    assert defaults.docker_style_config_files == ("/home/a.json", "/b.json", "/c/d.json")
    empty = read_config(text.replace('"a.json", "../b.json", "/c/./d.json"', "")).oci_defaults
    assert empty is not None
    assert empty.docker_style_config_files == ()


def test_docker_config_paths_on_windows() -> None:
    text = 'oci_default_credentials {\n  docker_style_config_files = ["a.json", "D:\\\\b.json"]\n}\n'
    document = parse_config_file(text.encode(), path=r"C:\Users\me\AppData\tofu.rc")
    (defaults,) = read_oci_defaults(document, ConfigurationDiagnostics(document.path), windows=True)
    assert defaults.docker_style_config_files == (r"C:\Users\me\AppData\a.json", r"D:\b.json")


@pytest.mark.parametrize(
    ("text", "line", "message", "used"),
    [
        ("oci_default_credentials = {}", 1, "equals sign", False),
        ('oci_default_credentials "x" {}', 1, "labels", False),
        (
            'oci_default_credentials {\n  discover_ambient_credentials = "no"\n}',
            2,
            "discover_ambient_credentials",
            False,
        ),
        ('{"oci_default_credentials": 1}', 1, "must be a block", False),
        (
            'oci_default_credentials {\n  docker_credentials_helper = "a/b"\n}',
            2,
            "“a/b”",
            True,
        ),
        (
            "oci_default_credentials {\n  discover_ambient_credentials = false\n  docker_style_config_files = []\n}",
            3,
            "docker_style_config_files",
            True,
        ),
    ],
)
def test_invalid_defaults_are_reported(read_config: ReadConfig, text: str, line: int, message: str, used: bool) -> None:
    config = read_config(text)
    (diagnostic,) = config.diagnostics
    assert (diagnostic.origin.line, message in diagnostic.message) == (line, True)
    assert (config.oci_defaults is not None) is used
    assert config.oci_defaults is None or config.oci_defaults.docker_credentials_helper == ""
