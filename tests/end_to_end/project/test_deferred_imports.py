"""The entry point with the lazy imports of Python 3.15. The fork server preloads every module, so it is not used."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from end_to_end.support.repositories.fix_project import PLANTED_ZH, Project
from servers.installed import COMMAND_TIMEOUT, PROGRAM
from servers.terminal import run_in_terminal

pytestmark = pytest.mark.skipif(not hasattr(sys, "set_lazy_imports"), reason="this Python has no lazy imports")

START = "import sys\nfrom lockwarden.cli.start import main\nsys.exit(main())\n"
LIST_DEFERRED = """
import sys, types
def list_deferred():
    modules = [module for name, module in sys.modules.copy().items() if name.startswith("lockwarden.")]
    values = (value for module in modules for value in vars(module).copy().values())
    return [value for value in values if type(value) is types.LazyImportType]
"""
DESCRIBE_CLASSES = """
import dataclasses, importlib, json, pkgutil, sys
if sys.argv[1] == "lazy":
    from lockwarden.core.system.lazy_imports import defer_imports
    defer_imports()
fields = {}
for package in map(importlib.import_module, ("lockwarden.cli", "lockwarden.core", "lockwarden.tui")):
    for found in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        for name, value in vars(importlib.import_module(found.name)).copy().items():
            if isinstance(value, type) and value.__module__ == found.name:
                declared = dataclasses.fields(value) if dataclasses.is_dataclass(value) else ()
                described = [(field.name, field.kw_only) for field in declared]
                fields[f"{found.name}.{name}"] = [described, getattr(value, "__struct_fields__", ())]
from lockwarden.core.system.lazy_imports import load_deferred_imports
load_deferred_imports()
print(json.dumps(fields))
"""


def run(project: Project, *command: str | Path, **extra: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        cwd=project.directory,
        env={**project.lockwarden.environment, **extra},
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )


def test_check_verifies_over_https_and_runs_nothing_from_the_checkout(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    project.write({f"{name}.py": "raise SystemExit(77)" for name in ("asyncio", "hashlib", "httpx", "json", "ssl")})
    result = run(project, PROGRAM, "check", "--format=json", PYTHONPATH=":")
    assert result.returncode == 1, result.stderr
    (provider,) = json.loads(result.stdout)["lock_files"][0]["providers"]
    assert [row["hash"] for row in provider["hashes"] if row["verdict"] == "disowned"] == [PLANTED_ZH]
    assert project.list_downloads()


@pytest.mark.parametrize("module", ["httpcore", "lockwarden.core.authentication.gpg.verify"])
def test_import_error_is_reported(module: str, project: Project) -> None:
    result = run(project, sys.executable, "-c", f"import sys; sys.modules[{module!r}] = None\n{START}", "check")
    assert result.returncode == 2
    assert module in result.stderr


@pytest.mark.parametrize(("command", "is_lazy"), [(["check", "--offline"], True), (["upgrade", "acme/widget"], False)])
def test_only_a_reader_leaves_imports_deferred(command: list[str], is_lazy: bool, project: Project) -> None:
    report = "import atexit; atexit.register(lambda: print(sys.get_lazy_imports(), bool(list_deferred())))\n"
    result = run(project, sys.executable, "-c", LIST_DEFERRED + report + START, *command)
    assert result.stdout.splitlines()[-1] == ("all True" if is_lazy else "normal False"), result.stderr
    assert project.lock_file.read_text() == project.render("old" if is_lazy else "new")


@pytest.mark.parametrize(("has_provider", "shown"), [(True, b"Passed"), (False, b"Failed")])
def test_tui_loads_the_rest_without_a_key(has_provider: bool, shown: bytes, project: Project) -> None:
    if not has_provider:  # No audit starts.
        project.lock_file.write_text("")
    watch = """
import os, threading, time
def watch():
    while not ("lockwarden.tui.app" in sys.modules and sys.get_lazy_imports() == "normal" and not list_deferred()):
        time.sleep(0.1)
    os.write(2, b"nothing deferred")
threading.Thread(target=watch, daemon=True).start()
"""
    command = [sys.executable, "-c", LIST_DEFERRED + watch + START]
    with run_in_terminal(command, folder=project.directory, environment=project.lockwarden.environment) as terminal:
        terminal.wait_for(b"nothing deferred", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(shown, seconds=COMMAND_TIMEOUT)
        terminal.press(b"q")
        assert terminal.process.wait(COMMAND_TIMEOUT) == (0 if has_provider else 1)


def test_every_module_defines_the_same_fields(project: Project) -> None:
    eager, lazy = (run(project, sys.executable, "-c", DESCRIBE_CLASSES, mode) for mode in ("eager", "lazy"))
    assert lazy.returncode == 0, lazy.stderr
    assert json.loads(lazy.stdout) == json.loads(eager.stdout)
