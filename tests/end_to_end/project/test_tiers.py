"""Every test function runs in CI, and a missing tool cannot hide one."""

import os
import re
import subprocess
import sys
from itertools import combinations, product

import pytest
from end_to_end.support.ci.ci_action import ROOT
from tiers import QUICK_TESTS

TABLE = """
@pytest.mark.{marker}(case=[0])
@pytest.mark.parametrize("case", range(4))
@pytest.mark.parametrize("source", range(3))
@pytest.mark.parametrize("writer", range(3))"""
LOGGING_TEST = """def test_sample(case, source, writer):
    with open("cases", "a") as log:
        print(case, source, writer, file=log)
"""


def run_pytest(directory, decorator, test="def test_sample(seed): pass", **variables):
    (directory / "test_sample.py").write_text(f"import pytest\n{decorator}\n{test}\n")
    environment = {"PATH": os.defpath, "PYTHONPATH": str(ROOT / "tests"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tiers", "-m", "integration"]
    return subprocess.run(command, cwd=directory, env=environment | variables, check=False).returncode


def test_marker_may_hide_a_case_but_not_a_function(tmp_path):
    seeds = '@pytest.mark.parametrize("seed", [{}pytest.param(1, marks=pytest.mark.thorough)])'
    assert run_pytest(tmp_path, seeds.format("0, ")) == pytest.ExitCode.OK
    assert run_pytest(tmp_path, seeds.format("")) == pytest.ExitCode.USAGE_ERROR


def run_table(directory, marker, **variables):
    assert run_pytest(directory, TABLE.format(marker=marker), LOGGING_TEST, **variables) == pytest.ExitCode.OK
    return {tuple(map(int, line.split())) for line in (directory / "cases").read_text().splitlines()}


def list_pairs(cases):
    return {pair for case in cases for pair in combinations(enumerate(case), 2)}


def test_pairwise_table_keeps_every_pair_and_every_hostile_case(tmp_path):
    whole = set(product(range(4), range(3), range(3)))
    thinned = run_table(tmp_path, "pairwise")
    assert len(thinned) < 24
    assert list_pairs(thinned) == list_pairs(whole)
    assert thinned >= {case for case in whole if case[0] == 0}
    assert run_table(tmp_path, "pairwise", HYPOTHESIS_PROFILE="thorough") == whole


def test_table_of_variations_keeps_every_hostile_case_and_uses_each_value_in_an_honest_one(tmp_path):
    thinned = run_table(tmp_path, "each_once")
    honest = {case for case in thinned if case[0] != 0}
    assert thinned - honest == set(product([0], range(3), range(3)))
    assert [sorted(values) for values in zip(*honest, strict=True)] == [[1, 2, 3], [0, 1, 2], [0, 1, 2]]


def test_missing_tool_fails_only_in_ci(tmp_path):
    decorator = '@pytest.mark.parametrize("seed", [0])\n@pytest.mark.needs("no-such-program")'
    assert run_pytest(tmp_path, decorator) == pytest.ExitCode.OK
    assert run_pytest(tmp_path, decorator, LOCKWARDEN_TEST_REQUIRE_TOOLS="1") == pytest.ExitCode.TESTS_FAILED


def test_make_test_runs_every_directory_that_the_integration_tests_leave_out():
    directories = re.search(r"^QUICK_TESTS := (.*)", (ROOT / "Makefile").read_text(), re.MULTILINE)[1]
    assert tuple(directories.split()) == QUICK_TESTS
