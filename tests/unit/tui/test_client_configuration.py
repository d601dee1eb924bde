"""Applying the CLI configuration: HTTP settings, host services and OCI credentials."""

from pathlib import Path

import pytest

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.client_configuration import ClientConfiguration, ConfiguredOciCredentials
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.audit.source_selection.configured_sources import ORIGINS
from lockwarden.core.audit.source_selection.source_specs import parse_source_spec
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.http.transport.settings import HttpSettings
from lockwarden.core.system.environment import get_utc_now
from lockwarden.core.values.clients import Client
from lockwarden.core.values.platforms import Platform


def load_config(directory: Path, text: str, **environ: str) -> ClientConfiguration:
    (directory / ".tofurc").write_text(text, encoding="utf-8")
    return ClientConfiguration.load(
        ClientEnvironment(
            environ={"HOME": str(directory), "XDG_DATA_DIRS": str(directory / "share"), **environ},
            account_home="",
            platform=Platform("linux", "amd64"),
            directory=str(directory),
        )
    )


def services_per_client(config: ClientConfiguration) -> list[dict[str, dict[str, str | None]]]:
    return [
        {host: dict(services) for host, services in config.get_service_overrides(client).items()} for client in Client
    ]


@pytest.mark.parametrize(
    ("count", "seconds", "expected"),
    [("0", "3", (0, 3.0)), ("-4", "-1", (0, 10.0)), ("1000000", "999999999999", (100, 86400.0)), ("7", "0", (7, 10.0))],
)
def test_retries_and_timeout_are_clamped(tmp_path: Path, count: str, seconds: str, expected: tuple[int, float]) -> None:
    text = f"registry_protocols {{\n  retry_count = {count}\n  request_timeout_seconds = {seconds}\n}}\n"
    settings = load_config(tmp_path, text).apply_http_settings(HttpSettings())
    assert (settings.metadata_retries, settings.metadata_timeout) == expected


def test_environment_overrides_file(tmp_path: Path) -> None:
    environ = {"TF_REGISTRY_DISCOVERY_RETRY": "9"}
    text = "registry_protocols {\n  retry_count = 3\n  request_timeout_seconds = 4\n}\n"
    settings = load_config(tmp_path, text, **environ).apply_http_settings(HttpSettings.from_environment(environ))
    assert (settings.metadata_retries, settings.metadata_timeout) == (9, 4.0)


def test_empty_configuration_keeps_settings(tmp_path: Path) -> None:
    assert load_config(tmp_path, "").apply_http_settings(HttpSettings(metadata_retries=5)) == HttpSettings(
        metadata_retries=5
    )
    assert services_per_client(load_config(tmp_path, "")) == [{}, {}]


def test_service_hostnames_are_normalized(tmp_path: Path) -> None:
    text = 'host "Registry.Example.test" {\n  services = { "providers.v1" = "/v1/" }\n}\nhost "::" {}\n'
    assert services_per_client(load_config(tmp_path, text)) == 2 * [{"registry.example.test": {"providers.v1": "/v1/"}}]


def test_last_duplicate_host_block_wins(tmp_path: Path) -> None:
    text = "".join(
        f'host "{name}" {{\n  services = {{ "providers.v1" = "{path}" }}\n}}\n'
        for name, path in (("Registry.Example.test", "/first/"), ("registry.example.test", "/last/"))
    )
    assert services_per_client(load_config(tmp_path, text)) == 2 * [
        {"registry.example.test": {"providers.v1": "/last/"}}
    ]


def test_oci_credentials_record_origin_and_hide_secrets(tmp_path: Path) -> None:
    text = (
        'oci_credentials "a.test" {\n  username = "u"\n  password = "sesame"\n}\n'
        'oci_credentials "b.test" {\n  access_token = "sesame"\n  refresh_token = "r"\n}\n'
    )
    lookup = ConfiguredOciCredentials(load_config(tmp_path, text))
    basic, token = lookup.lookup("a.test", "x/y"), lookup.lookup("b.test", "x/y")
    assert basic is not None
    assert token is not None
    assert (basic.username, basic.password, basic.access_token) == ("u", "sesame", "")
    assert (token.username, token.password, token.access_token) == ("", "", "sesame")
    assert basic.origin == f"oci_credentials block ({tmp_path / '.tofurc'}:1)"
    assert "sesame" not in repr((basic, token))
    assert lookup.lookup("c.test", "x/y") is None


def test_explicit_sources_replace_configured_sources(tmp_path: Path) -> None:
    config = load_config(tmp_path, 'provider_installation {\n  network_mirror {\n    url = "https://m.test/"\n  }\n}\n')
    runtime = Runtime(environ={}, now=get_utc_now, cache_dir=None, configured=config)
    explicit = parse_source_spec("direct", directory=tmp_path)
    platforms = PlatformChoice(requested=frozenset())
    assert runtime.resolve_sources(AuditOptions(sources=(explicit,), platforms=platforms)) == (ORIGINS,)
    (mirror,) = runtime.resolve_sources(AuditOptions(sources=(), platforms=platforms))
    assert mirror.location == "https://m.test/"
    assert Runtime(environ={}, now=get_utc_now, cache_dir=tmp_path).resolve_sources(
        AuditOptions(sources=(), platforms=platforms)
    ) == (ORIGINS,)
