"""Values, source locations and precedence of CLI configuration settings."""

import json
from collections.abc import Callable

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.file_settings import read_settings
from lockwarden.core.sources.cli_config.parser.reading import parse_config_file
from lockwarden.core.sources.cli_config.parser.settings import CliConfig
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import CliConfigError
from lockwarden.core.values.severity import Severity

ReadConfig = Callable[..., CliConfig]
HOST = Hostname.parse("a.test")


def get_tokens(config: CliConfig) -> dict[str, str | None]:
    return {block.label: block.token and block.token.expose() for block in config.credentials}


def list_diagnostics(config: CliConfig) -> list[tuple[str, str]]:
    return [(str(diagnostic.origin), diagnostic.message) for diagnostic in config.diagnostics]


def list_ignored(config: CliConfig) -> list[str]:
    return [f"{setting.name} {setting.origin.line}" for setting in config.ignored]


def test_settings_record_file_and_line(read_config: ReadConfig) -> None:
    config = read_config(
        'plugin_cache_dir = "/cache"\n'
        "plugin_cache_may_break_dependency_lock_file = true\n"
        'host "a.test" {\n  services = { "providers.v1" = "https://b.test/", "modules.v1" = false }\n}\n'
        'credentials "a.test" {\n  token = "t"\n}\n'
        'credentials_helper "h" {\n  args = ["x", 1]\n}\n'
        'registry_protocols {\n  retry_count = 3\n\n  request_timeout_seconds = "0x10"\n}\n'
        "provider_installation {\n}\n"
        "oci_default_credentials {}\n"
    )
    assert config.files == ("/home/.tofurc",)
    assert (config.plugin_cache_dir, config.plugin_cache_may_break_dependency_lock_file) != (None, None)
    origins = [
        config.plugin_cache_dir and config.plugin_cache_dir.origin,
        config.plugin_cache_may_break_dependency_lock_file
        and config.plugin_cache_may_break_dependency_lock_file.origin,
        config.hosts[0].origin,
        config.credentials[0].origin,
        config.credentials_helper and config.credentials_helper.origin,
        config.registry_protocols.retry_count and config.registry_protocols.retry_count.origin,
        config.registry_protocols.request_timeout_seconds and config.registry_protocols.request_timeout_seconds.origin,
        config.provider_installation and config.provider_installation.origin,
        config.oci_defaults and config.oci_defaults.origin,
    ]
    assert [str(origin) for origin in origins] == [f"/home/.tofurc:{line}" for line in (1, 2, 3, 6, 9, 13, 15, 17, 19)]
    assert config.plugin_cache_dir is not None
    assert config.plugin_cache_dir.value == "/cache"
    assert dict(config.hosts[0].services) == {"providers.v1": "https://b.test/", "modules.v1": None}
    assert get_tokens(config) == {"a.test": "t"}
    assert config.credentials_helper is not None
    assert [argument.expose() for argument in config.credentials_helper.arguments] == ["x", "1"]
    assert config.registry_protocols.request_timeout_seconds is not None
    assert config.registry_protocols.request_timeout_seconds.value == 16
    assert (config.diagnostics, config.ignored) == ((), ())
    assert config.raise_for_errors() is config


def test_missing_file_gives_empty_config(read_config: ReadConfig) -> None:
    config = read_config(None)
    assert (config.files, config.provider_installation, config.credentials, config.diagnostics) == ((), None, (), ())


@pytest.mark.parametrize(
    ("text", "token"),
    [
        ('credentials "a.test" {}', None),
        ('credentials "a.test" { token = 1 }', None),
        ('credentials "a.test" { token = ["x"] }', None),
        ('credentials "a.test" { token "x" {} }', None),
        ('credentials "a.test" { token = "" }', ""),
        ('credentials { "a.test" { token = "t" } }', "t"),
        ('credentials = { "a.test" = { token = "t" } }', "t"),
        ('credentials "a.test" { token = "s" }\ncredentials "a.test" { token = "t" }', "t"),
        ('credentials "a.test" { token = "t" }\ncredentials "a.test" { colour = "red" }', "t"),
        ('Credentials "a.test" { token = "t" }', "t"),
        ('{"credentials": {"a.test": {"token": "t"}}}', "t"),
        ('{"credentials": {"a.test": {"token": null}}}', ""),
        ('credentials "a.test" "b" { token = "t" }', None),
    ],
)
def test_credentials_block_is_parsed_leniently(read_config: ReadConfig, text: str, token: str | None) -> None:
    assert get_tokens(read_config(text)) == {"a.test": token}


@pytest.mark.parametrize(
    ("text", "line", "message"),
    [
        ('credentials {\n  token = "hidden"\n}', 2, "must be a block"),
        ('credentials = "hidden"', 1, "with a label"),
        ("plugin_cache_dir = true", 1, "not a boolean"),
        ("plugin_cache_dir {\n}", 1, "not a block"),
        ('plugin_cache_dir "x" {\n}', 1, "“plugin_cache_dir” must be set with `=`"),
        (
            'plugin_cache_may_break_dependency_lock_file = "true"',
            1,
            "without quotes",
        ),
        ('host "a.test" {\n  services = "x"\n}', 2, "services"),
        ('credentials_helper "h" {\n  args = "x"\n}', 2, "list of strings"),
        ('credentials_helper "h" {\n  args = [1.5]\n}', 2, "not a number"),
        ('credentials_helper "h" {\n  args = [["x"]]\n}', 2, "not a list"),
    ],
)
def test_wrong_type_in_legacy_setting_invalidates_file(
    read_config: ReadConfig, text: str, line: int, message: str
) -> None:
    config = read_config(text + "\nprovider_installation {}\n")
    assert config.provider_installation is None
    with pytest.raises(CliConfigError) as caught:
        config.raise_for_errors()
    assert caught.value.message.startswith(f"/home/.tofurc:{line}: ")
    assert message in caught.value.message
    assert "hidden" not in caught.value.message
    assert caught.value.diagnostics == config.diagnostics


def test_error_counts_other_invalid_files(read_config: ReadConfig) -> None:
    config = read_config("plugin_cache_dir = {}", "plugin_cache_dir = []", "plugin_cache_dir = 1.5")
    with pytest.raises(CliConfigError, match=r"and 2 more files\)$"):
        config.raise_for_errors()


def test_ignored_settings_are_listed_with_block_path(read_config: ReadConfig) -> None:
    config = read_config(
        'colour = 1\nOCI_credentials "a.test" {}\ndefault_oci_credentials {}\nhost "a.test" {\n  name = "x"\n}\n'
        'credentials "a.test" {\n  tokn = "hidden"\n}\ncredentials_helper "h" {\n  arguments = []\n}\n'
        "registry_protocols {\n  retries = 1\n}\noci_default_credentials {\n  helper = 1\n}\n"
        'oci_credentials "r.test" {\n  username = "u"\n  password = "p"\n  token = "hidden"\n}\n'
        "provider_installation {\n  direct {\n    url = 1\n  }\n}\n"
    )
    assert sorted(list_ignored(config)) == [
        "OCI_credentials.a.test 2",
        "colour 1",
        "credentials.tokn 8",
        "credentials_helper.arguments 11",
        "default_oci_credentials 3",
        "host.name 5",
        "oci_credentials.token 22",
        "oci_default_credentials.helper 17",
        "provider_installation.direct.url 26",
        "registry_protocols.retries 14",
    ]
    assert "hidden" not in str(config)


@pytest.mark.parametrize(
    ("environ", "main", "extra", "expected"),
    [
        ({}, 'plugin_cache_dir = "/m"', 'plugin_cache_dir = "/a"', "/m"),
        ({}, "", 'plugin_cache_dir = "/a"', "/a"),
        ({"TF_PLUGIN_CACHE_DIR": "$X"}, 'plugin_cache_dir = "/m"', "", "$X"),
        ({"TF_PLUGIN_CACHE_DIR": ""}, 'plugin_cache_dir = "/m"', "", "/m"),
        ({"X": "/x"}, 'plugin_cache_dir = "$X/${X}/$Y${}z$/~"', "", "/x//x/z$/~"),
        ({}, 'plugin_cache_dir = "$X"', "", None),
        ({}, "", "", None),
    ],
)
def test_plugin_cache_dir_precedence(
    read_config: ReadConfig, environ: dict[str, str], main: str, extra: str, expected: str | None
) -> None:
    setting = read_config(main, extra, 'plugin_cache_dir = "/b"' if extra else "", environ=environ).plugin_cache_dir
    assert (setting and setting.value) == expected


@pytest.mark.parametrize(
    ("environ", "texts", "expected"),
    [
        ({}, ("", ""), None),
        ({}, ("false", ""), "False /home/.tofurc:1"),
        ({}, ("false", "true"), "True /home/.terraform.d/a.tfrc:1"),
        ({"TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE": "0"}, ("", ""), None),
        (
            {"TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE": "false"},
            ("", ""),
            "True the environment variable TF_PLUGIN_CACHE_MAY_BREAK_DEPENDENCY_LOCK_FILE",
        ),
    ],
)
def test_any_source_can_enable_may_break_lock_file(
    read_config: ReadConfig, environ: dict[str, str], texts: tuple[str, str], expected: str | None
) -> None:
    lines = [f"plugin_cache_may_break_dependency_lock_file = {text}" if text else "" for text in texts]
    setting = read_config(*lines, environ=environ).plugin_cache_may_break_dependency_lock_file
    assert (setting and f"{setting.value} {setting.origin}") == expected


def test_later_files_replace_whole_blocks_of_the_same_label(read_config: ReadConfig) -> None:
    config = read_config(
        'credentials "a.test" { token = "m" }\nhost "a.test" { services = { "x" = "m" } }\ncredentials_helper "h" {}',
        'credentials "a.test" { token = "a" }\ncredentials_helper "h" { args = ["a"] }',
        'credentials "a.test" {}\nhost "a.test" {}',
    )
    assert get_tokens(config) == {"a.test": None}
    assert [dict(host.services) for host in config.hosts] == [{}]
    assert config.credentials_helper is not None
    assert [argument.expose() for argument in config.credentials_helper.arguments] == ["a"]
    assert [(host.hostname, str(host.origin)) for host in config.hosts] == [(HOST, "/home/.terraform.d/b.tfrc:2")]


def test_registry_protocols_precedence(read_config: ReadConfig) -> None:
    main = "registry_protocols {\n  retry_count = 0\n}\n"
    extra = "registry_protocols {\n  retry_count = 5\n  request_timeout_seconds = 5\n}\n"
    config = read_config(main, extra, environ={"TF_REGISTRY_CLIENT_TIMEOUT": "7", "TF_REGISTRY_DISCOVERY_RETRY": "0"})
    retries, seconds = config.registry_protocols.retry_count, config.registry_protocols.request_timeout_seconds
    assert (retries and retries.value, retries and str(retries.origin)) == (0, "/home/.tofurc:2")
    assert (seconds and str(seconds.origin)) == "the environment variable TF_REGISTRY_CLIENT_TIMEOUT"
    assert [setting.name for setting in config.ignored] == [
        "registry_protocols.retry_count",
        "registry_protocols.request_timeout_seconds",
    ]
    assert all("main" in setting.reason for setting in config.ignored)
    assert read_config(None, extra).registry_protocols.retry_count is None


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("registry_protocols {}\nregistry_protocols {}", "line 1"),
        ("\nregistry_protocols = 1", "block"),
        (
            "registry_protocols {\n retry_count = 1.5\n}",
            "64-bit",
        ),
        (
            'registry_protocols {\n retry_count = "08"\n}',
            "64-bit",
        ),
        (
            f"registry_protocols {{\n retry_count = {2**63}\n}}",
            "64-bit",
        ),
    ],
)
def test_invalid_registry_protocols_are_reported(read_config: ReadConfig, text: str, message: str) -> None:
    config = read_config(text)
    assert [(origin, message in text) for origin, text in list_diagnostics(config)] == [("/home/.tofurc:2", True)]
    assert config.registry_protocols.retry_count is None


def test_duplicate_singleton_block_is_reported_and_first_wins(read_config: ReadConfig) -> None:
    blocks = "provider_installation {}\noci_default_credentials {}\n"
    config = read_config(blocks + 'credentials_helper "g" {}', blocks + 'credentials_helper "h" {}')
    for (origin, message), line in zip(list_diagnostics(config), (3, 1, 2), strict=True):
        assert origin == f"/home/.terraform.d/a.tfrc:{line}"
        assert f"/home/.tofurc:{line}" in message
        assert ("unpredictable" if line == 3 else "first") in message
    assert config.provider_installation is not None
    assert str(config.provider_installation.origin) == "/home/.tofurc:1"
    assert config.credentials_helper is not None
    assert config.credentials_helper.name == "g"


def test_invalid_and_duplicate_host_labels_are_reported(read_config: ReadConfig) -> None:
    config = read_config(
        'host "u:hidden@a.test" {}\ncredentials "a..test" {}\n'
        'credentials "a.test" { token = "1" }\ncredentials "A.test" { token = "2" }'
    )
    assert [(diagnostic.severity, diagnostic.origin.line) for diagnostic in config.diagnostics] == [
        (Severity.ERROR, 1),
        (Severity.ERROR, 2),
        (Severity.WARNING, 4),
    ]
    assert "hidden" not in str(config.diagnostics)
    assert all(part in config.diagnostics[2].message for part in ("“A.test”", "“a.test”", "/home/.tofurc:3"))


def test_labelled_services_block_has_no_url(read_config: ReadConfig) -> None:
    config = read_config('host "a.test" {\n  services "x" {}\n  services { "y" = "https://y.test/" }\n}')
    assert [dict(host.services) for host in config.hosts] == [{"x": None, "y": "https://y.test/"}]


def test_empty_braces_are_an_empty_list(read_config: ReadConfig) -> None:
    helper = read_config('credentials_helper "h" {\n  args {}\n}').credentials_helper
    assert helper is not None
    assert helper.arguments == ()


P = {"services": {"providers.v1": "https://p.test/"}}
M = {"services": {"modules.v1": "https://m.test/"}}
BOTH = {**P["services"], **M["services"]}
Q = {"providers.v1": "https://q.test/"}
LABELS = 'host "a.test" "services" {\n  "%s" = "%s"\n}\n'
PLAIN = 'host "a.test" {\n  services = {\n    "%s" = "%s"\n  }\n}\n'
PROVIDERS, MODULES = ("providers.v1", "https://p.test/"), ("modules.v1", "https://m.test/")


JSON_PATH, HCL_PATH = "/home/.terraform.d/a.tfrc.json", "/home/.tofurc"


@table(
    ("text", "to_opentofu", "to_terraform"),
    [
        (json.dumps({"host": [{"a.test": P}, {"a.test": M}]}), BOTH, BOTH),
        (f'{{"host": {json.dumps({"a.test": P})}, "host": {json.dumps({"a.test": M})}}}', BOTH, BOTH),
        (json.dumps({"host": {"a.test": [P, M]}}), BOTH, BOTH),
        (f'{{"host": {json.dumps({"a.test": [P]})}, "host": {json.dumps({"a.test": [M]})}}}', BOTH, M["services"]),
        (json.dumps({"host": [{"a.test": [M]}, {"a.test": P}]}), BOTH, M["services"]),
        (LABELS % PROVIDERS + LABELS % MODULES, BOTH, BOTH),
        (LABELS % PROVIDERS + PLAIN % MODULES, P["services"], P["services"]),
        (PLAIN % MODULES + LABELS % PROVIDERS, BOTH, P["services"]),
        (PLAIN % PROVIDERS + PLAIN % MODULES, BOTH, M["services"]),
        (PLAIN % PROVIDERS + 'host "a.test" {}', P["services"], {}),
        (PLAIN % PROVIDERS + PLAIN % ("providers.v1", "https://q.test/"), Q, Q),
    ],
    ids=[
        "list",
        "name twice",
        "list below",
        "name twice, lists below",
        "list below one of them",
        "labels",
        "labels first",
        "labels last",
        "plain blocks",
        "empty block",
        "one service twice",
    ],
)
def test_duplicate_host_blocks_follow_each_client(
    text: str, to_opentofu: dict[str, str], to_terraform: dict[str, str]
) -> None:
    """OpenTofu merges blocks and Terraform replaces them (observed with tofu 1.12.6 and terraform 1.11.4)."""
    path = JSON_PATH if text.startswith("{") else HCL_PATH
    collector = ConfigurationDiagnostics(path, tuple(Client))
    (block,) = read_settings(parse_config_file(text.encode(), path=path), collector, environ={}).hosts
    assert dict(block.get_services(Client.OPENTOFU)) == to_opentofu
    assert dict(block.get_services(Client.TERRAFORM)) == to_terraform
    notes = [(diagnostic.severity, "a.test" in diagnostic.message) for diagnostic in collector.diagnostics]
    assert notes == ([] if to_opentofu == to_terraform else [(Severity.NOTE, True)])


@pytest.mark.parametrize(
    ("url", "base"),
    [
        ("https://127.0.0.1:8080/v1/providers", "https://127.0.0.1:8080/v1/"),
        ("/v1/providers", "/v1/"),
        ("https://u:hidden@b.test/v1/x?key=hidden", "https://b.test/v1/"),
        *(
            (url, None)
            for url in ("https://b.test/v1/", "https://b.test", "https://b.test/v1/ ", "/v1/?x=/y", "", "v1")
        ),
    ],
)
def test_host_block_url_needs_trailing_slash(read_config: ReadConfig, url: str, base: str | None) -> None:
    """Both clients drop the path after the last slash, and their errors do not mention the host block."""
    config = read_config(f'host "a.test" {{\n  services = {{ "providers.v1" = "{url}", "modules.v1" = "/m" }}\n}}\n')
    messages = [(diagnostic.origin.line, diagnostic.message) for diagnostic in config.diagnostics]
    assert [line for line, _ in messages] == ([] if base is None else [1])
    assert all(base in text.split() and "hidden" not in text for _, text in messages)
