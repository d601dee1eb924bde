"""A machine on which the manual's shell recipes run, and the things that can go wrong there."""

import hashlib
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from end_to_end.support.ci.ci_action import OFFLINE_PIP, ROOT
from end_to_end.support.repositories.fix_project import Project
from fakes.git_commands import git
from servers.warm import install_forked_command

from lockwarden.demo.world import Response

_VARIABLES = {
    "BASE_BRANCH_NAME": "main",
    "CHANGE_TARGET": "main",
    "CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "main",
    "TOKEN": "a-token-that-only-reads",
}
_PYTHON = """
case "$2 $3" in
  "-m venv") mkdir -p "$4/bin" && cp "$0" "$4/bin/python" ;;
  "-m pip") ;;
  "-m lockwarden" | "-m lockwarden.cli") shift 3 && exec lockwarden "$@" ;;
  *) exit 64 ;;
esac
"""
"""A real installation is slow, so only `install_for_real` gets one."""
_DOCKER = """
while [ "$1" != lockwarden ]; do
  case $1 in *:/work:ro) mounted=${1%:/work:ro} ;; esac
  shift
done
shift
cp -R "$mounted" "$HOME/work" && cd "$HOME/work" && exec lockwarden check "$@"
"""
"""Like the container, it sees only the mounted directory."""
_WHEEL = "lockwarden-1.0.0-py3-none-any.whl"


def copy_source(directory: Path) -> None:
    """Copy what an installation of Lockwarden needs."""
    for name in ("cli", "core", "demo", "docs", "requirements", "src", "tui"):
        shutil.copytree(ROOT / name, directory / name, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("LICENSE", "README.md", "pyproject.toml"):
        shutil.copy(ROOT / name, directory)


class Machine:
    """The project's repository is the `origin` of the machine's checkout. Its branch `main` is the base."""

    def __init__(self, project: Project, directory: Path) -> None:
        self.project = project
        self.checkout = directory / "checkout"
        self.directory = self.checkout
        """Where the recipe runs."""
        self._remote = directory / "lockwarden.git"
        """A copy of the project's repository, for every recipe that clones."""
        self._programs = directory / "bin"
        self.environment = {
            **project.lockwarden.environment,
            **_VARIABLES,
            "CI_PROJECT_DIR": str(self.checkout),
            "GITHUB_PATH": str(directory / "github-path"),
            "PATH": f"{self._programs}:{project.lockwarden.environment['PATH']}",
        }
        self._home = Path(self.environment["HOME"])

        install_forked_command(self._programs)
        _write_program(self._programs / "docker", _DOCKER)
        _write_program(self._programs / "python3", _PYTHON)
        _write_program(self._home / "tool/bin/python", _PYTHON)
        git(project.directory, "clone", ".", str(self.checkout))
        git(project.directory, "clone", "--bare", ".", str(self._remote))

    def run(self, shell: str, steps: Iterable[str]) -> subprocess.CompletedProcess[str]:
        """Run each step in a new shell until one fails. Return the last result, with both streams in `stdout`."""
        for step in steps:
            result = subprocess.run(
                [*shell.split(), "-c", self._fill_placeholders(step)],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                timeout=300,
            )
            if result.returncode:
                break
        return result

    def prepare(self, script: str) -> None:
        result = self.run("sh -e", [script])
        assert result.returncode == 0, result.stdout

    def _fill_placeholders(self, script: str) -> str:
        for url in ("https://example.com/lockwarden", "https://github.com/OWNER/lockwarden"):
            script = script.replace(url, shlex.quote(str(self._remote)))
        script = script.replace("https://git.example.test", str(self._remote.parent))
        return script.replace("<commit>", "HEAD").replace(" COMMIT", " HEAD")

    # Preparations

    def enter_root(self) -> None:
        self.directory = self.checkout / "mac"

    def stage_change(self) -> None:
        git(self.checkout, "reset", "--soft", "origin/main")

    def list_repositories(self) -> None:
        (self.directory / "names.txt").write_text(f"{self._remote.stem}\n")

    def install_for_real(self) -> None:
        copy_source(self.directory / "lockwarden")
        _write_program(self._programs / "python3", f'exec {shlex.quote(sys.executable)} "$@"')
        self.environment |= {**OFFLINE_PIP, "PIP_COMPILE": "false"}

    def download_release(self) -> None:
        self._write_release(b"as published")
        self.prepare(
            'ssh-keygen -q -t ed25519 -N "" -f ../key\n'
            'echo "releases $(cat ../key.pub)" >allowed_signers\n'
            "ssh-keygen -Y sign -f ../key -n lockwarden-release SHA256SUMS"
        )

    def _write_release(self, wheel: bytes) -> None:
        (self.directory / _WHEEL).write_bytes(wheel)
        (self.directory / "SHA256SUMS").write_text(f"{hashlib.sha256(wheel).hexdigest()}  {_WHEEL}\n")

    def carry_bundle(self) -> None:
        self.prepare(
            'ssh-keygen -q -t ed25519 -N "" -f ../key\n'
            'echo "ada namespaces=\\"evidence@lockwarden\\" $(cat ../key.pub)" >~/signers\n'
            "lockwarden fill-mirror --platform all --output ../providers\n"
            "lockwarden bundle -o ../evidence.tar --sign-key ../key"
        )
        self.stop_registry()

    # Faults

    def stop_registry(self) -> None:
        # Unlike a server error, a refusal is not retried.
        self.project.server.serve(lambda host, path, headers: Response(status=403))

    def make_clone_shallow(self) -> None:
        shutil.rmtree(self.checkout)
        git(self.project.directory, "clone", "--depth=1", self.project.directory.as_uri(), str(self.checkout))

    def break_fetch(self) -> None:
        """The checkout still has the base from an earlier job."""
        git(self.checkout, "update-ref", "refs/remotes/origin/target", "origin/main")
        git(self.checkout, "remote", "set-url", "origin", "missing.git")

    def break_clone(self) -> None:
        shutil.rmtree(self._remote)

    def break_clone_after_earlier_audit(self) -> None:
        git(self.directory, "clone", "--mirror", str(self._remote), f"clones/{self._remote.name}")
        self.break_clone()

    def stop_package_index(self) -> None:
        del self.environment["PIP_FIND_LINKS"]

    def replace_release(self) -> None:
        self._write_release(b"replaced")

    def replace_wheel(self) -> None:
        (self.directory / _WHEEL).write_bytes(b"replaced")

    def delete_release_signature(self) -> None:
        (self.directory / "SHA256SUMS.sig").unlink()

    def forge_bundle_signature(self) -> None:
        self.prepare(
            'ssh-keygen -q -t ed25519 -N "" -f ../stranger\n'
            "rm ../evidence.tar.sig\n"
            "ssh-keygen -Y sign -n evidence@lockwarden -f ../stranger ../evidence.tar"
        )


def _write_program(path: Path, script: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
