"""Build the demo's in-memory servers, filesystem mirrors and lock file."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Final

from lockwarden.demo import lock_scenarios as lock_stories
from lockwarden.demo import signing_scenarios as signing_stories
from lockwarden.demo import source_scenarios as source_stories
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.lockfile import NAME, render_demo_lock_file
from lockwarden.demo.mirrors import build_mirror_site, write_packed, write_unpacked
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.scenario import DemoScenario
from lockwarden.demo.signers import GpgNotary, Notary, Record
from lockwarden.demo.world import World

MIRROR_URL: Final = "https://mirror.example.test/"
RECORD: Final = "signatures.json"
"""Saved public keys and signatures, which make a rebuild in the same directory reproducible."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DemoWorld:
    """The servers, files and scenarios of the demo."""

    directory: Path
    lock_file: Path
    mirror_url: str
    """Base URL of the network mirror, which `world` serves."""
    filesystem_mirror: Path
    """A filesystem mirror in the packed layout."""
    unpacked_mirror: Path
    """The same packages in the unpacked layout."""
    world: World
    all_scenarios: tuple[DemoScenario, ...]

    @property
    def scenarios(self) -> tuple[DemoScenario, ...]:
        """The scenarios in `lock_file`, which has no policy."""
        return tuple(scenario for scenario in self.all_scenarios if not scenario.policy)


def build_demo(directory: Path, *, now: datetime) -> DemoWorld:
    """Build the demo in `directory`, creating it if needed. Takes a second or two.

    Reuses saved signatures, or generates keys and signatures dated before `now`. Always rewrites the lock file. Raises
    ToolError if gpg is missing or fails.
    """
    directory.mkdir(parents=True, exist_ok=True)
    scenarios = _load_scenarios(directory / RECORD) or _generate_scenarios(directory / RECORD, now=now)
    packed, unpacked = directory / "mirror", directory / "mirror-unpacked"
    mirrored = [scenario.on_disk for scenario in scenarios if scenario.on_disk is not None]
    write_packed(packed, mirrored)
    write_unpacked(unpacked, mirrored)
    lock_file = directory / "infra" / NAME
    lock_file.parent.mkdir(exist_ok=True)
    entries = (scenario.lock for scenario in scenarios if not scenario.policy)
    lock_file.write_text(render_demo_lock_file(entries), encoding="utf-8", newline="\n")
    return DemoWorld(
        directory=directory,
        lock_file=lock_file,
        mirror_url=MIRROR_URL,
        filesystem_mirror=packed,
        unpacked_mirror=unpacked,
        world=build_servers(scenarios),
        all_scenarios=scenarios,
    )


def build_servers(scenarios: Iterable[DemoScenario]) -> World:
    scenarios = tuple(scenarios)
    mirrored = [scenario.mirrored for scenario in scenarios if scenario.mirrored is not None]
    overrides = ((scenario.release.host, scenario.overrides) for scenario in scenarios)
    releases = tuple(scenario.release for scenario in scenarios)
    releases += tuple(scenario.previous for scenario in scenarios if scenario.previous is not None)
    return World.from_sites([*build_registry_sites(releases), build_mirror_site(MIRROR_URL, mirrored), *overrides])


def _load_scenarios(record_file: Path) -> tuple[DemoScenario, ...] | None:
    try:
        return _build_scenarios(Record.from_json(record_file.read_text(encoding="utf-8")))
    except OSError, ValueError, KeyError:
        # Missing, or saved by another version of the demo.
        return None


def _generate_scenarios(record_file: Path, *, now: datetime) -> tuple[DemoScenario, ...]:
    with KeyMaker() as maker:
        notary = GpgNotary(maker, now)
        scenarios = _build_scenarios(notary)
    temporary = record_file.with_suffix(".new")
    temporary.write_text(notary.record.to_json(), encoding="utf-8")
    temporary.replace(record_file)
    return scenarios


def _build_scenarios(notary: Notary) -> tuple[DemoScenario, ...]:
    """Build all scenarios. The result is byte-identical for the same signatures."""
    makers = (
        signing_stories.build_too_new_release,
        *signing_stories.SCENARIOS,
        *source_stories.SCENARIOS,
        *lock_stories.SCENARIOS,
    )
    return tuple(make(notary) for make in makers)
