"""Tests that commands import only what they need, to keep startup fast. Each test uses a fresh interpreter."""

import subprocess
import sys
from collections.abc import Callable
from importlib.util import find_spec
from pathlib import Path

import pytest
from servers.installed import COMMAND_TIMEOUT

LOCK_FILE = '\nprovider "example.test/acme/widget" {\n  version = "1.0.0"\n}\n'
HEAVY = (
    "asyncio",
    "cryptography",
    "gnupg",
    "hcl2",
    "httpcore",
    "httpx",
    "isal",
    "lark",
    "pygments",
    "regex",
)
TUI_LIBRARIES = ("rich", "textual")
CODE = (
    "import sys; from lockwarden.cli.main import main\n"
    "for words in sys.argv[1:]: sys.argv[1:] = words.split(); main()\n"
    "names = [name for name, module in sys.modules.items() if module]\n"
    "own = [name for name in names if name.startswith('lockwarden.')]\n"
    "print('loaded', *{name.partition('.')[0] for name in names}, *own)"
)
OTHER_COMMAND_MODULES = {
    f"lockwarden.cli.{name}"
    for name in (
        "commands.bundle",
        "config.command",
        "commands.hash",
        "commands.lock",
        "modules.command",
        "registry.backfill",
        "interactive.review",
    )
}
TUI_IMPORTS = (
    "import sys, lockwarden.cli.shared.appearance, lockwarden.cli.interactive.review, "
    "lockwarden.cli.interactive.review_setup, lockwarden.tui.app; "
)
OTHER_SCREEN_MODULES = {
    f"lockwarden.{name}"
    for name in (
        "cli.commands.check",
        "core.extras.conflicts.loading",
        "core.workspace.discovery.removed_lock_files",
        "core.audit.modules.trees",
        "core.audit.network",
        "tui.modules.controller",
        "tui.controllers.launchers",
        "tui.conflicts.controller",
        "tui.modules.screen",
        "tui.sources.screen",
        "tui.controllers.policy",
    )
}
UNUSED = {
    f"lockwarden.core.{name}"
    for name in (
        "trust.approvals.read",
        "authentication.archives.inspection",
        "authentication.archives.streams",
        "audit.bundles",
        "sources.cli_config.credentials.docker_files",
        "sources.cli_config.credentials.helper_programs",
        "sources.cli_config.parser.json_grammar",
        "sources.cli_config.parser.methods",
        "sources.cli_config.credentials.oci_credentials",
        "authentication.ssh.ssh_signature",
        "workspace.baseline.policies",
        "workspace.files.tracked_lock_files",
        "workspace.git.executable",
        "workspace.git.repository",
        "sources.http.downloads",
        "sources.http.package_streams",
        "terraform.lockfile.edit",
        "audit.modules",
        "review.modules",
        "sources.oci",
        "authentication.cosign",
        "trust.policy.read",
        "extras.backfill.metadata",
        "reports.text.hash_table",
        "reports.model.json_values",
        "reports.model.module_findings",
        "review.modules.rules.review",
        "trust.approvals.signed_approvals",
        "sources.local",
        "sources.network_mirror",
        "sources.oci_mirror",
        "terraform.configuration.terragrunt.stacks",
        "terraform.configuration.terragrunt",
        "terraform.configuration.terragrunt.scope",
    )
}
"""Modules needed only for `--base`, Git, policies, mirrors, Terragrunt, package downloads or other report formats."""


@pytest.fixture
def list_imports(program_environment: Callable[..., dict[str, str]], tmp_path: Path) -> Callable[..., set[str]]:
    """A function that runs commands on a canonical lock file and returns the names of the imported modules."""
    (tmp_path / ".terraform.lock.hcl").write_text(LOCK_FILE, encoding="utf-8")

    def run(*commands: str) -> set[str]:
        result = subprocess.run(
            [sys.executable, "-c", CODE, *commands],
            cwd=tmp_path,
            env=program_environment(),
            capture_output=True,
            text=True,
            timeout=COMMAND_TIMEOUT,
        )
        assert result.returncode == 0, result.stderr
        return set(result.stdout.splitlines()[-1].split()[1:])

    return run


def test_help_and_version_import_no_heavy_libraries(list_imports: Callable[..., set[str]]) -> None:
    modules = list_imports("--version", "--help", "check --help", "cache --help")
    assert "click" in modules
    assert modules & {*HEAVY, *TUI_LIBRARIES, "ssl"} == set()


def test_hook_imports_no_network_code_or_planner_before_it_finds_a_root() -> None:
    code = "import sys, lockwarden.cli.commands.check, lockwarden.core.commands.hooks.check_hook; print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert set(result.stdout.split()) & {*HEAVY, "ssl", "lockwarden.core.review.hints.planner"} == set()


def test_offline_check_imports_no_http_client_grammar_or_tui(list_imports: Callable[..., set[str]]) -> None:
    modules = list_imports("check --offline .")
    assert "asyncio" in modules
    assert modules & {"gnupg", "hcl2", "httpcore", "httpx", "lark", "regex", *TUI_LIBRARIES, "pygments"} == set()


def test_online_check_imports_no_tui_or_unused_features(
    list_imports: Callable[..., set[str]],
) -> None:
    modules = list_imports("check .")
    assert "httpx" in modules
    assert modules & {"hcl2", "lark", *TUI_LIBRARIES, "pygments", "difflib", "zipfile"} == set()
    assert "lockwarden.core.sources.registry.client" in modules
    assert {name for name in UNUSED | OTHER_COMMAND_MODULES if find_spec(name) is None} == set()
    assert modules & (UNUSED | OTHER_COMMAND_MODULES) == set()


def test_tui_startup_imports_no_http_client_or_other_screens() -> None:
    result = subprocess.run(
        [sys.executable, "-c", f"{TUI_IMPORTS}print(*sys.modules)"],
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert result.returncode == 0, result.stderr
    modules = set(result.stdout.split())
    assert "lockwarden.tui.review.screen" in modules
    assert {screen for screen in OTHER_SCREEN_MODULES if find_spec(screen) is None} == set()
    assert modules & {"gnupg", "hcl2", "httpcore", "httpx", "lark", *OTHER_SCREEN_MODULES} == set()


def test_garbage_collector_is_frozen_at_exit() -> None:
    code = (
        "import atexit, gc, sys; from lockwarden.cli.start import main\n"
        "atexit.register(lambda: print(gc.isenabled(), len(gc.get_objects()) < gc.get_freeze_count()))\n"
        "sys.argv[1:] = ['--version']; sys.exit(main())"
    )
    result = subprocess.run([sys.executable, "-I", "-c", code], capture_output=True, text=True, check=True)
    assert result.stdout.splitlines()[-1] == "False True"
