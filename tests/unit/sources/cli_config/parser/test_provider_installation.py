"""Parsing and validation of `provider_installation` blocks."""

from collections.abc import Callable

import pytest

from lockwarden.core.sources.cli_config.parser.settings import (
    CliConfig,
    Direct,
    FilesystemMirror,
    Method,
    NetworkMirror,
    OciMirror,
    ProviderInstallation,
)
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.severity import Severity

ReadConfig = Callable[..., CliConfig]
PLAIN = ProviderAddress.parse("example.test/acme/plain")


def get_installation(config: CliConfig) -> ProviderInstallation:
    assert config.provider_installation is not None
    return config.provider_installation


def make_block(*lines: str) -> str:
    return "\n".join(["provider_installation {", *lines, "}", ""])


def get_methods(config: CliConfig) -> tuple[Method, ...]:
    return get_installation(config).methods


def list_diagnostics(config: CliConfig) -> list[tuple[int, str]]:
    return [(diagnostic.origin.line, diagnostic.message) for diagnostic in config.diagnostics]


def test_methods_keep_order_values_and_lines(read_config: ReadConfig) -> None:
    config = read_config(
        make_block(
            "  dev_overrides {",
            '    "acme/plain" = "/builds"',
            "  }",
            "  filesystem_mirror {",
            '    path = "mirror/folder"',
            '    include = ["example.test/*/*"]',
            "  }",
            '  network_mirror { url = "https://m.test/p/" trust_all_hashes = true download_retry_count = 4 }',
            '  oci_mirror { repository_template = "r.test/${namespace}/${type}" include = ["h.test/*/*"] }',
            "  direct {",
            '    exclude = ["example.test/*/*", "acme/plain"]',
            "    download_retry_count = 0",
            "  }",
        )
    )
    filesystem, network, oci, direct = get_methods(config)
    assert isinstance(filesystem, FilesystemMirror)
    assert isinstance(network, NetworkMirror)
    assert isinstance(oci, OciMirror)
    assert isinstance(direct, Direct)
    assert [method.origin.line for method in get_methods(config)] == [5, 9, 10, 11]
    assert filesystem.path == "mirror/folder"
    assert (network.url, network.trust_all_hashes, network.download_retry_count) == ("https://m.test/p/", True, 4)
    assert oci.template.text == "r.test/${namespace}/${type}"
    assert direct.download_retry_count == 0
    assert [str(pattern) for pattern in direct.exclude] == ["example.test/*/*", "acme/plain"]
    assert [method.selects(PLAIN) for method in get_methods(config)] == [True, True, False, False]
    ((address, override),) = get_installation(config).dev_overrides.items()
    assert (str(address), override.value, override.origin.line) == (
        "registry.opentofu.org/acme/plain",
        "/builds",
        3,
    )
    assert (config.diagnostics, config.ignored, get_installation(config).implied) == ((), (), False)


@pytest.mark.parametrize(
    ("lines", "line", "message"),
    [
        (["  torrent {}"], 2, "“torrent”"),
        (["  direct = {}"], 2, "“direct” must be a block without an equals sign"),
        (["  filesystem_mirror {}"], 2, "`path`"),
        (["  network_mirror {", '    url = ""', "  }"], 2, "`url`"),
        (["  oci_mirror {}"], 2, "`repository_template`"),
        (["  direct {", '    include = "a/b"', "  }"], 3, "“include”"),
        (["  direct {", "    download_retry_count = true", "  }"], 3, "“download_retry_count”"),
        (["  direct {", '    exclude = ["a"]', "  }"], 3, "pattern “a”"),
        (
            ["  network_mirror {", '    url = "https://m.test/"', "    trust_all_hashes = 1", "  }"],
            4,
            "“trust_all_hashes”",
        ),
        (
            ["  oci_mirror {", '    repository_template = "r.test/x"', "  }"],
            3,
            "${hostname}",
        ),
        (
            ["  oci_mirror {", '    repository_template = "r.test/x"', '    include = ["a"]', "  }"],
            4,
            "pattern “a”",
        ),
        (["  direct {}", "  dev_overrides {}"], 3, "dev_overrides"),
        (["  dev_overrides {", '    "a/b" = true', "  }"], 3, "“a/b”"),
        (["  dev_overrides {", '    "a/b/c/d" = "/x"', "  }"], 3, "“a/b/c/d”"),
    ],
)
def test_invalid_method_is_dropped_and_others_remain(
    read_config: ReadConfig, lines: list[str], line: int, message: str
) -> None:
    config = read_config(make_block(*lines, '  filesystem_mirror { path = "/x" }'))
    assert [(number, message in text) for number, text in list_diagnostics(config)] == [(line, True)]
    assert [type(method) for method in get_methods(config)][-1] is FilesystemMirror
    assert get_installation(config).dev_overrides == {}


@pytest.mark.parametrize(
    "url",
    [
        "http://m.test/",
        "https:///x",
        "m.test/x",
        "https://m.test:x/",
        "https://[::1/",
        "https://u:hidden@/",
        "https://m.test x/",
    ],
)
def test_invalid_mirror_url_is_rejected_without_echoing_it(read_config: ReadConfig, url: str) -> None:
    config = read_config(make_block(f'  network_mirror {{ url = "{url}" }}'))
    ((line, message),) = list_diagnostics(config)
    assert line == 2
    assert "https://" in message
    assert not any(part in message for part in (url, "hidden"))
    assert get_methods(config) == ()


def test_invalid_known_method_must_follow_dev_overrides(read_config: ReadConfig) -> None:
    config = read_config(make_block('  direct { include = ["x"] }', "  dev_overrides {}"))
    assert [line for line, _ in list_diagnostics(config)] == [2, 3]
    config = read_config(make_block("  torrent {}", '  dev_overrides { "a/b" = "/x" }'))
    assert [line for line, _ in list_diagnostics(config)] == [2]
    assert len(get_installation(config).dev_overrides) == 1


@pytest.mark.parametrize(
    ("url", "redacted", "base"),
    [
        ("https://m.test/p/", "https://m.test/p/", "https://m.test/p/"),
        ("https://m.test", "https://m.test", "https://m.test/"),
        ("https://u:hidden@m.test:8443/a/?q=hidden#f", "https://m.test:8443/a/", "https://u:hidden@m.test:8443/a/"),
    ],
)
def test_mirror_base_url_and_redacted_url(read_config: ReadConfig, url: str, redacted: str, base: str) -> None:
    (mirror,) = get_methods(read_config(make_block(f'  network_mirror {{ url = "{url}" }}')))
    assert isinstance(mirror, NetworkMirror)
    assert (mirror.redacted_url, mirror.base_url) == (redacted, base)
    assert "hidden" not in repr(mirror)


def test_url_without_trailing_slash_warns(read_config: ReadConfig) -> None:
    config = read_config(make_block('  network_mirror { url = "https://m.test/a/b" }'))
    (warning,) = config.diagnostics
    assert warning.severity is Severity.WARNING
    assert {"https://m.test/a/b", "https://m.test/a/"} <= set(warning.message.split())


def test_labelled_block_is_reported_but_used(read_config: ReadConfig) -> None:
    config = read_config('provider_installation "x" {\n  direct "y" {}\n}\n')
    assert [(line, "labels" in message) for line, message in list_diagnostics(config)] == [(1, True), (2, True)]
    assert [type(method) for method in get_methods(config)] == [Direct]


def test_equals_sign_invalidates_block(read_config: ReadConfig) -> None:
    config = read_config("provider_installation = {\n  direct {}\n}\n")
    assert [(line, "equals sign" in message) for line, message in list_diagnostics(config)] == [(1, True)]
    assert config.provider_installation is None


def test_unsupported_template_is_kept_with_warning(read_config: ReadConfig) -> None:
    template = "r.test/%{ if true }${hostname}%{ endif }/${namespace}/${type}"
    config = read_config(make_block(f'  oci_mirror {{ repository_template = "{template}" }}'))
    (mirror,) = get_methods(config)
    assert isinstance(mirror, OciMirror)
    assert mirror.template.unsupported
    assert [diagnostic.severity for diagnostic in config.diagnostics] == [Severity.WARNING]


@pytest.mark.parametrize(
    ("text", "severities", "expected"),
    [
        ('{"provider_installation": [{"direct": [{"exclude": ["a/b"]}]}]}', [], [Direct]),
        ('{"provider_installation": {"direct": {"exclude": ["a/b"]}, "x": 1}}', ["error"], [Direct]),
        ('{"provider_installation": {"direct": {}}}', ["warning"], []),
        ('{"provider_installation": {"direct": {"exclude": ["a/b"]}}}', ["warning", "error"], []),
        ('{"provider_installation": 1}', ["error"], None),
    ],
)
def test_json_structure_must_match_client_syntax(
    read_config: ReadConfig, text: str, severities: list[str], expected: list[type] | None
) -> None:
    config = read_config(text)
    assert [diagnostic.severity.value for diagnostic in config.diagnostics] == severities
    block = config.provider_installation
    assert (block and [type(method) for method in block.methods]) == expected


def make_network_mirror(url: str) -> str:
    return f'provider_installation {{\n  network_mirror {{\n    url = "{url}"\n  }}\n}}\n'


@pytest.mark.parametrize(
    ("url", "base", "hint"),
    [
        ("https://a.test/x/ ", "https://a.test/x/", "change the URL to https://a.test/x/"),
        ("https://a.test/x ", "https://a.test/", "change the URL to https://a.test/x/"),
        ("https://a.test/a b/", "https://a.test/a b/", ""),
        ("https://a.test//x//", "https://a.test//x//", ""),
    ],
)
def test_mirror_base_url_with_spaces_and_double_slashes(
    read_config: ReadConfig, url: str, base: str, hint: str
) -> None:
    config = read_config(make_network_mirror(url))
    assert config.provider_installation is not None
    (method,) = config.provider_installation.methods
    assert isinstance(method, NetworkMirror)
    assert method.base_url == base
    assert [diagnostic.hint for diagnostic in config.diagnostics] == ([hint] if hint else [])
    assert not any(diagnostic.severity is Severity.ERROR for diagnostic in config.diagnostics)


@pytest.mark.parametrize("url", ["https://a.test ", " https://a.test/", "https://a.test/\\t"])
def test_url_with_invalid_whitespace_is_rejected(read_config: ReadConfig, url: str) -> None:
    config = read_config(make_network_mirror(url))
    assert config.provider_installation is not None
    assert config.provider_installation.methods == ()


def test_password_in_mirror_url_is_accepted_and_redacted(read_config: ReadConfig) -> None:
    config = read_config(make_network_mirror("https://user:geheim@a.test/x/"))
    assert not config.diagnostics
    assert "geheim" not in str(config.provider_installation)
