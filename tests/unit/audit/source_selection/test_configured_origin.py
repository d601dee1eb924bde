"""Which implied local mirrors replace the origin registry."""

from pathlib import Path

import pytest
from builders.audits import DEFAULT_HOST_ADDRESS, VERSION

from lockwarden.core.audit.release_scope.release_plans import ReleasePlan
from lockwarden.core.audit.source_selection.configured_sources import list_configured_sources, with_sources
from lockwarden.core.audit.source_selection.source_specs import name_sources
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.method_selection import resolve_installation
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.values.platforms import Platform


def queried_kinds(home: Path, working_dir: Path) -> list[str]:
    """Return the kinds of source queried for a provider when there is no CLI configuration."""
    environment = ClientEnvironment(
        environ={"HOME": str(home), "XDG_DATA_DIRS": str(home / "share")},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory=str(working_dir),
    )
    specs = list_configured_sources(resolve_installation(load_cli_config(environment), environment), environment)
    by_id = {ref.id: spec for ref, spec in zip(name_sources(specs), specs, strict=True)}
    release = with_sources(
        ReleasePlan(address=DEFAULT_HOST_ADDRESS, version=VERSION, locked=frozenset()),
        by_id,
        contains=lambda directory, address: True,
    )
    assert release.sources is not None
    return sorted(by_id[id_].kind.value for id_ in release.sources)


@pytest.fixture
def home(tmp_path: Path) -> Path:
    (tmp_path / "home").mkdir()
    return tmp_path / "home"


@pytest.fixture
def working_dir(tmp_path: Path) -> Path:
    (tmp_path / "infra").mkdir()
    return tmp_path / "infra"


def test_implied_mirror_in_home_replaces_origin(home: Path, working_dir: Path) -> None:
    (home / ".terraform.d" / "plugins").mkdir(parents=True)
    assert queried_kinds(home, working_dir) == ["filesystem mirror"]


def test_implied_mirror_in_working_directory_keeps_origin(home: Path, working_dir: Path) -> None:
    (working_dir / "terraform.d" / "plugins").mkdir(parents=True)
    assert queried_kinds(home, working_dir) == ["direct", "filesystem mirror"]
