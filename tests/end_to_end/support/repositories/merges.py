"""Helpers that create real Git merge conflicts in a lock file."""

import subprocess
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from builders.three_providers import PLATFORMS, ThreeProviders
from end_to_end.support.repositories.pull_requests import PullRequest
from servers.installed import Lockwarden

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import build_provider_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import World

LOCK = ".terraform.lock.hcl"
AMD, ARM, WINDOWS = PLATFORMS
_BUILT = datetime(2026, 3, 4, 5, 6, tzinfo=UTC)
HEADER = """\
# This file is maintained automatically by "tofu init".
# Manual edits may be lost in future updates.
"""


def next_release(release: Release, providers: ThreeProviders, maker: KeyMaker, version: str = "1.5.0") -> Release:
    """Build a later version of a provider, signed by the same key."""
    packages = {
        platform: build_provider_package(release.name, version, platform, size=30_000, modified=_BUILT)
        for platform in PLATFORMS
    }
    unsigned = replace(release, version=version, packages=packages)
    return sign_release(unsigned, maker=maker, key=providers.key, at=datetime.now(UTC))


def build_registry(releases: Iterable[Release]) -> World:
    return World.from_sites(build_registry_sites(tuple(releases)))


def block(release: Release, *platforms: str, constraints: str = "", planted: tuple[str, ...] = ()) -> str:
    """Render an entry as OpenTofu does, with every zh hash and the h1 hashes of `platforms`."""
    hashes = {package.zh for package in release.packages.values()} | {
        release.packages[platform].h1 for platform in platforms
    }
    lines = [f'\nprovider "{release.address}" {{']
    if constraints:
        lines += [f'  version     = "{release.version}"', f'  constraints = "{constraints}"']
    else:
        lines += [f'  version = "{release.version}"']
    return "\n".join(
        [*lines, "  hashes = [", *(f'    "{hash_}",' for hash_ in sorted({*hashes, *planted})), "  ]", "}\n"]
    )


@dataclass(frozen=True, kw_only=True)
class Merge:
    """A repository in the middle of a conflicted merge."""

    repository: PullRequest

    @classmethod
    def create(
        cls,
        folder: Path,
        lockwarden: Lockwarden,
        base: str,
        ours: str,
        theirs: str,
        *,
        style: str = "merge",
        extra_files: tuple[Mapping[str, str], Mapping[str, str]] = ({}, {}),
    ) -> Merge:
        """Commit the three lock files and merge theirs into ours. `extra_files` go in the base and their commit."""
        base_files, their_files = extra_files
        repo = PullRequest.on(folder, lockwarden, {LOCK: base, **base_files})
        repo.git("checkout", "--quiet", "-b", "theirs")
        repo.write({LOCK: theirs, **their_files})
        repo.commit("theirs")
        repo.git("checkout", "--quiet", "main")
        repo.write({LOCK: ours})
        repo.commit("ours")
        result = subprocess.run(
            ["git", "-c", f"merge.conflictStyle={style}", "merge", "theirs"],
            cwd=folder,
            env=dict(lockwarden.environment),
            capture_output=True,
            text=True,
        )
        assert "CONFLICT (content)" in result.stdout, result.stdout + result.stderr
        return cls(repository=repo)

    @property
    def lock_file(self) -> Path:
        return self.repository.lock_file
