"""Read the simulated repository without Lockwarden's parsers. It contains only the syntax that the team writes."""

import os
import posixpath
import re
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path, PurePosixPath

from builders.versioned_releases import LOCK_FILE

from lockwarden.demo.lockfile import LockEntry
from simulation.setups import SetUp

POLICY = ".lockwarden.hcl"
APPROVALS = ".lockwarden/approvals.hcl"
CLONE = ".external_modules"
WIDGET, GADGET, FORK = "acme/widget", "acme/gadget", "globex/widget"
MODULE_HOST = "modules.example.test"
REMOTE_MODULE = f"{MODULE_HOST}/acme/network/cloud"
REMOTE_CALL = re.compile(rf'source  = "{REMOTE_MODULE}"\n  version = "([^"]+)"')
REQUIREMENT = re.compile(r'source = "([^"]+)", version = "([^"]+)"')
_MODULE_SOURCE = re.compile(r'source = "(\.[^"]+)"')
_ENTRY = re.compile(r'^provider "([^"]+)" \{\n  version += "([^"]+)"\n(.*?)^\}', re.DOTALL | re.MULTILINE)
_BLOCK = re.compile(r'^(\w+) (?:"(\w+)" )?\{(.*?)\}$', re.DOTALL | re.MULTILINE)


def parse_version(text: str) -> tuple[int, ...]:
    return tuple(map(int, text.split(".")))


def allows(constraint: str, version: str) -> bool:
    operator, _, text = constraint.rpartition(" ")
    boundary, actual = parse_version(text), parse_version(version)
    if operator == ">=":
        return actual >= boundary
    if operator == "~>":
        return actual >= boundary and actual[: len(boundary) - 1] == boundary[:-1]
    return actual == boundary


def list_module_constraints(version: str) -> dict[str, str]:
    """Each minor version of the remote module needs the same minor version of its provider."""
    return {GADGET: f">= {version.rpartition('.')[0]}.0"}


def join(*parts: str) -> str:
    return posixpath.normpath(posixpath.join(*parts))


@dataclass(frozen=True)
class Block:
    """A block of a policy."""

    kind: str
    label: str
    body: str

    def read(self, setting: str) -> list[str]:
        match = re.search(rf'\b{setting} *= (\[.*?\]|"[^"]*")', self.body, re.DOTALL)
        return re.findall(r'"([^"]*)"', match[1]) if match else []

    def covers(self, address: str) -> bool:
        names = [address]
        # In a ban, a pattern without a host matches both public registries. The hints use that form.
        host, _, short_name = address.partition("/")
        if self.kind == "deny" and host in {"registry.terraform.io", "registry.opentofu.org"}:
            names.append(short_name)
        return any(fnmatch(name, pattern) for name in names for pattern in self.read("providers") or ["*"])

    def denies(self, version: str, signer: str) -> bool:
        return self.read("versions") in ([], [version]) and self.read("signing_key") in ([], [signer])


@dataclass(frozen=True)
class Tree:
    """The text of the repository's files at one moment."""

    setup: SetUp
    files: dict[str, str]

    @classmethod
    def read(cls, setup: SetUp, top: Path) -> Tree:
        files = {}
        for directory, subdirectories, names in os.walk(top):
            subdirectories[:] = set(subdirectories) - {".git", CLONE}
            for name in set(names) - {".git"}:
                path = Path(directory, name)
                files[os.path.relpath(path, top)] = path.read_text()
        return cls(setup, dict(sorted(files.items())))

    @property
    def roots(self) -> list[str]:
        configurations = (path for path in self.files if path.endswith(("main.tf", "terragrunt.hcl")))
        return [join(path, "..") for path in configurations if not path.startswith("modules/")]

    @property
    def policies(self) -> list[str]:
        return [path for path in self.files if path.endswith(POLICY)]

    @property
    def lock_files(self) -> list[str]:
        return [path for path in self.files if path.endswith(LOCK_FILE)]

    @property
    def rules(self) -> dict[str, str]:
        return {path: text for path, text in self.files.items() if path.endswith((POLICY, APPROVALS))}

    def read_inputs(self, root: str) -> dict[str, str | None]:
        """Return the text of a directory's lock file and, if it is a root, of its configuration."""
        paths = [join(root, LOCK_FILE)]
        if root in self.roots:
            paths += self.list_configuration(root)
        return {path: self.files.get(path) for path in paths}

    def list_configuration(self, root: str) -> list[str]:
        """Return the root's own file, and that of the module that it uses."""
        (own,) = {join(root, "main.tf"), join(root, "terragrunt.hcl")} & self.files.keys()
        return [own, *(join(root, source, "main.tf") for source in _MODULE_SOURCE.findall(self.files[own]))]

    def read_constraints(self, root: str) -> dict[str, str]:
        constraints = {}
        for path in self.list_configuration(root):
            constraints.update(REQUIREMENT.findall(self.files[path]))
            for version in REMOTE_CALL.findall(self.files[path]):
                constraints.update(list_module_constraints(version))
        return {self.setup.qualify(source): constraint for source, constraint in constraints.items()}

    def calls_remote_module(self, root: str) -> bool:
        return bool(REMOTE_CALL.search(self.files[self.list_configuration(root)[0]]))

    def declares_state(self, root: str) -> bool:
        """Without a backend or a lock file, a root cannot be told from a module."""
        own_file = self.list_configuration(root)[0]
        return own_file.endswith("terragrunt.hcl") or 'backend "' in self.files[own_file]

    def read_named_client(self, root: str) -> str:
        return "".join(re.findall(r'terraform_binary = "(\w+)"', self.files.get(join(root, "terragrunt.hcl"), "")))

    def selects_other_client(self, root: str) -> bool:
        return self.read_named_client(root) not in {"", self.setup.client}

    def has_lock_file(self, root: str) -> bool:
        return join(root, LOCK_FILE) in self.files

    def read_entries(self, root: str) -> dict[str, LockEntry]:
        entries = {}
        for address, version, rest in _ENTRY.findall(self.files.get(join(root, LOCK_FILE), "")):
            hashes = tuple(re.findall(r'"((?:h1|zh):[^"]+)"', rest))
            constraints = "".join(re.findall(r'constraints = "(.*)"', rest))
            entries[address] = LockEntry(address=address, version=version, hashes=hashes, constraints=constraints)
        return entries

    def list_entries(self, address: str) -> list[LockEntry]:
        return [locked[address] for locked in map(self.read_entries, self.roots) if address in locked]

    def list_locked_versions(self, address: str) -> set[str]:
        entries = map(self.read_entries, self.roots)
        return {locked[address].version for locked in entries if address in locked}

    def list_enclosing_policies(self, root: str) -> list[str]:
        """The nearest one comes first. It governs the root."""
        candidates = (str(directory / POLICY) for directory in PurePosixPath(root, LOCK_FILE).parents)
        return [path for path in candidates if path in self.files]

    def read_blocks(self, policy: str, kind: str, address: str) -> list[Block]:
        blocks = (Block(*parts) for parts in _BLOCK.findall(self.files.get(policy, "")))
        return [block for block in blocks if block.kind == kind and block.covers(address)]

    def read_rules(self, root: str, kind: str, address: str) -> list[Block]:
        """Return the blocks that govern a root's provider. Only bans hold below a nested policy."""
        policies = self.list_enclosing_policies(root)
        if kind != "deny":
            policies = policies[:1]
        return [block for policy in policies for block in self.read_blocks(policy, kind, address)]

    def list_pins(self, root: str, address: str) -> set[str]:
        return {block.label for block in self.read_rules(root, "signing_key", address)}

    def requires_more_h1(self, root: str, entry: LockEntry) -> bool:
        count = sum(hash_.startswith("h1:") for hash_ in entry.hashes)
        blocks = self.read_rules(root, "require", entry.address)
        return any("h1" in block.read("schemes") and count < len(block.read("platforms")) for block in blocks)

    def list_touched_roots(self, base: Tree) -> list[str]:
        return [root for root in self.roots if self.read_inputs(root) != base.read_inputs(root)]

    def find_earlier_root(self, root: str, base: Tree) -> str | None:
        """Return where a root was at the base. Its own file names its state, so no two roots have the same."""
        if root in base.roots:
            return root
        return next((old for old in base.roots if base.read_state(old) == self.read_state(root)), None)

    def read_earlier_entries(self, root: str, base: Tree) -> dict[str, LockEntry]:
        """Return a root's entries at the base, wherever the root was."""
        if root in self.roots:
            root = self.find_earlier_root(root, base) or root
        return base.read_entries(root)

    def read_state(self, root: str) -> str:
        return re.findall(r"\w+\.tfstate", self.files[self.list_configuration(root)[0]])[0]
