"""Run the action's install step with the real pinned dependencies."""

import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from end_to_end.support.ci.ci_action import CHECK_STEP, INSTALL_STEP, OFFLINE_PIP, ROOT, RUN_WHEELS, Runner
from end_to_end.support.repositories.fix_project import Project

pytestmark = pytest.mark.needs(RUN_WHEELS)


def list_members(package: Path) -> set[str]:
    return {path.name for path in package.iterdir()} - {"__pycache__"}


def test_installation_is_complete_and_passes_pip_check(project: Project, tmp_path: Path) -> None:
    temporary = tmp_path / "runner temp"
    temporary.mkdir()
    environment = {**project.lockwarden.environment, **OFFLINE_PIP}
    runner = Runner(action=ROOT, checkout=project.directory, temporary=temporary, environment=environment)

    for step in (INSTALL_STEP, CHECK_STEP):
        result = runner.run(step)
        assert result.returncode == 0, result.stdout + result.stderr

    (package,) = temporary.glob("lockwarden/lib/python*/site-packages/lockwarden")
    assert list_members(package) == list_members(ROOT / "src/lockwarden")
    command = [sys.executable, "-I", "-m", "pip", "--python", temporary / "lockwarden", "check"]
    result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
    assert result.returncode == 0, result.stdout + result.stderr


def test_old_python_is_rejected_before_anything_is_installed(tmp_path: Path) -> None:
    """Otherwise the check would end with a SyntaxError and exit 1, which means findings."""
    old_python = tmp_path / "python"
    pretend = "import sys; sys.version_info = (3, 13, 9); exec(sys.argv[-1])"
    old_python.write_text(f'#!/bin/sh\nexec {shlex.join([sys.executable, "-c", pretend])} "$@"\n')
    old_python.chmod(0o755)
    runner = Runner(action=ROOT, checkout=tmp_path, temporary=tmp_path, environment={})

    context = runner.build_context() | {"steps.python.outputs.python-path": str(old_python)}
    result = runner.run_in_context(INSTALL_STEP, context)

    assert result.returncode == 2
    assert "python-version" in result.stdout
    assert not (tmp_path / "lockwarden").exists()
