"""The TUI lists one client's sources. An edit there applies to the other client too."""

from datetime import UTC, datetime

import pytest
from builders.audits import LINUX

from lockwarden.core.audit.plan import apply_session_choice
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.client_configuration import ClientConfiguration
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.audit.source_selection.configured_sources import ORIGINS
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment


def build_runtime(directory, name):
    file = directory / f"{name}.tfrc"
    file.write_text(f'provider_installation {{\n  network_mirror {{ url = "https://{name}.example.test/" }}\n}}\n')
    return load_runtime(directory, file)


def load_runtime(directory, file):
    environ = {"HOME": str(directory), "TF_CLI_CONFIG_FILE": str(file)}
    configured = ClientConfiguration.load(ClientEnvironment.from_process(environ))
    return Runtime(environ=environ, now=lambda: datetime.now(UTC), cache_dir=None, configured=configured)


@pytest.mark.parametrize(
    ("keeps_mirror", "expected"), [(True, ["https://other.example.test/", "direct"]), (False, ["direct"])]
)
def test_adding_direct_keeps_the_other_clients_mirror(tmp_path, keeps_mirror, expected):
    listed, other = build_runtime(tmp_path, "listed"), build_runtime(tmp_path, "other")
    options = parse_audit_options(RawOptions(), directory=tmp_path, current=LINUX)
    edited = (ORIGINS,)
    if keeps_mirror:
        edited = (*listed.resolve_sources(options), ORIGINS)

    options = apply_session_choice(options, listed, edited, options.platforms)

    assert listed.resolve_sources(options) == edited
    assert [spec.location for spec in other.resolve_sources(options)] == expected


def test_adding_direct_keeps_a_roots_vendored_mirror(tmp_path):
    vendored = tmp_path / "app/terraform.d/plugins"
    (vendored / "registry.opentofu.org/acme/widget/1.0.0/linux_amd64").mkdir(parents=True)
    (tmp_path / "empty.tfrc").touch()
    listed, other = build_runtime(tmp_path, "listed"), load_runtime(tmp_path, tmp_path / "empty.tfrc")
    options = parse_audit_options(RawOptions(), directory=tmp_path, current=LINUX)
    options = apply_session_choice(options, listed, (*listed.resolve_sources(options), ORIGINS), options.platforms)
    assert str(vendored) in [spec.location for spec in other.resolve_root_sources(options, tmp_path / "app")]
