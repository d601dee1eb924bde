"""The tests take nothing from the contributor's environment, except what they need on purpose."""

import os
import shutil
import socket
import subprocess
import sys

import pytest
from end_to_end.support.ci.ci_action import ROOT
from fakes.git_commands import git, prepare_repository

from lockwarden.core.values.clients import DEFAULT_REGISTRIES

TOKEN = "a-personal-token"
WORKERS = pytest.mark.parametrize("workers", ["0", "1"], ids=["one process", "with a worker"])


def run_pytest(directory, source, *arguments, **variables):
    (directory / "test_sample.py").write_text(source)
    (directory / "pytest.ini").write_text(f"[pytest]\npythonpath = '{ROOT / 'tests'}'\naddopts = -p isolation\n")
    environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "TMPDIR": str(directory), **variables}
    command = [sys.executable, "-m", "pytest", *arguments]
    return subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, timeout=300)


@WORKERS
def test_only_installers_get_the_users_index_and_proxy(tmp_path, workers):
    source = f"""
import os
from textual import constants

AT_IMPORT = dict(os.environ)

def test_sample(installer_environment):
    assert constants.COLOR_SYSTEM == "auto"
    for name in ("PIP_INDEX_URL", "https_proxy", "SSL_CERT_FILE"):
        assert installer_environment[name] == "set"
        assert name not in AT_IMPORT
    assert installer_environment["HOME"] == {str(tmp_path)!r} != os.environ["HOME"]
    assert "GIT_DIR" not in installer_environment
"""
    variables = dict.fromkeys(("PIP_INDEX_URL", "https_proxy", "SSL_CERT_FILE", "GIT_DIR"), "set")
    result = run_pytest(tmp_path, source, "-n", workers, TEXTUAL_COLOR_SYSTEM="standard", **variables)
    assert result.returncode == 0, result.stdout


@pytest.mark.parametrize("host", sorted(DEFAULT_REGISTRIES))
def test_public_registry_is_not_looked_up(host):
    assert socket.getaddrinfo.__module__ == "isolation"
    with pytest.raises(socket.gaierror, match="may not reach"):
        socket.getaddrinfo(host.encode(), None)


def test_git_cannot_reach_the_repository_of_a_rebase(tmp_path):
    repository, tests = tmp_path / "repository", tmp_path / "tests"
    repository.mkdir()
    tests.mkdir()
    prepare_repository(repository)
    source = """
import subprocess

def test_sample(tmp_path):
    subprocess.run(["git", "init"], cwd=tmp_path, check=True)
    subprocess.run(["git", "config", "user.name", "Fixture"], cwd=tmp_path, check=True)
"""
    result = run_pytest(tests, source, GIT_DIR=str(repository / ".git"))
    assert result.returncode == 0, result.stdout
    assert git(repository, "config", "user.name") == "Test\n"


@WORKERS
def test_snapshot_report_has_no_token(tmp_path, workers):
    source = "from textual.app import App\n\ndef test_sample(snap_compare):\n    assert snap_compare(App())\n"
    variables = dict.fromkeys(("TF_TOKEN_example_test", "PIP_INDEX_URL", "COVERAGE_TOKEN"), TOKEN)
    result = run_pytest(tmp_path, source, "-n", workers, **variables)

    assert result.returncode == pytest.ExitCode.TESTS_FAILED
    report = (tmp_path / "snapshot_report.html").read_text(encoding="utf-8")
    assert "test_sample" in report
    assert TOKEN not in report


def test_signature_tests_use_the_selected_gpg(tmp_path):
    log, program = tmp_path / "log", tmp_path / "other-gpg"
    program.write_text(f'#!/bin/sh\necho "$*" >>"{log}"\nexec "{shutil.which("gpg")}" "$@"\n')
    program.chmod(0o755)
    # These tests make keys, and verify signatures with Lockwarden's own code.
    test = "tests/contract/gpg_signatures/test_expiry.py"
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "--exitfirst", test]

    subprocess.run(command, cwd=ROOT, env={"PATH": os.environ["PATH"], "LOCKWARDEN_TEST_GPG": program}, check=True)

    arguments = log.read_text().split()
    assert "--detach-sign" in arguments
    assert "--verify" in arguments


def test_missing_gpg_stops_the_run(tmp_path):
    result = run_pytest(tmp_path, "def test_sample(): pass\n", LOCKWARDEN_TEST_GPG=str(tmp_path / "missing"))
    assert result.returncode == pytest.ExitCode.USAGE_ERROR
