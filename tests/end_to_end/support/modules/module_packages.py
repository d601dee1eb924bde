"""Module packages and Git repositories that end-to-end tests serve over HTTPS."""

import io
import os
import stat
import subprocess
import tempfile
import zipfile
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from contract.oci.kinds import MemoryRepository, image
from servers.https import HttpsServer, Respond
from servers.oci_registry import MODULE, OCI_MANIFEST

from lockwarden.demo.world import Response

HOST = "registry.example.test"
MODULE_FILES = {"main.tf": b"# main\n", "child/main.tf": b"# child\n", "run.sh": b"#!/bin/sh\n", ".hidden": b"hidden\n"}


def build_zip(files: Mapping[str, bytes], modes: Mapping[str, int] | None = None) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, content in files.items():
            member = zipfile.ZipInfo(name)
            member.external_attr = (modes or {}).get(name, 0o100644) << 16
            member.compress_type = zipfile.ZIP_DEFLATED
            archive.writestr(member, content)
    return packed.getvalue()


ZIP = build_zip(MODULE_FILES, {"run.sh": 0o100755})


def add_module(shelf: MemoryRepository, *contents: bytes, tag: str = "latest", **changes: Any) -> str:
    """Add a module package to the OCI repository and return its manifest digest."""
    layers = [shelf.blob(content, "archive/zip") for content in contents]
    return str(shelf.manifest(image(shelf.empty(), layers, MODULE) | changes, OCI_MANIFEST, tag)["digest"])


Change = Callable[[str, Response], Response]


def serve(
    https_server: HttpsServer, shelf: MemoryRepository, change: Change = lambda path, response: response
) -> Respond:
    """Serve an OCI repository over HTTPS. `change` can rewrite each response."""

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        _, _, reference = path.rpartition("/")
        if "/blobs/" in path:
            return change(path, Response(status=200, body=shelf.blobs.get(reference, b"")))
        digest = shelf.tags.get(reference, reference)
        if digest not in shelf.manifests:
            return Response(status=404)
        media_type, body = shelf.manifests[digest]
        response = Response(
            status=200, headers=(("Content-Type", media_type), ("Docker-Content-Digest", digest)), body=body
        )
        return change(path, response)

    https_server.serve(respond)
    return respond


def call(name: str, source: str) -> str:
    return f'module "{name}" {{\n  source = "{source}"\n}}\n'


class BareRepository:
    """A real bare repository, served as plain files."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        for name, content in _empty_commit_and_tag().items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        (folder / "refs").mkdir(exist_ok=True)
        self.first = (folder / "refs" / "heads" / "main").read_text().strip()

    @classmethod
    def create_template(cls, directory: Path) -> None:
        """Create the repository that every instance is copied from."""
        repo = cls.__new__(cls)
        repo.folder = directory
        repo._git("init", "--quiet", "--bare", "--template=", "--initial-branch=main", str(directory))
        repo._git("tag", "--annotate", "--message=x", "v1.0.0", repo.commit("first"))
        repo.publish()

    def _git(self, *arguments: str, stdin: str = "") -> str:
        names = {
            f"GIT_{role}_{field}": "a@example.test" for role in ("AUTHOR", "COMMITTER") for field in ("NAME", "EMAIL")
        }
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder.parent), "GIT_CONFIG_NOSYSTEM": "1", **names}
        result = subprocess.run(
            ["git", "-C", str(self.folder.parent if arguments[0] == "init" else self.folder), *arguments],
            input=stdin,
            env=environment,
            capture_output=True,
            text=True,
            check=True,
        )
        return result.stdout.strip()

    def commit(self, message: str) -> str:
        """Point main at a new empty commit and return its ID."""
        tree = self._git("mktree")
        commit = self._git("commit-tree", "-m", message, tree)
        self._git("update-ref", "refs/heads/main", commit)
        return commit

    def move_tag(self, commit: str) -> None:
        self._git("tag", "--force", "v1.0.0", commit)
        self.publish()

    def publish(self) -> None:
        self._git("update-server-info")

    def respond(self, path: str) -> Response:
        file = self.folder / path.partition("?")[0].removeprefix("/vpc.git/")
        if not path.startswith("/vpc.git/") or not file.is_file():
            return Response(status=404)
        return Response(status=200, headers=(("Content-Type", "text/plain"),), body=file.read_bytes())


@cache
def _empty_commit_and_tag() -> dict[str, bytes]:
    """Return the files of a bare repository with one empty, tagged commit."""
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary, "vpc.git")
        BareRepository.create_template(directory)
        return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def read_tree(directory: Path) -> dict[str, tuple[str, bytes]]:
    """Return the mode and content of every file in a directory. Fail on symlinks and special files."""
    files = {}
    for path in directory.rglob("*"):
        mode = path.lstat().st_mode
        assert stat.S_ISREG(mode) or stat.S_ISDIR(mode), path
        if stat.S_ISREG(mode):
            files[path.relative_to(directory).as_posix()] = (oct(stat.S_IMODE(mode)), path.read_bytes())
    return files
