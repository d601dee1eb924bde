"""Run the real `terraform` against the test servers."""

import re
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from tiers import report_missing_tool

LOCK_FILE = ".terraform.lock.hcl"
_DECORATION = re.compile(r"\x1b\[[0-9;]*m|[╷│╵]")
_HASH = re.compile(r'^    "([^"]+)",$', re.MULTILINE)


def require_terraform(name: str = "terraform") -> str:
    """Return the path to `terraform` or `tofu`. Skip the test if it is not installed."""
    program = shutil.which(name)
    if program is None:
        report_missing_tool(name)
    return program


@dataclass(frozen=True, slots=True, kw_only=True)
class Workspace:
    """A Terraform working directory."""

    folder: Path
    program: str
    environment: Mapping[str, str]

    @classmethod
    def make(
        cls, folder: Path, environment: Mapping[str, str], required: Mapping[str, str], *, client: str = "terraform"
    ) -> Workspace:
        """Write a configuration that requires the providers of `required` (address → version)."""
        folder.mkdir(parents=True, exist_ok=True)
        lines = ["terraform {", "  required_providers {"]
        for index, (address, version) in enumerate(required.items()):
            lines += [f"    p{index} = {{", f'      source  = "{address}"', f'      version = "{version}"', "    }"]
        (folder / "main.tf").write_text("\n".join([*lines, "  }", "}", ""]), encoding="utf-8")
        return cls(folder=folder, program=require_terraform(client), environment=environment)

    def run(self, *arguments: str, expected: int = 0) -> str:
        """Run the client, assert its exit code and return its output without colours, boxes or line breaks."""
        result = subprocess.run(
            [self.program, *arguments],
            cwd=self.folder,
            env=dict(self.environment),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )
        assert result.returncode == expected, result.stdout
        return " ".join(_DECORATION.sub("", result.stdout).split())

    @property
    def lock_file(self) -> Path:
        return self.folder / LOCK_FILE

    @property
    def locked_hashes(self) -> tuple[str, ...]:
        """The lock file's hashes, in file order."""
        return tuple(_HASH.findall(self.lock_file.read_text(encoding="utf-8")))


def render_mirror_config(kind: str, location: str) -> str:
    """Return a CLI configuration with a single `network_mirror` (URL) or `filesystem_mirror` (path)."""
    name = "url" if kind == "network_mirror" else "path"
    return f'provider_installation {{\n  {kind} {{\n    {name} = "{location}"\n  }}\n}}\n'
