"""Which implied local mirrors replace the origin registry."""

from __future__ import annotations

from pathlib import Path

import pytest
from builders.audits import DEFAULT_HOST_ADDRESS, VERSION

from lockwarden.core.audit.configured_sources import list_configured_sources, with_sources
from lockwarden.core.audit.scheduler import ReleasePlan
from lockwarden.core.audit.source_specs import name_sources
from lockwarden.core.cli_config.loading import load_cli_config
from lockwarden.core.cli_config.method_selection import resolve_installation
from lockwarden.core.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.values.platforms import Platform


def asked(home: Path, working_folder: Path) -> list[str]:
    """Return the kinds of source queried for a provider when there is no CLI configuration."""
    environment = ClientEnvironment(
        environ={"HOME": str(home), "XDG_DATA_DIRS": str(home / "share")},
        account_home="",
        platform=Platform("linux", "amd64"),
        directory=str(working_folder),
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
def working_folder(tmp_path: Path) -> Path:
    (tmp_path / "infra").mkdir()
    return tmp_path / "infra"


def test_a_folder_of_the_operators_home_takes_the_place_of_the_origin_as_with_the_clients(
    home: Path, working_folder: Path
) -> None:
    (home / ".terraform.d" / "plugins").mkdir(parents=True)
    assert asked(home, working_folder) == ["filesystem mirror"]


def test_a_folder_beside_the_lock_file_is_looked_at_but_does_not_silence_the_origin(
    home: Path, working_folder: Path
) -> None:
    (working_folder / "terraform.d" / "plugins").mkdir(parents=True)
    assert asked(home, working_folder) == ["direct", "filesystem mirror"]
