"""Screenshot fixture: a repository with a policy and a suspicious lock file change.

The keys, signatures and repository are real. The servers are in memory, as in the demo.
"""

import os
import subprocess
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

from lockwarden.demo.keys import KeyMaker, SigningKey
from lockwarden.demo.lockfile import NAME, LockEntry
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.repository import write_lock_files
from lockwarden.demo.scenario import (
    FOUR_PLATFORMS,
    OPENTOFU,
    OTHER,
    WITHOUT_WINDOWS,
    build_demo_packages,
    signed_hashes,
)
from lockwarden.demo.world import Response, World

RECORD: Final = ".lockwarden/approvals.hcl"
_AUTHOR: Final = ("Ada Example", "ada@example.test")
_POLICY: Final = """\
# Who may sign what this repository installs.
signing_key "{acme}" {{
  owner     = "Acme Releases"
  providers = ["registry.opentofu.org/acme/*"]
}}

require {{
  providers = ["*/*/*"]
  platforms = ["linux_amd64", "darwin_arm64"]
}}
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PullRequest:
    """A working tree on a branch that targets `main`."""

    folder: Path
    lock_file: Path
    world: World


@dataclass(frozen=True, slots=True, kw_only=True)
class _ReleaseFactory:
    keys: KeyMaker
    now: datetime

    def key(self, user_id: str, *, days_ago: int) -> SigningKey:
        return self.keys.make(user_id, created=self.now - timedelta(days=days_ago))

    def release(
        self,
        address: str,
        version: str,
        packages: Mapping[str, DemoPackage],
        signer: SigningKey,
        *offered: SigningKey,
        days_ago: int = 30,
    ) -> Release:
        unsigned = Release(address=address, version=version, packages=packages, offered=offered or (signer,))
        signature = self.keys.sign(signer, unsigned.sums, at=self.now - timedelta(days=days_ago))
        return replace(unsigned, signature=signature)


def pull_request(folder: Path, *, now: datetime) -> PullRequest:
    """Create the repository. Raises ToolError if gpg is missing and CalledProcessError if Git fails."""
    with KeyMaker() as keys:
        factory = _ReleaseFactory(keys=keys, now=now)
        acme = factory.key("Acme Releases <releases@acme.example>", days_ago=700)
        impostor = factory.key("Acme Releases <releases@acme.example>", days_ago=9)
        former = factory.key("Example Builds, first key <builds@example.test>", days_ago=900)
        builds = factory.key("Example Builds <builds@example.test>", days_ago=200)

        kiln = build_demo_packages(f"{OPENTOFU}/acme/kiln", "2.2.0", FOUR_PLATFORMS, size=20_000)
        kiln_up = build_demo_packages(f"{OPENTOFU}/acme/kiln", "2.3.0", FOUR_PLATFORMS, size=20_000)
        gauge = build_demo_packages(f"{OPENTOFU}/acme/gauge", "0.3.7", FOUR_PLATFORMS, size=20_000)
        forged = build_demo_packages(f"{OPENTOFU}/acme/gauge", "0.3.7", FOUR_PLATFORMS, size=20_000, build="by nobody")
        signal = build_demo_packages(f"{OTHER}/tools/signal", "1.3.2", FOUR_PLATFORMS, size=20_000)
        signal_up = build_demo_packages(f"{OTHER}/tools/signal", "1.4.0", FOUR_PLATFORMS, size=20_000)
        ledger = build_demo_packages(f"{OPENTOFU}/acme/ledger", "1.0.3", WITHOUT_WINDOWS, size=20_000)
        lens = build_demo_packages(f"{OTHER}/too1s/lens", "0.1.0", FOUR_PLATFORMS, size=20_000)
        anvil = build_demo_packages(f"{OTHER}/tools/anvil", "4.0.0", FOUR_PLATFORMS, size=20_000)
        compass = build_demo_packages(f"{OPENTOFU}/acme/compass", "5.1.0", FOUR_PLATFORMS, size=20_000)

        releases = {
            "kiln": factory.release(f"{OPENTOFU}/acme/kiln", "2.2.0", kiln, acme, days_ago=80),
            "kiln up": factory.release(f"{OPENTOFU}/acme/kiln", "2.3.0", kiln_up, impostor, days_ago=2),
            "gauge": factory.release(f"{OPENTOFU}/acme/gauge", "0.3.7", gauge, acme),
            "signal": factory.release(f"{OTHER}/tools/signal", "1.3.2", signal, former, former, builds, days_ago=300),
            "signal up": factory.release(f"{OTHER}/tools/signal", "1.4.0", signal_up, builds, former, builds),
            "ledger": factory.release(f"{OPENTOFU}/acme/ledger", "1.0.3", ledger, acme),
            "lens": factory.release(f"{OTHER}/too1s/lens", "0.1.0", lens, builds),
            "anvil": factory.release(f"{OTHER}/tools/anvil", "4.0.0", anvil, builds),
            "compass": factory.release(f"{OPENTOFU}/acme/compass", "5.1.0", compass, acme),
        }
    before = (
        _build_entry(releases["kiln"], constraints="~> 2.2"),
        _build_entry(releases["gauge"]),
        _build_entry(releases["signal"], constraints=">= 1.3.0"),
        _build_entry(releases["ledger"], h1=("linux_amd64",)),
        _build_entry(releases["anvil"], h1=("linux_amd64",), more=(anvil["darwin_arm64"].h1,)),
        _build_entry(releases["compass"]),
        _build_entry(replace(releases["compass"], address=f"{OPENTOFU}/acme/lantern")),
    )
    after = (
        _build_entry(releases["kiln up"], constraints="~> 2.2"),
        _swap_hash(_build_entry(releases["gauge"]), gauge["linux_amd64"].h1, forged["linux_amd64"].h1),
        _build_entry(releases["signal up"], constraints=">= 1.3.0"),
        _build_entry(releases["ledger"]),
        _build_entry(releases["lens"]),
        _build_entry(releases["anvil"], h1=("linux_amd64",), more=(anvil["darwin_arm64"].h1,)),
        _build_entry(releases["compass"]),
    )
    not_found = Response.from_status(404, text="not found\n")
    responses = {
        releases["anvil"].metadata_path("darwin_arm64"): not_found,
        releases["anvil"].package_path("darwin_arm64"): not_found,
    }
    world = World.from_sites([*build_registry_sites(tuple(releases.values())), (OTHER, responses)])
    lock_file = folder / "infra" / NAME
    lock_file.parent.mkdir(parents=True)
    (folder / ".lockwarden.hcl").write_text(_POLICY.format(acme=acme.fingerprint), encoding="utf-8")
    git = _Git(folder=folder, now=now)
    git.run("init", "--quiet", "--initial-branch=main")
    git.run("config", "user.name", _AUTHOR[0])
    git.run("config", "user.email", _AUTHOR[1])
    write_lock_files(folder, {"infra": before})
    git.commit("Pin the providers", days_ago=40)
    git.run("switch", "--quiet", "--create", "bump-providers")
    write_lock_files(folder, {"infra": after})
    git.commit("Bump providers", days_ago=1)
    return PullRequest(folder=folder, lock_file=lock_file, world=world)


def _build_entry(
    release: Release,
    *,
    h1: Iterable[str] = ("linux_amd64", "darwin_arm64"),
    more: tuple[str, ...] = (),
    constraints: str = "",
) -> LockEntry:
    hashes = (*signed_hashes(release), *(release.packages[platform].h1 for platform in h1), *more)
    return LockEntry(address=release.address, version=release.version, constraints=constraints, hashes=hashes)


def _swap_hash(entry: LockEntry, old: str, new: str) -> LockEntry:
    return replace(entry, hashes=tuple(new if hash_ == old else hash_ for hash_ in entry.hashes))


@dataclass(frozen=True, slots=True, kw_only=True)
class _Git:
    folder: Path
    now: datetime

    def run(self, *args: str, at: datetime | None = None) -> None:
        timestamp = (at or self.now).isoformat()
        environment = {
            "PATH": os.environ.get("PATH", os.defpath),
            "HOME": str(self.folder),
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_AUTHOR_DATE": timestamp,
            "GIT_COMMITTER_DATE": timestamp,
        }
        command = ["git", *args]
        subprocess.run(command, cwd=self.folder, env=environment, check=True, capture_output=True)

    def commit(self, message: str, *, days_ago: int) -> None:
        self.run("add", "--all")
        self.run("commit", "--quiet", "--message", message, at=self.now - timedelta(days=days_ago))
