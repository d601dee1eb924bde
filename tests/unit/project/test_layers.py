"""Import contracts cover every module, reject reversed imports and match the architecture page."""

import configparser
import re
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from typing import Final

import grimp
import pytest
from grimp import ImportGraph

ROOT: Final = Path(__file__).parents[3]
ARCHITECTURE: Final = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")
TOP: Final = ("cli", "core", "demo", "tui")
Layers = Sequence[frozenset[str]]


def read_contract(name: str) -> tuple[str, Layers]:
    """Return a contract's container and its layers, from top to bottom."""
    parser = configparser.ConfigParser(interpolation=None)
    parser.read(ROOT / ".importlinter", encoding="utf-8")
    section = parser[f"importlinter:contract:{name}"]
    container = section.get("containers", "").strip()
    lines = section["layers"].split("\n")
    return container, [frozenset(map(str.strip, line.split("|"))) for line in lines if line.strip()]


@pytest.fixture(scope="module")
def graph() -> ImportGraph:
    return grimp.build_graph("lockwarden", cache_dir=None)


def find_violations(graph: ImportGraph, container: str, layers: Layers) -> set[tuple[str, str]]:
    violations = graph.find_illegal_dependencies_for_layers(
        layers=[set(layer) for layer in layers], containers={container} if container else None
    )
    return {(dependency.importer, dependency.imported) for dependency in violations}


@pytest.mark.parametrize("name", ["top-level", "core", "sources", "tui"])
def test_reversed_import_breaks_the_contract(graph: ImportGraph, name: str) -> None:
    container, layers = read_contract(name)
    assert find_violations(graph, container, layers) == set()
    prefix = f"{container}." if container else ""
    reversed_count = 0
    for above, below in pairwise(layers):
        for high, low in ((f"{prefix}{upper}", f"{prefix}{lower}") for upper in above for lower in below):
            chains = graph.find_shortest_chains(importer=high, imported=low, as_packages=True)
            importer, imported = next(((chain[0], chain[-1]) for chain in sorted(chains) if len(chain) == 2), ("", ""))
            if not importer:
                continue
            graph.add_import(importer=imported, imported=importer)
            try:
                assert (low, high) in find_violations(graph, container, layers)
            finally:
                graph.remove_import(importer=imported, imported=importer)
            reversed_count += 1
    assert reversed_count >= len(layers) // 2


def test_contracts_cover_every_module(graph: ImportGraph) -> None:
    _, top_level = read_contract("top-level")
    assert frozenset().union(*top_level) == {f"lockwarden.{name}" for name in TOP}
    for name in ("core", "tui"):
        container, layers = read_contract(name)
        directory = ROOT.joinpath(*container.split(".")[1:])
        on_disk = {path.stem for path in directory.glob("*.py")} | {
            path.parent.name for path in directory.glob("*/__init__.py")
        }
        assert frozenset().union(*layers) == on_disk - {"__init__"}, "a package that no layer holds"
    modules = {
        ".".join(("lockwarden", *path.relative_to(ROOT).with_suffix("").parts)).removesuffix(".__init__")
        for name in TOP
        for path in (ROOT / name).rglob("*.py")
    }
    entry_points = {"lockwarden", "lockwarden.__main__", "lockwarden.api", *graph.find_descendants("lockwarden.api")}
    assert modules == graph.modules - entry_points, "a file that the contract does not see"


def test_architecture_diagram_matches_the_contracts() -> None:
    (diagram,) = re.findall(r"^## Layers\n\n```\n(.*?)^```", ARCHITECTURE, re.MULTILINE | re.DOTALL)
    rows = [frozenset(re.split(r" │ ", re.split(r"\s{2,}", line)[0])) for line in diagram.splitlines()]
    _, top_level = read_contract("top-level")
    _, core = read_contract("core")
    above = [frozenset(name.removeprefix("lockwarden.") for name in layer) for layer in top_level[:-1]]
    documented = [frozenset(name.removeprefix("core/") for name in layer) for layer in rows]
    assert documented == [*above, *core]
    assert top_level[-1] == {"lockwarden.core"}


@pytest.mark.parametrize("page", ["docs/architecture.md", "CONTRIBUTING.md"])
def test_documented_source_paths_exist(page: str) -> None:
    text = (ROOT / page).read_text(encoding="utf-8")
    paths = re.findall(r"`((?:core|cli|tui|demo|tests|docs)/[\w./]+)`", text)
    assert paths
    assert [path for path in paths if not (ROOT / path).exists()] == []
