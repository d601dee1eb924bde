"""Write root modules, and verify the lock files that the measured programs produce."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from benchmarks.processes import RunError
from benchmarks.releases import Release

LOCK_FILE: Final = ".terraform.lock.hcl"
COMMIT_ALL: Final = (
    "git init -q --template= -b main && git add . && git -c user.name=B -c user.email=b@b.test commit -qm B"
)
_CONSTRAINT: Final = "~> 1.0"
_RESOURCE: Final = """
resource "{provider}_server" "{name}" {{
  count = terraform.workspace == "production" ? 3 : 1
  name  = "{name}-${{count.index}}"
  ports = [80, 443]
  tags = {{
    Environment = terraform.workspace
    Owner       = "platform"
  }}
}}
"""


def write_root(
    root: Path, releases: Sequence[Release], platforms: Sequence[str], *, pin: str = "", client: str = "terraform"
) -> None:
    """Write a configuration and its lock file. Without platforms, the lock file has versions but no hashes.

    With `pin`, the configuration requires exactly that version, whichever version is locked.
    """
    requirements = ""
    lock_text = f'# This file is maintained automatically by "{client} init".\n'
    lock_text += "# Manual edits may be lost in future updates.\n"
    for release in sorted(releases, key=lambda release: release.name):
        required = pin or _CONSTRAINT
        recorded = release.version if pin else _CONSTRAINT
        requirements += f'    {release.name} = {{ source = "{release.address}", version = "{required}" }}\n'
        hashes = "".join(f'    "{hash_}",\n' for hash_ in _list_hashes(release, platforms))
        lock_text += (
            f'\nprovider "{release.address}" {{\n  version     = "{release.version}"\n  constraints = "{recorded}"\n'
        )
        lock_text += f"  hashes = [\n{hashes}  ]\n}}\n" if platforms else "}\n"
    root.mkdir(parents=True, exist_ok=True)
    (root / "versions.tf").write_text(f"terraform {{\n  required_providers {{\n{requirements}  }}\n}}\n", "utf-8")
    (root / LOCK_FILE).write_text(lock_text, "utf-8")


def write_tree(tree: Path, releases: Sequence[Release], platforms: Sequence[str], *, roots: int) -> None:
    """Write roots that each use up to ten of the releases, with ten lines of resources per provider."""
    for number in range(roots):
        start = number % len(releases)
        selected = [*releases[start:], *releases[:start]][:10]
        root = tree / f"root{number:04}"
        write_root(root, selected, platforms)
        write_resources(root, selected)


def write_resources(root: Path, releases: Sequence[Release]) -> None:
    resources = (_RESOURCE.format(provider=release.name, name=root.name) for release in releases)
    (root / "main.tf").write_text("".join(resources), "utf-8")


def verify_lock_file(root: Path, releases: Sequence[Release], platforms: Sequence[str]) -> None:
    """Raise RunError unless the lock file has exactly the expected hashes."""
    actual = set(re.findall(r'"((?:h1|zh):[^"]+)"', (root / LOCK_FILE).read_text("utf-8")))
    expected = {hash_ for release in releases for hash_ in _list_hashes(release, platforms)}
    if actual != expected:
        raise RunError(f"{root / LOCK_FILE}: {len(expected - actual)} hashes missing, {len(actual - expected)} extra")


def _list_hashes(release: Release, platforms: Sequence[str]) -> list[str]:
    h1_hashes = [f"h1:{release.hashes[platform]['h1']}" for platform in platforms]
    return sorted(h1_hashes + [f"zh:{hashes['zh']}" for hashes in release.hashes.values()])
