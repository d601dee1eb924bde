"""A Git checkout for running `lockwarden check --offline` against a base branch."""

import json
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from fakes.git_commands import NO_MAINTENANCE

from lockwarden.cli.main import lockwarden

LOCK = ".terraform.lock.hcl"
PATH = "/usr/local/bin:/usr/bin:/bin"
HOST = "registry.example.test"


def lock_text(*names: str, host: str = HOST) -> str:
    """Return a lock file with one hash for each provider."""
    return "".join(
        f'\nprovider "{host}/acme/{name}" {{\n  version = "1.0.0"\n  hashes = [\n    "zh:{number:064x}",\n  ]\n}}\n'
        for number, name in enumerate(names, 1)
    )


def config_text(*names: str, host: str = HOST) -> str:
    """Return a configuration that requires the providers."""
    lines = "".join(f'    {name} = {{ source = "{host}/acme/{name}" }}\n' for name in names)
    return f"terraform {{\n  required_providers {{\n{lines}  }}\n}}\n"


@dataclass(frozen=True, kw_only=True)
class CheckOutput:
    """The exit code and output of a run."""

    code: int
    out: str
    err: str

    @property
    def report(self) -> dict[str, Any]:
        report: dict[str, Any] = json.loads(self.out)
        return report

    @property
    def paths(self) -> list[str]:
        return [file["path"] for file in self.report["lock_files"]]

    def problems(self, path: str) -> list[str]:
        """Return the file-level problem codes of a lock file."""
        (file,) = (item for item in self.report["lock_files"] if item["path"] == path)
        return sorted({problem["code"] for problem in file["problems"]})


@dataclass(frozen=True, kw_only=True)
class Checkout:
    """A working tree on a `topic` branch that starts from a single commit on `main`."""

    folder: Path

    @classmethod
    def of(cls, folder: Path, files: Mapping[str, str]) -> Checkout:
        (folder.parent / "home").mkdir(exist_ok=True)
        folder.mkdir()
        repo = cls(folder=folder)
        repo.git("init", "--quiet", "--template=", "--initial-branch=main")
        repo.write(files)
        repo.commit()
        repo.git("switch", "--quiet", "--create", "topic")
        return repo

    @property
    def environ(self) -> dict[str, str]:
        return {"HOME": str(self.folder.parent / "home"), "PATH": PATH, "GIT_CONFIG_NOSYSTEM": "1"}

    def write(self, files: Mapping[str, str]) -> None:
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", "one")

    def git(self, *args: str) -> None:
        config = (
            "-c",
            "user.name=Ada",
            "-c",
            "user.email=ada@example.test",
            "-c",
            "protocol.file.allow=always",
            *NO_MAINTENANCE,
        )
        args = (*config, *args)
        result = subprocess.run(["git", *args], cwd=self.folder, env=self.environ, capture_output=True, text=True)
        assert result.returncode == 0, result.stderr

    def check(self, *args: str, form: str = "json", base: str = "main") -> CheckOutput:
        """Run `check --offline` in process and let exceptions propagate."""
        base_args = ("--base", base) if base else ("--no-base",)
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(self.folder)
            unset = dict.fromkeys(("TF_CLI_CONFIG_FILE", "LOCKWARDEN_POLICY", "XDG_CONFIG_HOME"))
            arguments = ["check", "--offline", *base_args, "--format", form, *args]
            runner = CliRunner(env={**unset, **self.environ})
            result = runner.invoke(lockwarden, arguments, catch_exceptions=False, standalone_mode=False)
        return CheckOutput(code=result.return_value, out=result.stdout, err=result.stderr)
