"""What `init` does: a small model, and the real client that the model is compared with."""

import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from builders.versioned_releases import LOCK_FILE

from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.packages import DemoPackage
from simulation.files import Tree, allows, join
from simulation.outside import MIRROR_HOST, Outside
from simulation.setups import THIS_PLATFORM, SetUp


@dataclass
class ModelClient:
    setup: SetUp
    outside: Outside

    def select_version(self, address: str, constraint: str) -> str | None:
        versions = self.outside.list_versions(address)
        if self.setup.has_mirror:
            versions = self.outside.list_mirrored(address)
        return next((version for version in reversed(versions) if allows(constraint, version)), None)

    def download(self, address: str, version: str | None, platform: str) -> DemoPackage | None:
        if version is None or MIRROR_HOST in self.outside.hosts_down:
            return None
        if self.setup.has_mirror:
            return self.outside.read_mirrored(address, version, platform)
        published = self.outside.published[address, version]
        if not published.verifies or published.release.host in self.outside.hosts_down:
            return None
        return published.release.packages[platform]

    def find_mismatches(self, tree: Tree, root: str) -> set[str]:
        """Return the providers whose entry is missing, surplus or excluded by a constraint."""
        constraints, entries = tree.read_constraints(root), tree.read_entries(root)
        both = constraints.keys() & entries.keys()
        excluded = {address for address in both if not allows(constraints[address], entries[address].version)}
        return excluded | (constraints.keys() ^ entries.keys())

    def find_rejected(self, tree: Tree, root: str, platform: str) -> set[str]:
        """Return the locked providers whose package is unavailable or matches no hash."""
        rejected = set()
        for address, entry in tree.read_entries(root).items():
            package = self.download(address, entry.version, platform)
            if package is None or set(package.hashes).isdisjoint(entry.hashes):
                rejected.add(address)
        return rejected

    def installs(self, tree: Tree, root: str) -> bool:
        """Return whether `init -lockfile=readonly` succeeds on this machine."""
        return not self.find_mismatches(tree, root) and not self.find_rejected(tree, root, THIS_PLATFORM)

    def upgrade(self, tree: Tree, root: str) -> str | None:
        """Return the lock file that `init -upgrade` writes, or None if it fails."""
        locked, entries = tree.read_entries(root), []
        for address, constraint in tree.read_constraints(root).items():
            version = self.select_version(address, constraint)
            package = self.download(address, version, THIS_PLATFORM)
            if package is None:
                return None
            hashes = [package.h1]
            if not self.setup.has_mirror:
                hashes += (other.zh for other in self.outside.published[address, version].release.packages.values())
            if address in locked and locked[address].version == version:
                if set(package.hashes).isdisjoint(locked[address].hashes):
                    return None
                hashes += locked[address].hashes
            entries.append(LockEntry(address=address, version=version, hashes=tuple(hashes), constraints=constraint))
        return render_demo_lock_file(entries, command=self.setup.client)


@dataclass
class RealClient:
    program: str
    scratch: Path
    environment: Mapping[str, str]

    def installs(self, tree: Tree, root: str) -> bool:
        return self._run_init(tree, root, "-lockfile=readonly")

    def upgrade(self, tree: Tree, root: str) -> str | None:
        if not self._run_init(tree, root, "-upgrade"):
            return None
        return (self.scratch / root / LOCK_FILE).read_text()

    def _run_init(self, tree: Tree, root: str, option: str) -> bool:
        """Run `init` in a fresh checkout."""
        files = dict(tree.files)
        # Terragrunt runs the client in a copy of the module, beside the unit's lock file.
        files.setdefault(join(root, "main.tf"), files[tree.list_configuration(root)[-1]])
        shutil.rmtree(self.scratch, ignore_errors=True)
        for name, text in files.items():
            (self.scratch / name).parent.mkdir(parents=True, exist_ok=True)
            (self.scratch / name).write_text(text)
        command = [self.program, "init", "-input=false", option]
        result = subprocess.run(
            command, cwd=self.scratch / root, env=self.environment, capture_output=True, timeout=300
        )
        return result.returncode == 0
