"""Selecting a provider's sources from the CLI configuration."""

from pathlib import Path

from builders.audits import ADDRESS, VERSION

from lockwarden.core.audit.release_scope.release_plans import ReleasePlan
from lockwarden.core.audit.source_selection.configured_sources import (
    ORIGINS,
    apply_dev_override,
    list_configured_sources,
    with_sources,
)
from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.method_selection import resolve_installation
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import ProviderInstallation
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

OTHER = ProviderAddress.parse("registry.example.test/acme/other")


def environment(home: Path) -> ClientEnvironment:
    return ClientEnvironment(
        environ={"HOME": str(home), "XDG_DATA_DIRS": str(home / "share")},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory="/infra",
    )


def installation(home: Path, *methods: str) -> ProviderInstallation:
    lines = ["provider_installation {", *methods, "}"] if methods else []
    (home / ".tofurc").write_text("\n".join([*lines, ""]), encoding="utf-8")
    return resolve_installation(load_cli_config(environment(home)).raise_for_errors(), environment(home))


def sources(home: Path, *methods: str) -> tuple[SourceSpec, ...]:
    return list_configured_sources(installation(home, *methods), environment(home))


def plan(specs: tuple[SourceSpec, ...], address: ProviderAddress) -> ReleasePlan:
    by_id = {ref.id: spec for ref, spec in zip(name_sources(specs), specs, strict=True)}
    release = ReleasePlan(address=address, version=VERSION, locked=frozenset())
    return with_sources(release, by_id, contains=lambda directory, address: False)


def test_default_source_is_origin(tmp_path: Path) -> None:
    assert sources(tmp_path) == (ORIGINS,)
    assert plan((ORIGINS,), ADDRESS).sources == {"direct"}


def test_sources_follow_configuration_order(tmp_path: Path) -> None:
    specs = sources(
        tmp_path,
        'filesystem_mirror { path = "mirror" }',
        'network_mirror { url = "https://user:pass@m.example.test/providers" }',
        'oci_mirror { repository_template = "oci.example.test/${hostname}/${namespace}/${type}" }',
        "direct { download_retry_count = 5 }",
    )
    assert [(spec.kind, spec.location) for spec in specs] == [
        (SourceKind.FILESYSTEM_MIRROR, "/infra/mirror"),
        (SourceKind.NETWORK_MIRROR, "https://m.example.test/"),
        (SourceKind.OCI_MIRROR, "oci://oci.example.test/${hostname}/${namespace}/${type}"),
        (SourceKind.DIRECT, "direct"),
    ]
    assert [ref.id for ref in name_sources(specs)] == ["mirror", "m.example.test", "oci.example.test", "direct"]
    assert "pass" not in repr(specs)


def test_mirror_with_invalid_url_is_listed(tmp_path: Path) -> None:
    (spec,) = sources(tmp_path, f'network_mirror {{ url = "https://{"a" * 64}\\u00fc.example.test:0443/x/" }}')
    assert spec.kind is SourceKind.NETWORK_MIRROR
    assert "example.test" in spec.location


def test_include_and_exclude_select_sources(tmp_path: Path) -> None:
    specs = sources(
        tmp_path,
        f'network_mirror {{\n url = "https://m.example.test/"\n include = ["{ADDRESS}"]\n}}',
        f'direct {{ exclude = ["{ADDRESS}"] }}',
    )
    assert plan(specs, ADDRESS).sources == {"m.example.test"}
    assert plan(specs, OTHER).sources == {"direct"}
    assert plan(specs, OTHER).problems == ()


def test_duplicate_sources_are_queried_once(tmp_path: Path) -> None:
    mirror = 'network_mirror { url = "https://m.example.test/" }'
    specs = sources(tmp_path, mirror, mirror, "direct { download_retry_count = 1 }")
    assert plan((*specs, ORIGINS), ADDRESS).sources == {"m.example.test", "direct"}


def test_explicit_source_serves_excluded_provider(tmp_path: Path) -> None:
    specs = (*sources(tmp_path, f'direct {{ exclude = ["{ADDRESS}"] }}'), ORIGINS)
    assert plan(specs, ADDRESS).sources == {"direct (2)"}
    assert plan(specs, OTHER).sources == {"direct"}


def test_provider_without_source_warns(tmp_path: Path) -> None:
    release = plan(sources(tmp_path, f'direct {{ exclude = ["{ADDRESS}"] }}'), ADDRESS)
    assert release.sources == frozenset()
    (problem,) = release.problems
    assert (problem.code, problem.severity) == ("no-source", Severity.WARNING)
    assert str(ADDRESS) in problem.hint


def test_dev_override_notes_only_its_provider(tmp_path: Path) -> None:
    config = installation(tmp_path, f'dev_overrides {{\n "{ADDRESS}" = "/build"\n}}', "direct {}")
    release = ReleasePlan(address=ADDRESS, version=VERSION, locked=frozenset())
    (note,) = apply_dev_override(release, config).problems
    assert (note.code, note.severity) == ("dev-override", Severity.NOTE)
    assert all(part in note.message for part in (f"{tmp_path / '.tofurc'}:3", "/build"))
    other = ReleasePlan(address=OTHER, version=VERSION, locked=frozenset())
    assert apply_dev_override(other, config) == other
