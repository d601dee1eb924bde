"""Syntax errors quote their source line, but never a value from a configuration file."""

from pathlib import Path

import pytest
from servers.installed import Lockwarden


@pytest.mark.parametrize("command", [["modules"], ["check", "--modules", "--offline"]])
def test_configuration_error_quotes_line_without_value(
    lockwarden: Lockwarden, tmp_path: Path, command: list[str]
) -> None:
    (tmp_path / "main.tf").write_text('resource "a" "b" {\n  password = "hunter2\n}\n')
    (tmp_path / "other.tf").write_text('"hunter2\n')
    result = lockwarden.run(*command, folder=tmp_path, expected=2)
    assert '2 |   password = "…' in result.out + result.err
    assert "other.tf:1" in result.out + result.err
    assert "hunter2" not in result.out + result.err


def test_resolve_quotes_invalid_line_in_conflict(lockwarden: Lockwarden, tmp_path: Path) -> None:
    (tmp_path / ".terraform.lock.hcl").write_text(
        'provider "registry.terraform.io/acme/widget" {\n'
        '<<<<<<< HEAD\n  version = "1.0.0"\n=======\n  version = = "2.0.0"\n>>>>>>> upgrade\n}\n'
    )
    result = lockwarden.run("resolve", "--offline", folder=tmp_path, expected=2)
    assert '5 |   version = = "2.0.0"' in result.err
