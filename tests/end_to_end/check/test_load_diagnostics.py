"""Diagnostics for lock files that cannot be parsed."""

from pathlib import Path

from servers.installed import Lockwarden


def test_error_is_printed_once_with_its_escaped_source_line(lockwarden: Lockwarden, tmp_path: Path) -> None:
    (tmp_path / ".terraform.lock.hcl").write_text(
        'provider "registry.example.test/acme/one" {\r\n  version = "1.0.0"\r\n  hashs = [] # \x1b[2J\r\n}\r\n'
    )
    result = lockwarden.run("check", "--report=text:report.txt", folder=tmp_path, expected=2)
    assert result.err.startswith(".terraform.lock.hcl:3: error: ")
    assert "[unsupported-argument]" in result.err
    assert "hashs" not in result.out
    for output in (result.err, (tmp_path / "report.txt").read_text()):
        assert output.count(" 3 |   hashs = [] # <U+001B>[2J\n") == 1


def test_other_kinds_of_file_are_not_quoted(lockwarden: Lockwarden, tmp_path: Path) -> None:
    (tmp_path / "secrets.hcl").write_text('token = "s3cret"\n')
    result = lockwarden.run("check", "--format=markdown", "secrets.hcl", folder=tmp_path, expected=2)
    assert "secrets.hcl:1" in result.err
    assert "s3cret" not in result.out + result.err
