"""Tell from a repository's lock files which client Terragrunt runs there."""

from collections import Counter
from pathlib import Path

from lockwarden.core.values import Client
from lockwarden.core.workspace.layout.configuration_index import ConfigurationIndex
from lockwarden.core.workspace.layout.file_trees import FileTree


def find_usual_client(unit: Path, index: ConfigurationIndex, files: FileTree) -> Client | None:
    """Return the client of most of the nearest lock files. A repository may move to OpenTofu one stage at a time."""
    locked = {path: found.lock_file for path, found in index.directories.items() if found.lock_file}
    # A team may run Terraform by hand and OpenTofu through Terragrunt, so other units come first.
    units = {path: lock_file for path, lock_file in locked.items() if index.directories[path].uses_terragrunt}
    # A module's lock file is often left over from a test.
    top = files.find_repository(unit) or unit
    roots = {path: lock_file for path, lock_file in locked.items() if "modules" not in path.parts[len(top.parts) :]}
    candidates = units or roots
    for parent in unit.parents:
        prefix = parent.parts
        nearby = (lock_file for path, lock_file in candidates.items() if path.parts[: len(prefix)] == prefix)
        counts = Counter(map(files.read_client, nearby))
        for client in Client:
            if counts[client] > counts[client.other]:
                return client
    return None
