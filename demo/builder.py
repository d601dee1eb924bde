"""Build the demo's in-memory servers, filesystem mirrors and lock file."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Final

from lockwarden.demo import lock_scenarios as lock_stories
from lockwarden.demo import signing_scenarios as signing_stories
from lockwarden.demo import source_scenarios as source_stories
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.lockfile import NAME, lock_text
from lockwarden.demo.mirrors import network_mirror_site, write_packed, write_unpacked
from lockwarden.demo.releases import registry_sites
from lockwarden.demo.scenario import Story
from lockwarden.demo.signers import GpgNotary, Notary, Record
from lockwarden.demo.world import World

MIRROR_URL: Final = "https://mirror.example.test/"
RECORD: Final = "signatures.json"
"""Saved public keys and signatures, which make a rebuild in the same directory reproducible."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DemoWorld:
    """The servers, files and scenarios of the demo."""

    folder: Path
    lock_file: Path
    mirror_url: str
    """Base URL of the network mirror, which `world` serves."""
    filesystem_mirror: Path
    """A filesystem mirror in the packed layout."""
    unpacked_mirror: Path
    """The same packages in the unpacked layout."""
    world: World
    stories: tuple[Story, ...]


def build(folder: Path, *, now: datetime) -> DemoWorld:
    """Build the demo in `directory`, creating it if needed. Takes a second or two.

    Reuses saved signatures, or generates keys and signatures dated before `now`. Always rewrites the lock file. Raises
    ToolError if gpg is missing or fails.
    """
    folder.mkdir(parents=True, exist_ok=True)
    scenarios = _recorded_stories(folder / RECORD) or _new_stories(folder / RECORD, now=now)
    packed, unpacked = folder / "mirror", folder / "mirror-unpacked"
    mirrored = [scenario.in_folders for scenario in scenarios if scenario.in_folders is not None]
    write_packed(packed, mirrored)
    write_unpacked(unpacked, mirrored)
    lock_file = folder / "infra" / NAME
    lock_file.parent.mkdir(exist_ok=True)
    lock_file.write_text(lock_text(scenario.lock for scenario in scenarios), encoding="utf-8", newline="\n")
    return DemoWorld(
        folder=folder,
        lock_file=lock_file,
        mirror_url=MIRROR_URL,
        filesystem_mirror=packed,
        unpacked_mirror=unpacked,
        world=world_of(scenarios),
        stories=scenarios,
    )


def world_of(stories: Iterable[Story]) -> World:
    """Build the registries and network mirror for the scenarios."""
    stories = tuple(stories)
    mirrored = [scenario.mirrored for scenario in stories if scenario.mirrored is not None]
    overrides = ((scenario.release.host, scenario.answers) for scenario in stories)
    releases = tuple(scenario.release for scenario in stories)
    return World.of([*registry_sites(releases), network_mirror_site(MIRROR_URL, mirrored), *overrides])


def _recorded_stories(record_file: Path) -> tuple[Story, ...] | None:
    try:
        return _told_by(Record.from_json(record_file.read_text(encoding="utf-8")))
    except (OSError, ValueError, KeyError):
        # Missing, or saved by another version of the demo.
        return None


def _new_stories(record_file: Path, *, now: datetime) -> tuple[Story, ...]:
    with KeyMaker() as maker:
        notary = GpgNotary(maker, now)
        scenarios = _told_by(notary)
    temporary = record_file.with_suffix(".new")
    temporary.write_text(notary.record.to_json(), encoding="utf-8")
    temporary.replace(record_file)
    return scenarios


def _told_by(notary: Notary) -> tuple[Story, ...]:
    """Build all scenarios. The result is byte-identical for the same signatures."""
    makers = (*signing_stories.STORIES, *source_stories.STORIES, *lock_stories.STORIES)
    return tuple(make(notary) for make in makers)
