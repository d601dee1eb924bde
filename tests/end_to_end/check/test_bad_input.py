"""Invalid input produces an error and a hint on stderr, exits with code 2 and writes nothing."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

import pytest
from servers.https import HttpsServer
from servers.installed import Lockwarden

ZH = "zh:" + "ab" * 32
BLOCK = f'provider "registry.example.test/acme/one" {{\n  version = "1.4.0"\n  hashes = [\n    "{ZH}",\n  ]\n}}\n'
MISSING_VERSION = BLOCK.replace('  version = "1.4.0"\n', "")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    directory = tmp_path / "configuration"
    directory.mkdir()
    return directory


BAD_FILES = {
    "not UTF-8": (b'provider "x\xff" {}\n', r":1: error: .*UTF-8"),
    "UTF-16": (BLOCK.encode("utf-16"), r":1: error: .*UTF-16"),
    "merge conflict": (
        f"{BLOCK}<<<<<<< HEAD\n{BLOCK}=======\n{BLOCK}>>>>>>> other\n".encode(),
        r":7: error: .*conflict.*lines 7, 14, 21",
    ),
    "two blocks": (f"{BLOCK}\n{BLOCK}".encode(), r":8: error: .*(?s:.*)\b1\b"),
    "unknown attribute": (BLOCK.replace("version", "vresion").encode(), r":2: error: .*vresion"),
    "empty hashes": (
        b'provider "registry.example.test/acme/one" {\n  version = "1.4.0"\n  hashes = []\n}\n',
        r":3: error",
    ),
    "hash without a scheme": (BLOCK.replace("zh:", "").encode(), r":3: error: .*scheme.*line 4"),
    "no version": (MISSING_VERSION.encode(), r":1: error: .*version"),
    "unclosed": (b'provider "x" {', r":1: error: "),
    "a file of the configuration": (
        b'terraform {\n}\nresource "a" "b" {\n}\n',
        r":1: error: not a lock file.*terraform",
    ),
    "no HCL": (b"\x00\x01\x02", r":1: error: "),
}


def pair_with_commands(cases: Iterable[Any], commands: Sequence[str | None]) -> list[Any]:
    """Pair all cases with the first command and a sample with the others. The remaining pairs are `thorough`."""
    return [
        pytest.param(case, command, marks=() if not offset or index % 5 == offset else pytest.mark.thorough)
        for offset, command in enumerate(commands)
        for index, case in enumerate(cases)
    ]


@pytest.mark.parametrize(("name", "command"), pair_with_commands(BAD_FILES, ["check", "lock", "keys", None]))
def test_invalid_lock_file_reports_line_and_hint(
    lockwarden: Lockwarden, folder: Path, command: str | None, name: str, https_server: HttpsServer
) -> None:
    content, expected = BAD_FILES[name]
    file = folder / ".terraform.lock.hcl"
    file.write_bytes(content)
    result = lockwarden.run(*([command] if command else []), ".", folder=folder, expected=2)
    assert re.search(rf"^\.terraform\.lock\.hcl{expected}", result.err, re.MULTILINE), result.err
    assert "  hint: " in result.err
    assert file.read_bytes() == content
    assert [path.name for path in folder.iterdir()] == [".terraform.lock.hcl"]
    assert https_server.journal.requests == ()


def test_all_errors_in_a_file_are_reported(lockwarden: Lockwarden, folder: Path) -> None:
    text = f"{MISSING_VERSION}\nmodule {{\n}}\n{BLOCK.replace('acme/one', 'acme/two').replace('zh:', '')}"
    (folder / ".terraform.lock.hcl").write_text(text)
    result = lockwarden.run("check", folder=folder, expected=2)
    assert len(re.findall(r"^\.terraform\.lock\.hcl:\d+: error: ", result.err, re.MULTILINE)) == 3


def test_oversized_file_error_names_limit(lockwarden: Lockwarden, folder: Path) -> None:
    with (folder / ".terraform.lock.hcl").open("wb") as file:
        file.truncate(33 * 1024 * 1024)
    result = lockwarden.run("check", folder=folder, expected=2)
    assert "limit of 33554432 bytes" in result.err


@pytest.mark.parametrize(
    ("path", "hint"), [(".", "init"), ("./nothing-here", "the path"), ("nothing-here/.terraform.lock.hcl", "the path")]
)
def test_missing_lock_file_has_a_hint(lockwarden: Lockwarden, folder: Path, path: str, hint: str) -> None:
    for command in (["check"], ["lock"], ["keys"], []):
        result = lockwarden.run(*command, path, folder=folder, expected=2)
        assert "not found" in result.err
        assert hint in result.err.splitlines()[1]
    assert list(folder.iterdir()) == []


BAD_OPTIONS = [
    (["--platform", "linux"], "“linux”"),
    (["--source", "no/such/folder"], "“no/such/folder”"),
    (["--source", "http://mirror.example.test/"], "plain HTTP"),
    (["--source", "oci://registry.example.test/{provider}"], "“registry.example.test/{provider}”"),
    (["--jobs", "0"], "1 to 64"),
    (["--jobs", "many"], "'many' is not a valid integer"),
    (["--insecure-http", "http://x"], "--insecure-http"),
    (["--nonsense"], "No such option '--nonsense'"),
]


@pytest.mark.parametrize(("option", "command"), pair_with_commands(BAD_OPTIONS, ["check", "lock", None]))
def test_invalid_option_prints_error_and_hint(
    lockwarden: Lockwarden, folder: Path, command: str | None, option: tuple[list[str], str]
) -> None:
    arguments, message = option
    (folder / ".terraform.lock.hcl").write_text(BLOCK)
    result = lockwarden.run(*([command] if command else []), *arguments, folder=folder, expected=2)
    assert result.out == ""
    first, second = result.err.splitlines()
    assert first.startswith("lockwarden: error: ")
    assert message in first
    assert second.startswith("  hint: ")


@pytest.mark.parametrize("arguments", [["--source", "no/such/folder"], ["--platform", "linux_amd64"]])
def test_keys_rejects_invalid_options(lockwarden: Lockwarden, folder: Path, arguments: list[str]) -> None:
    result = lockwarden.run("keys", *arguments, folder=folder, expected=2)
    first, second = result.err.splitlines()
    assert first.startswith("lockwarden: error: ")
    assert second.startswith("  hint: ")


def test_unknown_report_format_is_rejected(lockwarden: Lockwarden, folder: Path) -> None:
    result = lockwarden.run("check", "--format", "yaml", folder=folder, expected=2)
    assert "'yaml' is not one of 'text', 'json'" in result.err


def test_missing_gpg_prints_error_and_hint(lockwarden: Lockwarden, folder: Path, tmp_path: Path) -> None:
    (folder / ".terraform.lock.hcl").write_text(BLOCK)
    result = lockwarden.run("check", folder=folder, expected=2, PATH=str(tmp_path))
    assert "gpg" in result.err.splitlines()[0]
    assert "hint: " in result.err


def test_json_report_includes_invalid_file(lockwarden: Lockwarden, folder: Path) -> None:
    (folder / ".terraform.lock.hcl").write_text(BLOCK.replace("zh:", ""))
    result = lockwarden.run("check", "--format", "json", folder=folder, expected=2)
    (lock_file,) = result.report["lock_files"]
    assert lock_file["providers"] == []
    assert [(problem["severity"], problem["line"]) for problem in lock_file["problems"]] == [("error", 3)]
    assert result.report["exit_code"] == 2


@pytest.mark.parametrize(
    ("text", "verdict", "code"), [("x9:whatever", "unchecked", 3), ("zh:" + "AB" * 32, "unexplained", 1)]
)
def test_unusable_hash_is_reported_as_never_matching(
    lockwarden: Lockwarden, folder: Path, text: str, verdict: str, code: int
) -> None:
    (folder / ".terraform.lock.hcl").write_text(BLOCK.replace(f'"{ZH}"', f'"{ZH}",\n    "{text}"'))
    result = lockwarden.run("check", "--offline", "--format", "json", folder=folder, expected=code)
    row = next(entry for entry in result.provider("one")["hashes"] if entry["hash"] == text)
    assert row["verdict"] == verdict
    assert "can never match" in row["reasons"][0]


@pytest.mark.parametrize("hashes", ["", '  hashes = [\n    "x9:whatever",\n  ]\n'], ids=["missing", "unknown only"])
def test_entry_without_usable_hash_fails(lockwarden: Lockwarden, folder: Path, hashes: str) -> None:
    block = f'provider "registry.example.test/acme/one" {{\n  version = "1.4.0"\n{hashes}}}\n'
    (folder / ".terraform.lock.hcl").write_text(block)
    result = lockwarden.run("check", "--offline", folder=folder, expected=1)
    assert "error[accepts-any-package]" in result.out


def test_control_characters_in_lock_file_are_escaped(lockwarden: Lockwarden, folder: Path) -> None:
    (folder / ".terraform.lock.hcl").write_text(BLOCK.replace(ZH, "x9:\\u001b]0;title\\u0007\\u202e[bold]"))
    result = lockwarden.run("check", "--offline", "-v", folder=folder)
    assert "x9:<U+001B>]0;title<U+0007><U+202E>[bold]" in result.out
    assert all(line.isprintable() for line in (result.out + result.err).splitlines())
