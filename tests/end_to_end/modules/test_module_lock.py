"""Tests for writing the module lock and checking installed and upstream modules against it."""

import json
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

import pytest
from builders.schema import violations
from contract.oci.kinds import MemoryRepository
from end_to_end.support.modules.module_packages import HOST, ZIP, BareRepository, add_module, build_zip, call, serve
from servers.https import ConnectionFault, FaultMode, HttpsServer
from servers.installed import CommandResult, Lockwarden

from lockwarden.demo.world import Response

SCHEMA = json.loads((Path(__file__).parents[3] / "docs" / "modules.schema.json").read_text(encoding="utf-8"))
OCI = f"oci://{HOST}/mods/vpc"
GIT = f"git::https://{HOST}/vpc.git?ref=v1.0.0"
GIT_IDENTITY = ("-c", "user.name=Ada", "-c", "user.email=ada@example.test")


def git(folder: Path, *arguments: str) -> None:
    subprocess.run(["git", *GIT_IDENTITY, *arguments], cwd=folder, check=True, capture_output=True)


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """A repository with one installed module."""
    directory = tmp_path / "root"
    modules = directory / ".terraform" / "modules"
    modules.mkdir(parents=True)
    git(directory, "init", "--quiet")
    (directory / "main.tf").write_text(call("vpc", f"{OCI}?tag=1.0.0"))
    entry = {"Key": "vpc", "Source": f"{OCI}?tag=1.0.0", "Dir": ".terraform/modules/vpc"}
    (modules / "modules.json").write_text(json.dumps({"Modules": [entry]}))
    (modules / "vpc" / ".git").mkdir(parents=True)
    (modules / "vpc" / ".git" / "HEAD").write_text("x")
    (modules / "vpc" / "main.tf").write_text("# main\n")
    (modules / "vpc" / ".hidden").write_text("hidden\n")
    return directory


def codes(result: CommandResult) -> list[str]:
    assert list(violations(result.report, SCHEMA)) == []
    return [problem["code"] for call in result.report["configurations"][0]["calls"] for problem in call["problems"]]


def run(lockwarden: Lockwarden, root: Path, *arguments: str, expected: int) -> CommandResult:
    return lockwarden.run("modules", *arguments, "--format", "json", folder=root, expected=expected)


def test_reports_moved_tag_and_modified_file(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    shelf = MemoryRepository()
    first = add_module(shelf, build_zip({"main.tf": b"# main\n", ".hidden": b"hidden\n"}), tag="1.0.0")
    serve(https_server, shelf)
    result = run(lockwarden, root, "--lock", expected=0)
    lock = root / ".lockwarden" / "modules.hcl"
    assert f"note: {lock}: added {OCI}?tag=1.0.0\n" in result.err
    (module_call,) = result.report["configurations"][0]["calls"]
    assert module_call["locked"]["revision"] == first
    written = lock.read_text()
    assert "  .hidden" in written
    assert ".git" not in written
    assert run(lockwarden, root, "--resolve", expected=0).report["configurations"][0]["calls"][0]["locked"]
    assert run(lockwarden, root, "--lock", expected=0).err == ""
    assert lock.read_text() == written

    second = add_module(shelf, build_zip({"main.tf": b"other"}), tag="1.0.0")
    result = run(lockwarden, root, "--resolve", expected=1)
    assert codes(result) == ["module-moved"]
    assert first in result.out
    assert second in result.out
    assert codes(run(lockwarden, root, expected=0)) == []
    assert codes(run(lockwarden, root, "--lock", expected=1)) == ["module-moved"]
    assert lock.read_text() == written

    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.CLOSE)

    https_server.serve(down)
    assert codes(run(lockwarden, root, "--resolve", expected=3)) == ["module-unresolved"]

    installed = root / ".terraform" / "modules" / "vpc"
    (installed / "main.tf").write_text("# Main\n")
    result = run(lockwarden, root, expected=1)
    assert codes(result) == ["module-changed"]
    assert "main.tf was modified" in result.out
    assert "main.tf was modified" in lockwarden.run("modules", folder=root).out
    (installed / "main.tf").write_text("# main\n")
    (installed / "linked").symlink_to(root)
    assert codes(run(lockwarden, root, expected=3)) == ["module-not-compared"]
    (installed / "linked").unlink()
    (installed / ".hidden").unlink()
    assert codes(run(lockwarden, root, expected=0)) == []


def test_reports_unlocked_calls_and_never_locks_secrets(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path, tmp_path: Path
) -> None:
    bare = BareRepository(tmp_path / "vpc.git")
    https_server.serve(lambda host, path, headers: bare.respond(path))
    secret = "git::https://ada:s3cret@example.test/vpc.git"
    (root / "main.tf").write_text(call("git", GIT) + call("secret", secret) + call("registry", "acme/vpc/aws"))
    result = run(lockwarden, root, "--lock", expected=1)
    assert "main.tf:5: warning: module not locked: `source` may contain a secret" in result.err
    assert "main.tf:8: warning: module not locked: the module is not installed" in result.err
    assert codes(result).count("module-not-locked") == 2
    text = (root / ".lockwarden" / "modules.hcl").read_text()
    assert f'revision = "{bare.first}"' in text
    assert "s3cret" not in text + result.out + result.err
    bare.move_tag(moved := bare.commit("second"))
    result = run(lockwarden, root, "--resolve", expected=1)
    assert codes(result)[0] == "module-moved"
    assert moved in result.out


def test_base_option_uses_lock_from_base_revision(lockwarden: Lockwarden, root: Path) -> None:
    line = 'module "oci://registry.example.test/mods/vpc?tag=1.0.0" {\n  by = "x"\n  at = "2026-11-28T05:00:00Z"\n'
    lock = root / ".lockwarden" / "modules.hcl"
    lock.parent.mkdir()
    lock.write_text(f'{line}  revision = "{"a" * 40}"\n}}\n')
    git(root, "add", ".lockwarden")
    git(root, "commit", "--quiet", "--message=x")
    lock.write_text(f'{line}  revision = "{"b" * 40}"\n}}\n')
    result = run(lockwarden, root, "--base", "HEAD", expected=1)
    assert result.report["configurations"][0]["calls"][0]["locked"]["revision"] == "a" * 40
    assert codes(result) == ["module-relocked", "module-not-compared"]
    assert f"was {'a' * 40}, now {'b' * 40}" in result.out
    assert "at HEAD" in result.err
    lock.unlink()
    assert codes(run(lockwarden, root, "--base", "HEAD", expected=1)) == ["module-unlocked", "module-not-compared"]
    assert "cannot be combined" in lockwarden.run("modules", "--lock", "--base", "HEAD", folder=root, expected=2).err
    assert (
        "not in a Git repository"
        in lockwarden.run("modules", "--base", "HEAD", folder=create_non_git_directory(root), expected=2).err
    )


def create_non_git_directory(root: Path) -> Path:
    directory = root.parent / "outside"
    directory.mkdir()
    (directory / "main.tf").touch()
    return directory


def test_symlinked_or_invalid_lock_is_an_error(https_server: HttpsServer, lockwarden: Lockwarden, root: Path) -> None:
    shelf = MemoryRepository()
    add_module(shelf, ZIP, tag="1.0.0")
    serve(https_server, shelf)
    (root / "elsewhere").mkdir()
    (root / ".lockwarden").symlink_to("elsewhere")
    assert "symlink" in run(lockwarden, root, "--lock", expected=2).err
    assert list((root / "elsewhere").iterdir()) == []
    assert "symlink" in run(lockwarden, root, expected=2).err
    (root / ".lockwarden").unlink()
    (root / ".lockwarden").mkdir()
    (root / ".lockwarden" / "modules.hcl").write_text("modul {}\n")
    result = lockwarden.run("modules", folder=root, expected=2)
    assert result.err.startswith(".lockwarden/modules.hcl:1: error:")
    assert result.out == ""


STORED_LOCK = """\
# This file records the accepted revision and files of each module source. Terraform and OpenTofu ignore it.
# Run "lockwarden modules --lock" to add new sources. To accept a change, delete its block and run that command again.

module "acme/vpc/aws" {
  revision = "0123456789abcdef0123456789abcdef01234567"
  by       = "Ada <ada@example.test>"
  at       = "2026-11-28T05:00:00Z"
}
"""


@pytest.fixture
def only_terraform(lockwarden: Lockwarden, tmp_path: Path) -> None:
    """Put `terraform` and Git on PATH, but not `tofu`."""
    programs = tmp_path / "bin"
    programs.mkdir()
    (programs / "git").symlink_to(shutil.which("git"))
    (programs / "terraform").touch(mode=0o755)
    lockwarden.environment["PATH"] = str(programs)


def get_client(result: CommandResult) -> str:
    return result.report["configurations"][0]["client"]


@pytest.mark.usefixtures("only_terraform")
def test_older_module_lock_keeps_opentofu_unless_a_client_is_named(lockwarden: Lockwarden, root: Path) -> None:
    (root / "main.tf").write_text(call("network", "acme/vpc/aws"))
    assert get_client(lockwarden.run("modules", "--format=json", folder=root)) == "terraform"

    (root / ".lockwarden").mkdir()
    (root / ".lockwarden/modules.hcl").write_text(STORED_LOCK)
    assert get_client(lockwarden.run("modules", "--format=json", folder=root)) == "opentofu"

    # The module lock at the top of the repository also applies to a root in a subdirectory.
    (root / "prod").mkdir()
    (root / "prod/main.tf").write_text(call("network", "acme/vpc/aws"))
    assert get_client(lockwarden.run("modules", "--format=json", "prod", folder=root)) == "opentofu"

    (root / ".terraform-version").write_text("1.15.5\n")
    assert get_client(lockwarden.run("modules", "--format=json", folder=root)) == "terraform"


@pytest.mark.usefixtures("only_terraform")
def test_new_module_lock_does_not_change_the_client(
    https_server: HttpsServer, lockwarden: Lockwarden, root: Path
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, build_zip({"main.tf": b"# main\n", ".hidden": b"hidden\n"}), tag="1.0.0")
    serve(https_server, shelf)
    assert get_client(run(lockwarden, root, "--lock", expected=0)) == "terraform"

    # Git may check the file out with Windows line endings.
    lock = root / ".lockwarden/modules.hcl"
    lock.write_bytes(lock.read_bytes().replace(b"\n", b"\r\n"))
    assert get_client(run(lockwarden, root, expected=0)) == "terraform"
