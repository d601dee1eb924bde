"""Repositories, module sources and report helpers for `check --modules` tests."""

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from builders.schema import violations
from contract.oci.kinds import MemoryRepository
from end_to_end.support.modules.module_packages import HOST, BareRepository, add_module, build_zip
from end_to_end.support.repositories.pull_requests import PullRequest
from msgspec.structs import replace
from servers.https import ConnectionFault, FaultMode, HttpsServer
from servers.installed import CommandResult, Lockwarden

from lockwarden.core.review.modules.model.module_lock import LockedModule, read_module_lock, update_module_lock
from lockwarden.demo.world import Response

OCI = f"oci://{HOST}/mods/vpc"
GIT = f"git::https://{HOST}/vpc.git"
LOCK = ".lockwarden/modules.hcl"
HEADER = '# This file is maintained automatically by "tofu init".\n# Manual edits may be lost in future updates.\n'
_SCHEMA = json.loads((Path(__file__).parents[4] / "docs" / "report.schema.json").read_text(encoding="utf-8"))


class Repository(BareRepository):
    """A bare Git repository that contains a module."""

    def commit_files(self, files: Mapping[str, str], *, move: bool = True) -> str:
        """Commit exactly these files to main and return the commit ID. If `move` is true, retag v1.0.0."""
        identity = f"a@example.test <a@example.test> {int(time.time())} +0000"
        commands = [
            f"commit refs/heads/main\nmark :1\ncommitter {identity}\ndata 1\nx\nfrom refs/heads/main^0\ndeleteall\n"
        ]
        for name, text in files.items():
            mode = "120000" if name.endswith(".link") else "100644"
            commands.append(f"M {mode} inline {name}\ndata {len(text.encode())}\n{text}\n")
        commands.append(f"tag v1.0.0\nfrom :1\ntagger {identity}\ndata 1\nx\n" if move else "")
        self._git("-c", "fastimport.unpackLimit=1", "fast-import", "--quiet", "--force", stdin="".join(commands))
        self.publish()
        return (self.folder / "refs" / "heads" / "main").read_text().strip()


@dataclass
class Sources:
    """An OCI registry and a Git server on one host."""

    server: HttpsServer
    git: Repository
    shelf: MemoryRepository = field(default_factory=MemoryRepository)
    down: bool = False

    def __post_init__(self) -> None:
        self.server.serve(self.respond)

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        if self.down:
            raise ConnectionFault(FaultMode.CLOSE)
        if not path.startswith("/v2/"):
            return self.git.respond(path)
        _, _, reference = path.rpartition("/")
        if "/blobs/" in path:
            return Response(status=200, body=self.shelf.blobs.get(reference, b""))
        digest = self.shelf.tags.get(reference, reference)
        if digest not in self.shelf.manifests:
            return Response(status=404)
        media_type, body = self.shelf.manifests[digest]
        return Response(
            status=200, headers=(("Content-Type", media_type), ("Docker-Content-Digest", digest)), body=body
        )

    def push(self, files: Mapping[str, bytes], tag: str = "1.0.0") -> str:
        """Push the files as a tagged OCI package and return its manifest digest."""
        return add_module(self.shelf, build_zip(files), tag=tag)


def install_modules(directory: Path, sources: Mapping[str, str], files: Mapping[str, Mapping[str, str]]) -> None:
    """Write `.terraform/modules` as `init` would. Modules missing from `files` appear only in the manifest."""
    entries = [{"Key": key, "Source": source, "Dir": f".terraform/modules/{key}"} for key, source in sources.items()]
    modules = directory / ".terraform" / "modules"
    modules.mkdir(parents=True, exist_ok=True)
    (modules / "modules.json").write_text(json.dumps({"Modules": entries}))
    for key, module_files in files.items():
        (modules / key).mkdir(exist_ok=True)
        for name, text in module_files.items():
            (modules / key / name).write_text(text)


def check_modules(tree: PullRequest, *arguments: str, expected: int) -> CommandResult:
    """Run `check --modules` and validate its JSON report against the schema."""
    result = tree.lockwarden.run(
        "check", "--modules", "--format=json", *arguments, folder=tree.folder, expected=expected
    )
    assert list(violations(result.report, _SCHEMA)) == []
    return result


def codes(result: CommandResult) -> dict[str, list[str]]:
    """Return the problem codes by module call. Unused module lock entries are listed under the empty key."""
    modules: Any = result.report["modules"]
    by_call: dict[str, list[str]] = {}
    for configuration in modules["configurations"]:
        for call in configuration["calls"]:
            by_call.setdefault(call["key"], []).extend(problem["code"] for problem in call["problems"])
    for lock in modules["locks"]:
        by_call.setdefault("", []).extend(entry["problem"]["code"] for entry in lock["uncalled"])
    return {key: call_codes for key, call_codes in by_call.items() if call_codes}


def create_repository(directory: Path, lockwarden: Lockwarden, files: Mapping[str, str]) -> PullRequest:
    """Create a repository with these files and an empty provider lock file."""
    return PullRequest.on(
        directory, lockwarden, {".terraform.lock.hcl": HEADER, ".gitignore": ".terraform/\n", **files}
    )


def edit_locked_files(directory: Path, edit: Callable[[LockedModule], Mapping[str, str]]) -> None:
    """Replace each entry's file digests, to get a module lock that `--lock` would not write."""
    lock = read_module_lock((directory / LOCK).read_bytes())
    entries = [replace(entry, files=tuple(sorted(edit(entry).items()))) for entry in lock.modules]
    (directory / LOCK).write_bytes(update_module_lock(lock, entries))
