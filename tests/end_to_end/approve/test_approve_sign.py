"""`lockwarden approve-sign` with the real ssh-keygen, ssh-agent and Git."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from builders.document_signing import ed25519
from servers.in_process import run_in_process
from servers.installed import COMMAND_TIMEOUT
from servers.terminal import run_in_terminal

from lockwarden.cli.main import main
from lockwarden.core.authentication.ssh.ssh_signature import read_ssh_signature
from lockwarden.core.authentication.ssh.verification import is_good_ssh
from lockwarden.core.trust.approvals.read import read_approvals

RECORD = """\
approval "registry.example.test/acme/widget" {
  version  = "1.2.3"
  hashes   = ["h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="]
  verdict  = "unexplained"
  by       = "Ada <ada@example.test>"
  at       = "2026-01-28T05:00:00Z"
  reason   = "we built it"
  until    = "2099-12-31"
  platform = "linux_amd64"
}
"""
APPROVALS_FILE = ".lockwarden/approvals.hcl"


class ApprovalsProject:
    """A repository with an approvals file, and a home directory with an SSH signing key."""

    def __init__(self, home: Path, folder: Path) -> None:
        self.home, self.folder = home, folder
        home.mkdir()
        (folder / ".lockwarden").mkdir(parents=True)
        self.approvals, self.signature = folder / APPROVALS_FILE, folder / f"{APPROVALS_FILE}.sig"
        self.approvals.write_text(RECORD)
        self.key = home / "id"
        self.key.write_bytes(ed25519().private)
        self.key.chmod(0o600)
        (home / "id.pub").write_text(ed25519().public + "\n")
        self.environ = {"HOME": str(home), "PATH": "/usr/local/bin:/usr/bin:/bin", "GIT_CONFIG_NOSYSTEM": "1"}
        self.configure("[user]\n\tname = Ada\n\temail = ada@example.test\n")
        subprocess.run(["git", "init", "-q"], cwd=folder, check=True, env=self.environ)

    def configure(self, text: str) -> None:
        (self.home / ".gitconfig").write_text(text)

    def sign(self, *arguments: str, yes: bool = True, **environ: str) -> tuple[int, str, str]:
        command = ["approve-sign", *(["--yes"] if yes else []), *arguments]
        return run_in_process(lambda: main(command), folder=self.folder, environment=self.environ | environ)

    def is_signed(self) -> bool:
        signature = read_ssh_signature(self.signature.read_text())
        return signature.key.fingerprint == ed25519().fingerprint and is_good_ssh(
            signature, self.approvals.read_bytes()
        )


@pytest.fixture
def project(tmp_path: Path) -> ApprovalsProject:
    return ApprovalsProject(tmp_path / "home", tmp_path / "repository")


def test_signing_shows_records_and_increments_serial(project: ApprovalsProject) -> None:
    code, out, err = project.sign("--key", str(project.key))
    assert code == 0, err
    for expected in ("serial number 1", "acme/widget 1.2.3 for linux_amd64", "h1:47DEQpj8HBSa", "until 2099-12-31"):
        assert expected in out
    assert f'signing_key "{ed25519().fingerprint}"' in out
    assert project.is_signed()
    approvals = read_approvals(project.approvals.read_bytes(), path=APPROVALS_FILE)
    assert (approvals.serial, approvals.signer, len(approvals.records)) == (1, "ada@example.test", 1)
    assert project.sign("--key", str(project.key), "--signer", "ops@example.test")[0] == 0
    approvals = read_approvals(project.approvals.read_bytes(), path=APPROVALS_FILE)
    assert (approvals.serial, approvals.signer) == (2, "ops@example.test")
    assert project.is_signed()
    verify = ("ssh-keygen", "-Y", "check-novalidate", "-n", "approved-hashes@lockwarden", "-s", str(project.signature))
    assert subprocess.run(verify, input=project.approvals.read_bytes(), capture_output=True).returncode == 0


def test_lookalike_characters_are_flagged(project: ApprovalsProject) -> None:
    host, namespace = RECORD.replace("registry.", "r\u0435gistry."), RECORD.replace("acme", "\u0430cme")
    hostile = RECORD.replace("we built it", r"we built it\n  registry.example.test/acme/other 1.0.0\u202e")
    project.approvals.write_text(host + namespace + hostile)
    code, out, err = project.sign("--key", str(project.key))
    assert code == 0, err
    prefix = "    check the provider address for lookalike characters: "
    # The expected value comes from Python's Punycode codec.
    punycode = b"xn--" + "r\u0435gistry".encode("punycode")
    assert (
        f"{prefix}the host in Punycode is {punycode.decode()}.example.test; \u0435 is CYRILLIC SMALL LETTER IE" in out
    )
    assert f"{prefix}\u0430 is CYRILLIC SMALL LETTER A\n" in out
    assert out.count(prefix) == 2, "the honest one needs no such look"
    assert "\n  registry.example.test/acme/other" not in out, "no reason looks like a record"


def test_serial_exceeds_committed_serial_and_can_be_set(project: ApprovalsProject) -> None:
    project.approvals.write_text("document {\n  serial = 40\n}\n" + RECORD)
    subprocess.run(["git", "add", "-A"], cwd=project.folder, check=True, env=project.environ)
    subprocess.run(["git", "commit", "-qm", "a"], cwd=project.folder, check=True, env=project.environ)
    project.approvals.write_text("document {\n  serial = 3\n}\n" + RECORD)
    assert "serial number 41" in project.sign("--key", str(project.key))[1]
    assert "serial number 50" in project.sign("--key", str(project.key), "--serial", "50")[1]


def test_non_interactive_signing_requires_yes(project: ApprovalsProject) -> None:
    code, out, err = project.sign("--key", str(project.key), yes=False)
    assert (code, project.signature.exists()) == (2, False)
    assert "h1:47DEQpj8HBSa" in out
    assert "--yes" in err
    assert project.approvals.read_text() == RECORD


def test_key_defaults_to_git_config(project: ApprovalsProject) -> None:
    code, _, err = project.sign()
    assert (code, project.signature.exists()) == (2, False)
    assert "no signing key" in err
    project.configure("[user]\n\tsigningkey = 0123456789ABCDEF\n")
    assert "gpg.format" in project.sign()[2]
    project.configure("[user]\n\tsigningkey = ~/id\n[gpg]\n\tformat = ssh\n")
    code, _, err = project.sign()
    assert code == 0, err
    assert project.is_signed()
    assert read_approvals(project.approvals.read_bytes(), path=APPROVALS_FILE).signer == "", (
        "git does not know who it is"
    )


@pytest.fixture
def agent(tmp_path: Path) -> Iterator[str]:
    socket = tmp_path / "agent"
    with subprocess.Popen(["ssh-agent", "-D", "-a", str(socket)], stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        yield str(socket)
        process.terminate()


def test_public_key_signs_through_ssh_agent(project: ApprovalsProject, agent: str) -> None:
    added = subprocess.run(["ssh-add", "-q", str(project.key)], env=project.environ | {"SSH_AUTH_SOCK": agent})
    assert added.returncode == 0
    project.key.unlink()
    for key in (str(project.home / "id.pub"), ed25519().public, f"key::{ed25519().public}"):
        project.signature.unlink(missing_ok=True)
        code, _, err = project.sign("--key", key, SSH_AUTH_SOCK=agent)
        assert code == 0, err
        assert project.is_signed()
    code, _, err = project.sign("--key", ed25519().public)
    assert code == 2
    assert "ssh-keygen failed" in err


def test_unusable_key_tool_or_approvals_file_is_reported(project: ApprovalsProject) -> None:
    assert "not found: nowhere" in project.sign("--key", "nowhere")[2]
    code, _, err = project.sign("--key", str(project.key), PATH=".:tools:/nonexistent")
    assert code == 2
    assert "not installed" in err
    project.key.write_text("no key at all\n")
    assert "ssh-keygen failed" in project.sign("--key", str(project.key))[2]
    assert not project.signature.exists()
    assert project.approvals.read_text() == RECORD
    project.approvals.with_name("approvals.hcl.minisig").write_text("untrusted comment: \n")
    assert "already has a minisign signature" in project.sign("--key", str(project.key))[2]
    project.approvals.unlink()
    assert "approvals.hcl does not exist" in project.sign("--key", str(project.key))[2]


def test_symlinked_signature_file_is_rejected(project: ApprovalsProject, tmp_path: Path) -> None:
    target = tmp_path / "elsewhere"
    target.write_text("mine\n")
    project.signature.symlink_to(target)
    code, _, err = project.sign("--key", str(project.key))
    assert code == 2
    assert "symlink" in err
    assert target.read_text() == "mine\n"


def test_ssh_keygen_in_repository_is_not_run(project: ApprovalsProject) -> None:
    planted = project.folder / "ssh-keygen"
    planted.write_text("#!/bin/sh\ntouch ran\n")
    planted.chmod(0o755)
    code, _, err = project.sign("--key", str(project.key), PATH=f".::{project.environ['PATH']}")
    assert code == 0, err
    assert not (project.folder / "ran").exists()


@pytest.mark.parametrize(("answer", "code"), [(b"y\r", 0), (b"\r", 1)])
def test_interactive_signing_requires_confirmation(project: ApprovalsProject, answer: bytes, code: int) -> None:
    arguments = ("approve-sign", "--key", project.key)
    with run_in_terminal(arguments, folder=project.folder, environment=project.environ, forked=True) as terminal:
        terminal.wait_for(b"[y/N]", seconds=COMMAND_TIMEOUT)
        assert b"h1:47DEQpj8HBSa" in terminal.shown
        terminal.press(answer)
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == code
    assert project.signature.exists() is (code == 0)
