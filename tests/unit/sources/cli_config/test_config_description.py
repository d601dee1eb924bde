"""Describing a CLI configuration, with the origin of each value and without secrets."""

import base64
import json
from collections.abc import Callable
from pathlib import Path

from lockwarden.core.sources.cli_config.credentials.docker_files import parse_docker_file
from lockwarden.core.sources.cli_config.credentials.oci_credentials import ContainerFiles
from lockwarden.core.sources.cli_config.credentials.service_helpers import HelperProgram
from lockwarden.core.sources.cli_config.credentials.tokens import TokenStore
from lockwarden.core.sources.cli_config.describe import DescribedLine, ResolvedConfig, Section, describe_config
from lockwarden.core.sources.cli_config.method_selection import build_implied_installation
from lockwarden.core.sources.cli_config.parser.settings import CliConfig

ReadConfig = Callable[..., CliConfig]
SECRET = "hidden"
FULL = """
plugin_cache_dir = "/cache"
plugin_cache_may_break_dependency_lock_file = true
colour = 1
registry_protocols {
  retry_count = 3
}
host "a.test" {
  services = { "providers.v1" = "https://u:hidden@b.test/v1/?key=hidden", "modules.v1" = 1 }
}
host "b.test" {}
credentials "a.test" {
  token = "hidden"
}
credentials "b.test" {}
credentials "c.test" { token = "hidden" }
credentials_helper "h" { args = ["--secret", "hidden"] }
oci_credentials "r.test" {
  username = "me"
  password = "hidden"
}
oci_credentials "s.test" {
  access_token = "hidden"
  refresh_token = "hidden"
}
oci_credentials "t.test" { docker_credentials_helper = "t" }
oci_default_credentials { docker_credentials_helper = "d" }
provider_installation {
  dev_overrides {
    "acme/dev" = "/builds"
  }
  filesystem_mirror {
    path = "/m"
    include = ["acme/*"]
  }
  network_mirror {
    url = "https://u:hidden@m.test/p/?key=hidden"
    exclude = ["acme/*"]
    trust_all_hashes = true
  }
  oci_mirror { repository_template = "r.test/${hostname}/${namespace}/${type}" }
  torrent {}
}
"""
AUTH = base64.b64encode(b"me:hidden").decode()
INVALID_AUTH = base64.b64encode(b"hidden").decode()


def resolve(config: CliConfig, *, environ: dict[str, str] | None = None, **overrides: object) -> ResolvedConfig:
    containers = overrides.get("containers", ContainerFiles())
    helper = overrides.get("helper")
    assert isinstance(containers, ContainerFiles)
    assert helper is None or isinstance(helper, HelperProgram)
    return ResolvedConfig(
        config=config,
        installation=config.provider_installation or build_implied_installation([]),
        variables=TokenStore(config, environ or {}).variables,
        helper=helper,
        containers=containers,
    )


def format_section(lines: tuple[DescribedLine, ...], section: Section) -> list[str]:
    matching = [line for line in lines if line.section is section]
    return [f"{line.name}: {line.value}" + (f" [{line.origin.line}]" if line.origin else "") for line in matching]


SENT = "sent to this host and to any host that its service discovery points to"


def test_all_settings_are_listed_with_lines_and_no_secrets(read_config: ReadConfig) -> None:
    config = read_config(FULL)
    assert config.credentials_helper is not None
    helper = HelperProgram(path=Path("/plugins/terraform-credentials-h"), arguments=config.credentials_helper.arguments)
    content = {
        "auths": {"r.test/x": {"auth": AUTH}, "u:hidden@z.test": {"auth": AUTH}, "y.test": {"auth": INVALID_AUTH}},
        "credHelpers": {"s.test": "c"},
        "credsStore": "store",
    }
    file = parse_docker_file(json.dumps(content).encode(), path="/docker.json")
    lines = describe_config(
        resolve(
            config,
            environ={"TF_TOKEN_c_test": "hidden", "TF_TOKEN_d_test": ""},
            helper=helper,
            containers=ContainerFiles(files=(file, parse_docker_file(b"{}", path="/empty.json"))),
        )
    )
    assert [line.section for line in lines] == sorted((line.section for line in lines), key=list(Section).index)
    assert format_section(lines, Section.FILES) == ["read: /home/.tofurc"]
    assert format_section(lines, Section.INSTALLATION) == [
        "dev_overrides: registry.opentofu.org/acme/dev is loaded from /builds, ignoring the lock file [30]",
        "1: filesystem mirror /m, for acme/* [32]",
        "2: network mirror https://m.test/p/ (all hashes trusted), for all providers except acme/* [36]",
        "3: OCI mirror r.test/${hostname}/${namespace}/${type}, for all providers [41]",
    ]
    assert format_section(lines, Section.CACHE) == [
        "plugin_cache_dir: /cache [2]",
        "plugin_cache_may_break_dependency_lock_file: true [3]",
    ]
    assert format_section(lines, Section.REGISTRIES) == ["retry_count: 3 [6]", "request_timeout_seconds: 10 [0]"]
    assert format_section(lines, Section.HOSTS) == [
        "a.test: providers.v1 at https://b.test/v1/ [8]",
        "a.test: no modules.v1 [8]",
        "b.test: no services [11]",
    ]
    assert format_section(lines, Section.TOKENS) == [
        f"c.test: token (secret), {SENT} [0]",
        f"d.test: empty token, {SENT} [0]",
        "a.test: token (secret), sent to this host and to b.test, as set in the `host` block [12]",
        "b.test: no usable token, so requests to this host are anonymous [15]",
        "c.test: overridden by a TF_TOKEN_* environment variable [16]",
        (
            "any other host: credentials helper “h”: /plugins/terraform-credentials-h with 2 arguments"
            f" (not shown), {SENT} [17]"
        ),
    ]
    assert format_section(lines, Section.OCI) == [
        "r.test: user “me” with password (secret) [18]",
        "s.test: access token (secret) [22]",
        "t.test: Docker credential helper “t” [26]",
        "any registry: Docker credential helper “d” [27]",
        "r.test/x: user “me” with password (secret) [0]",
        "y.test: the `auth` value for “y.test” in /docker.json does not decode to username:password [0]",
        "s.test: Docker credential helper “c” [0]",
        "any registry: Docker credential helper “store” [0]",
    ]
    assert format_section(lines, Section.IGNORED) == ["colour: not recognized by Terraform or OpenTofu [4]"]
    assert format_section(lines, Section.PROBLEMS) == [
        "error: Invalid provider_installation method block: unknown provider installation method “torrent” [42]",
    ]
    assert SECRET not in str(lines)
    assert SECRET not in repr(config)


def test_password_in_block_label_is_hidden(read_config: ReadConfig) -> None:
    lines = describe_config(
        resolve(
            read_config(
                'credentials "u:hidden@a.test" { token = "hidden" }\n'
                'host "u:hidden@b.test" {\n  services = { "modules.v1" = "/v1/?key=hidden" }\n}\n'
                'host "u:hidden@c.test" {}\n'
                'oci_credentials "u:hidden@d.test" {\n  username = "me"\n  password = "hidden"\n}\n'
            )
        )
    )
    assert [line.name for line in lines if line.section in {Section.HOSTS, Section.TOKENS}] == [
        "b.test",
        "c.test",
        "a.test",
    ]
    assert len(format_section(lines, Section.PROBLEMS)) == 4
    assert SECRET not in str(lines)


def test_missing_configuration_shows_defaults(read_config: ReadConfig) -> None:
    lines = describe_config(resolve(read_config(None)))
    assert [f"{line.section} {line.name}: {line.value} ({line.origin})" for line in lines] == [
        "files read: no configuration file (None)",
        "provider installation 1: origin registries (direct), for all providers (the default)",
        "registries retry_count: 1 (the default)",
        "registries request_timeout_seconds: 10 (the default)",
    ]


def test_implied_mirrors_exclude_their_providers_from_direct(read_config: ReadConfig, tmp_path: Path) -> None:
    config = read_config(None)
    installation = build_implied_installation([tmp_path])
    lines = describe_config(
        ResolvedConfig(config=config, installation=installation, variables={}, helper=None, containers=ContainerFiles())
    )
    assert format_section(lines, Section.INSTALLATION)[-1] == (
        "2: origin registries (direct), for all providers not found in the implied local mirror directories [0]"
    )


def test_empty_settings_are_described(read_config: ReadConfig) -> None:
    config = read_config(
        "provider_installation {}\noci_default_credentials { discover_ambient_credentials = false }\n"
        'credentials_helper "h" {}\noci_credentials "r.test" {\n  username = ""\n  password = ""\n}\n'
    )
    lines = describe_config(resolve(config))
    assert format_section(lines, Section.INSTALLATION) == [
        "none: no installation methods are configured, so providers cannot be installed [1]"
    ]
    assert format_section(lines, Section.OCI) == [
        "r.test: the `oci_credentials` block has an empty `username` [4]",
        (
            "container tools: Docker and Podman credentials are ignored because "
            "`discover_ambient_credentials` is false [2]"
        ),
    ]
    assert format_section(lines, Section.TOKENS) == [
        "any other host: credentials helper “h”: skipped because it is not installed [3]"
    ]


def test_unusable_container_files_are_described(read_config: ReadConfig) -> None:
    config = read_config("")
    warned = describe_config(resolve(config, containers=ContainerFiles(warning="/a cannot be read")))
    failed = describe_config(resolve(config, containers=ContainerFiles(error="/a cannot be read")))
    assert format_section(warned, Section.OCI) == [
        "container tools: all discovered credential files are ignored: /a cannot be read"
    ]
    assert format_section(failed, Section.OCI) == [
        "container tools: OCI registries cannot be queried: /a cannot be read"
    ]
