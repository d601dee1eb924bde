"""Platform coverage predictions match the real Terraform for a grid of lock entries and source types."""

import os
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from types import MappingProxyType

import pytest
from builders.lock_grid import MIRROR, LockGrid
from builders.memoizing_verifier import MemoizingVerifier
from builders.reading import parse
from builders.thorough import THOROUGH
from conformance.site import (
    LINUX,
    ONLY_LINUX,
    AuditRunner,
    SourceFactory,
    get_locked_hashes,
    make_in_memory_site,
    make_lock_file,
    serve_site,
)
from servers.authority import Authority
from servers.environment import environment
from servers.https import make_world_handler
from servers.terraform import Workspace, render_mirror_config

from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.local.unpacked import UnpackedProvidersSource
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.demo.keys import KeyMaker

SETTINGS = ClientSettings(client=Client.TERRAFORM)
SOURCES = ("registry", "network mirror", "packed", "unpacked")
INSTALLED = frozenset({CoverageOutcome.ACCEPTED, CoverageOutcome.ACCEPTS_ANYTHING})
_INSTALLED = re.compile(r"- Installed (\S+) v")
_FROM_CACHE = re.compile(r"- Using (\S+) v\S+ from the shared cache directory")
_ALREADY_INSTALLED = re.compile(r"- Using previously-installed (\S+) v")
_RUN_REFUSED = re.compile(r"(\S+): the cached package for")


@dataclass(frozen=True, slots=True, kw_only=True)
class Grid:
    """The generated lock entries, their sources and the predicted coverage."""

    grid: LockGrid
    locked: LockFile
    folder: Path
    variables: Mapping[str, str]
    cells: Mapping[tuple[str, str], Coverage]
    """Keyed by provider address and source."""

    def workspace(self, name: str, source: str, lock: LockFile | None = None, **extra: str) -> Workspace:
        """Create a workspace that requires every locked provider and installs from `source`."""
        kinds = {"network mirror": ("network_mirror", MIRROR), "registry": None}
        kind = kinds.get(source, ("filesystem_mirror", str(self.folder / source)))
        configuration = self.folder / f"{name}.tfrc"
        configuration.write_text("" if kind is None else render_mirror_config(*kind))
        locked = self.locked if lock is None else lock
        required = {str(provider.address): str(provider.version) for provider in locked.providers}
        variables = {**self.variables, "TF_CLI_CONFIG_FILE": str(configuration), **extra}
        workspace = Workspace.make(self.folder / name, variables, required)
        workspace.lock_file.write_bytes(locked.data)
        return workspace

    def select_entries(self, source: str, predicate: Callable[[Coverage], bool]) -> set[str]:
        """Return the labels of the entries whose predicted coverage satisfies `predicate`."""
        return {str(entry) for entry in self.grid.entries if predicate(self.cells[entry.address, source])}

    def label_entries(self, addresses: Iterable[str]) -> set[str]:
        """Return the entry labels for the given provider addresses."""
        names = {entry.address: str(entry) for entry in self.grid.entries}
        return {names[address] for address in addresses}


def predict_coverage(world: AuditRunner, locked: LockFile, directory: Path) -> Mapping[tuple[str, str], Coverage]:
    """Audit all sources and caches, and return the coverage by address and source."""
    makers: tuple[SourceFactory, ...] = (
        lambda tools: RegistrySource(tools.http, tools.store, tools.verifier, tools.settings, id="registry"),
        lambda tools: NetworkMirrorSource(tools.http, tools.store, MIRROR, tools.settings, id="network mirror"),
        lambda tools: FilesystemMirrorSource(directory / "packed", tools.store, id="packed"),
        lambda tools: FilesystemMirrorSource(directory / "unpacked", tools.store, id="unpacked"),
        lambda tools: UnpackedProvidersSource(directory / "unpacked", id="cache"),
        lambda tools: UnpackedProvidersSource(directory / "unpacked", id="installed", kind=SourceKind.INSTALLED),
    )
    review = world.audit(locked, *makers, settings=SETTINGS, platforms=ONLY_LINUX)
    return MappingProxyType(
        {
            (str(provider.address), cell.source): cell
            for provider in review.providers
            if provider.audit is not None
            for cell in compute_coverage(provider.entry, provider.audit, settings=SETTINGS, platforms=[LINUX])
        }
    )


@pytest.fixture(scope="module")
def grid(authority: Authority, key_maker: KeyMaker, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Grid]:
    directory = tmp_path_factory.mktemp("grid")
    lock_grid = LockGrid.make(key_maker)
    lock_grid.write_packed(directory / "packed")
    lock_grid.write_unpacked(directory / "unpacked")
    locked = make_lock_file({entry.address: entry.hashes for entry in lock_grid.entries}, client=Client.TERRAFORM)
    verifier = MemoizingVerifier(SignatureVerifier(find_gpg(os.environ), clock=lambda: datetime.now(UTC)))
    served = make_world_handler(lock_grid.world())
    cells = predict_coverage(make_in_memory_site(served, verifier), locked, directory)
    with serve_site(authority, served) as world:
        variables = environment(directory, proxy_url=world.proxy.url, ca_file=authority.ca_file)
        yield Grid(grid=lock_grid, locked=locked, folder=directory, variables=variables, cells=cells)


@dataclass(frozen=True, slots=True, kw_only=True)
class TerraformResult:
    """The entries that Terraform installed from one source, and those it then refused to run."""

    installed: set[str]
    refused: set[str]


@pytest.fixture(scope="module")
def run_terraform(grid: Grid) -> Callable[[str], TerraformResult]:
    """Install and start the whole grid once per source. `init` continues after a provider fails."""

    @cache
    def run(source: str) -> TerraformResult:
        workspace = grid.workspace(f"readonly {source}", source)
        output = workspace.run("init", "-lockfile=readonly", expected=1)
        assert workspace.lock_file.read_bytes() == grid.locked.data
        schema_output = workspace.run("providers", "schema", "-json", expected=1)
        return TerraformResult(
            installed=grid.label_entries(_INSTALLED.findall(output)),
            refused=grid.label_entries(_RUN_REFUSED.findall(schema_output)),
        )

    return run


@pytest.mark.parametrize("source", SOURCES)
def test_install_prediction_matches_terraform(
    grid: Grid, source: str, run_terraform: Callable[[str], TerraformResult]
) -> None:
    assert run_terraform(source).installed == grid.select_entries(source, lambda cell: cell.outcome in INSTALLED)
    others = grid.select_entries(source, lambda cell: cell.outcome is CoverageOutcome.REFUSED)
    assert others == {str(entry) for entry in grid.grid.entries} - run_terraform(source).installed


@pytest.mark.parametrize("source", SOURCES)
def test_runtime_prediction_matches_terraform(
    grid: Grid, source: str, run_terraform: Callable[[str], TerraformResult]
) -> None:
    assert run_terraform(source).refused == grid.select_entries(
        source, lambda cell: cell.runtime is CoverageOutcome.REFUSED
    )
    assert run_terraform(source).installed - run_terraform(source).refused == grid.select_entries(
        source, lambda cell: cell.runtime in INSTALLED
    )


@pytest.mark.parametrize("source", SOURCES)
def test_writable_init_adds_predicted_h1(
    grid: Grid, source: str, run_terraform: Callable[[str], TerraformResult]
) -> None:
    entries = {
        entry.address: entry.hashes for entry in grid.grid.entries if str(entry) in run_terraform(source).installed
    }
    workspace = grid.workspace(f"writing {source}", source, make_lock_file(entries, client=Client.TERRAFORM))
    workspace.run("init")
    after = parse(workspace.lock_file.read_bytes(), path="after")
    added = {
        address: {
            hash_ for hash_ in get_locked_hashes(after, address) if hash_ not in before and hash_.startswith("h1:")
        }
        for address, before in entries.items()
    }
    completing = {address: grid.cells[address, source].completing_h1 for address in entries}
    assert added == {address: set() if h1 is None else {h1.text} for address, h1 in completing.items()}
    assert any(completing.values())
    assert not _RUN_REFUSED.findall(workspace.run("providers", "schema", "-json", expected=1))


def test_plugin_cache_prediction_matches_terraform(grid: Grid) -> None:
    cache = grid.folder / "cache"
    grid.grid.write_unpacked(cache)
    output = grid.workspace("cached", "packed", TF_PLUGIN_CACHE_DIR=str(cache)).run("init", expected=1)
    assert grid.label_entries(_FROM_CACHE.findall(output)) == grid.select_entries(
        "cache", lambda c: c.outcome is CoverageOutcome.ACCEPTED
    )
    skipped = grid.select_entries("cache", lambda cell: cell.outcome is CoverageOutcome.PASSED_OVER)
    assert grid.label_entries(_INSTALLED.findall(output)) == skipped & grid.select_entries(
        "packed", lambda c: c.outcome in INSTALLED
    )


def test_installed_provider_prediction_matches_terraform(grid: Grid) -> None:
    hashless = make_lock_file(dict.fromkeys(grid.grid.required, ()), client=Client.TERRAFORM)
    workspace = grid.workspace("installed", "unpacked", hashless)
    workspace.run("init", "-lockfile=readonly")
    workspace.lock_file.write_bytes(grid.locked.data)
    schema_output = workspace.run("providers", "schema", "-json", expected=1)
    refused = grid.select_entries("installed", lambda cell: cell.runtime is CoverageOutcome.REFUSED)
    assert grid.label_entries(_RUN_REFUSED.findall(schema_output)) == refused
    output = workspace.run("init", "-lockfile=readonly", expected=1)
    reused = grid.select_entries("installed", lambda cell: cell.outcome is CoverageOutcome.ACCEPTED)
    assert grid.label_entries(_ALREADY_INSTALLED.findall(output)) == reused


def test_grid_covers_common_entries_and_all_outcomes(grid: Grid) -> None:
    combinations = {frozenset(entry.labels) for entry in grid.grid.entries}
    for expected in ((), ("h1",), ("zh",), ("h1", "zh"), ("other platform's h1", "other platform's zh"), ("wrong h1",)):
        assert frozenset(expected) in combinations
    assert len(grid.grid.entries) == (32 + 8 + 2 * 7 if THOROUGH else 17 + 8 + 7)
    assert len(grid.cells) == len(grid.grid.entries) * 6
    assert {cell.outcome for (_, source), cell in grid.cells.items() if source in SOURCES} == {
        *INSTALLED,
        CoverageOutcome.REFUSED,
    }
