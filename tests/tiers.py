"""A pytest plugin that decides which `make` target runs each test, and makes sure that CI runs every function."""

import os
import shutil
from pathlib import Path

import pytest
from builders.spare_cases import choose_each_once, choose_pairwise
from builders.thorough import THOROUGH

QUICK_TESTS = ("tests/end_to_end/smoke", "tests/snapshots", "tests/unit")
"""The directories of `make test`."""
_UNIT_TESTS = "tests/unit/"
"""`make coverage` selects these by a marker, because `-m` applies to every path of a run."""
_STARTED_FIRST = "tests/simulation/"
"""In alphabetical order, this slow directory would still be running after the other workers have finished."""
_REQUIRES_TOOLS = bool(os.environ.get("LOCKWARDEN_TEST_REQUIRE_TOOLS"))


def report_missing_tool(tool):
    """Skip the test, or fail it in CI, where a skipped test would run nowhere."""
    message = f"{tool} is not installed. Run `make integration-tools`"
    if _REQUIRES_TOOLS:
        pytest.fail(message)
    pytest.skip(message)


@pytest.hookimpl(tryfirst=True)  # The fixtures may need the tool too.
def pytest_runtest_setup(item):
    for marker in item.iter_markers("needs"):
        for tool in marker.args:
            is_installed = tool.exists() if isinstance(tool, Path) else shutil.which(tool)
            if not is_installed:
                report_missing_tool(tool)


@pytest.hookimpl(tryfirst=True)  # `-m` must see the markers that this adds.
def pytest_collection_modifyitems(config, items):
    items.sort(key=lambda item: not item.nodeid.startswith(_STARTED_FIRST))
    for item in items:
        if not item.nodeid.startswith(QUICK_TESTS):
            item.add_marker(pytest.mark.integration)
        if item.nodeid.startswith(_UNIT_TESTS):
            item.add_marker(pytest.mark.unit)
    if THOROUGH:
        return

    _thin_tables(items, "pairwise", choose_pairwise)
    _thin_tables(items, "each_once", choose_each_once)
    deselected = [item for item in items if item.get_closest_marker("thorough")]
    items[:] = [item for item in items if not item.get_closest_marker("thorough")]
    if hidden := _list_functions(deselected) - _list_functions(items):
        raise pytest.UsageError(f"every case is marked `thorough`, so CI would not run: {', '.join(sorted(hidden))}")
    config.hook.pytest_deselected(items=deselected)


def _thin_tables(items, marker, choose):
    """Leave the spare cases of each table with this marker to the thorough run."""
    tables = {}
    for item in items:
        if item.get_closest_marker(marker):
            tables.setdefault(_name_function(item), []).append(item)
    for table in tables.values():
        chosen = choose(table, always=table[0].get_closest_marker(marker).kwargs)
        for item in set(table) - chosen:
            item.add_marker(pytest.mark.thorough)


def _list_functions(items):
    return set(map(_name_function, items))


def _name_function(item):
    return item.nodeid.partition("[")[0]
