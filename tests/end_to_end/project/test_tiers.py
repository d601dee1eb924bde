"""Every test function runs in CI, and a missing tool cannot hide one."""

import os
import re
import subprocess
import sys

import pytest
from end_to_end.support.ci.ci_action import ROOT
from tiers import QUICK_TESTS


def run_pytest(directory, decorator, **variables):
    (directory / "test_sample.py").write_text(f"import pytest\n{decorator}\ndef test_sample(seed): pass\n")
    environment = {"PATH": os.defpath, "PYTHONPATH": str(ROOT / "tests"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-p", "tiers", "-m", "integration"]
    return subprocess.run(command, cwd=directory, env=environment | variables, check=False).returncode


def test_marker_may_hide_a_case_but_not_a_function(tmp_path):
    seeds = '@pytest.mark.parametrize("seed", [{}pytest.param(1, marks=pytest.mark.thorough)])'
    assert run_pytest(tmp_path, seeds.format("0, ")) == pytest.ExitCode.OK
    assert run_pytest(tmp_path, seeds.format("")) == pytest.ExitCode.USAGE_ERROR


def test_missing_tool_fails_only_in_ci(tmp_path):
    decorator = '@pytest.mark.parametrize("seed", [0])\n@pytest.mark.needs("no-such-program")'
    assert run_pytest(tmp_path, decorator) == pytest.ExitCode.OK
    assert run_pytest(tmp_path, decorator, LOCKWARDEN_TEST_REQUIRE_TOOLS="1") == pytest.ExitCode.TESTS_FAILED


def test_make_test_runs_every_directory_that_the_integration_tests_leave_out():
    directories = re.search(r"^QUICK_TESTS := (.*)", (ROOT / "Makefile").read_text(), re.MULTILINE)[1]
    assert tuple(directories.split()) == QUICK_TESTS
