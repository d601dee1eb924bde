"""Tests for `lockwarden get` with an OCI registry over HTTPS, including cleanup after failures."""

import io
import os
import stat
import warnings
import zipfile
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from contract.oci.kinds import MemoryRepository, image
from end_to_end.support.mirrors.oci_mirrors import assert_no_secret, write_oci_credentials
from end_to_end.support.modules.module_packages import HOST, ZIP, Change, add_module, build_zip, read_tree, serve
from servers.https import ConnectionFault, FaultMode, HttpsServer
from servers.installed import CommandResult, Lockwarden
from servers.oci_registry import DOCKER_MANIFEST, MODULE, OCI_MANIFEST, PASSWORD, TokenGate, compute_oci_digest

from lockwarden.demo.world import Response


def run_get(
    lockwarden: Lockwarden, folder: Path, source: str = f"oci://{HOST}/mods/vpc", **kwargs: Any
) -> CommandResult:
    return lockwarden.run("get", source, "m", folder=folder, **kwargs)


@pytest.fixture
def destination(tmp_path: Path) -> Path:
    """An empty directory to download packages into."""
    directory = tmp_path / "place"
    directory.mkdir()
    return directory


def test_get_prints_digests_and_pinned_source(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path
) -> None:
    shelf = MemoryRepository()
    digest = add_module(shelf, ZIP)
    serve(https_server, shelf)
    (destination / "m").mkdir()
    result = run_get(lockwarden, destination, f"oci://{HOST}/mods/vpc//child", expected=0)
    assert f"  manifest {digest}\n" in result.out
    assert f"  package  {compute_oci_digest(ZIP)}, {len(ZIP)} bytes, 4 files\n" in result.out
    assert "  module directory: m/child\n" in result.out
    assert f"  pinned source: oci://{HOST}/mods/vpc//child?digest={digest}\n" in result.out
    assert lockwarden.run("hash", "m", folder=destination).out.split()[1] in result.out
    again = run_get(lockwarden, destination, f"oci://{HOST}/mods/vpc?digest={digest}", expected=2)
    assert "m already exists" in again.err


def test_get_uses_configured_credentials_without_leaking_them(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, ZIP)
    gate = TokenGate(behind=serve(https_server, shelf), realm=f"https://{HOST}/token")
    https_server.serve(gate.respond)
    assert "requires credentials" in run_get(lockwarden, destination, expected=3).err
    file = write_oci_credentials(lockwarden, HOST, PASSWORD)
    result = run_get(lockwarden, destination, expected=0)
    assert str(file) in result.out
    assert_no_secret(result, *(token for token, _ in gate.issued))


@pytest.mark.parametrize(
    ("change", "code", "message"),
    [
        (
            lambda path, reply: Response(status=200, body=reply.body[:-1]) if "/blobs/" in path else reply,
            1,
            f"{len(ZIP) - 1} bytes",
        ),
        (
            lambda path, reply: Response(status=200, body=reply.body[:-1] + b"!") if "/blobs/" in path else reply,
            1,
            "does not match its digest",
        ),
        (lambda path, reply: Response(status=200, body=reply.body + b"!") if "/blobs/" in path else reply, 1, ""),
        (lambda path, reply: Response(status=503), 3, "503"),
        (lambda path, reply: Response(status=401), 3, "401"),
        (
            lambda path, reply: Response(
                status=200, headers=(("Content-Type", "text/html"),), body=b"<html>log in</html>"
            ),
            1,
            "",
        ),
        (
            lambda path, reply: (
                reply if "/blobs/" in path else Response(status=200, headers=reply.headers[:1], body=reply.body)
            ),
            1,
            "Docker-Content-Digest",
        ),
    ],
    ids=["cut", "changed", "longer", "down", "refused", "a web page", "no digest"],
)
def test_bad_registry_response_leaves_no_files(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path, change: Change, code: int, message: str
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, ZIP)
    serve(https_server, shelf, change)
    result = run_get(lockwarden, destination, expected=code)
    assert message in result.err
    assert list(destination.iterdir()) == []
    assert lockwarden.leftovers() == []


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (build_zip({"a": b"x", "a/b": b"x"}), "both a file and a directory"),
        (build_zip({"a/b": b"x", "a": b"x"}), "Is a directory"),
        (build_zip({"main.tf": b"x", "a/../../../evil.tf": b"x"}), "entry contains"),
        (build_zip({"main.tf": b"x", "..\\evil.tf": b"x"}), "entry contains"),
        (lambda: build_zip({"main.tf": b"x", "zeros": bytes(70 * 1024 * 1024)}), "zip bomb"),
        (b"junk" + ZIP, "4 unexpected bytes"),
        (build_zip({"/": b""}) + b"", ""),
    ],
    ids=["file then folder", "folder then file", "climbing inside", "backslash", "bomb", "prefix", "root"],
)
def test_unsafe_archive_leaves_no_files(
    https_server: HttpsServer,
    lockwarden: Lockwarden,
    destination: Path,
    content: bytes | Callable[[], bytes],
    message: str,
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, content() if callable(content) else content)
    serve(https_server, shelf)
    result = run_get(lockwarden, destination)
    if not message:
        assert (result.code, read_tree(destination / "m")) == (0, {})
        return
    assert (result.code, message in result.err) == (1, True), result.err
    assert list(destination.iterdir()) == []
    assert not any(path.name == "evil.tf" for path in destination.parent.rglob("*"))
    assert lockwarden.leftovers() == []


def test_links_duplicates_and_special_bits_become_plain_files(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path
) -> None:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive, warnings.catch_warnings():
        warnings.simplefilter("ignore")  # zipfile warns about the duplicate name
        for name, content, mode in (
            ("dir", b"/etc", 0o120777),
            ("twice", b"first", 0o100400),
            ("twice", b"last", 0o100640),
            ("root", b"x", 0o104755),
            ("folder/", b"", 0o040700),
            ("pipe", b"", 0o010644),
        ):
            member = zipfile.ZipInfo(name)
            member.external_attr = mode << 16
            archive.writestr(member, content)
    shelf = MemoryRepository()
    add_module(shelf, packed.getvalue())
    serve(https_server, shelf)
    run_get(lockwarden, destination, expected=0)
    assert read_tree(destination / "m") == {
        "dir": ("0o777", b"/etc"),
        "twice": ("0o640", b"last"),
        "root": ("0o755", b"x"),
        "pipe": ("0o644", b""),
    }
    mask = os.umask(0)
    os.umask(mask)
    for directory in (destination / "m", destination / "m" / "folder"):
        assert stat.S_IMODE(directory.stat().st_mode) == 0o755 & ~mask


@pytest.mark.parametrize(
    ("subdir", "code", "message"),
    [
        ("child", 0, "module directory: m/child"),
        ("ch*d", 0, "module directory: m/child"),
        ("c*ld/deep", 0, "module directory: m/child/deep"),
        ("c*", 1, "matches multiple paths"),
        ("*.tf", 1, "not a directory"),
        ("c[h]ild", 1, "unsupported glob"),
        ("main.tf/x", 1, "not found"),
    ],
)
def test_subdirectory_must_match_exactly_one_directory(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path, subdir: str, code: int, message: str
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, build_zip({"main.tf": b"", "child/deep/x.tf": b"", "cousin/x.tf": b""}))
    serve(https_server, shelf)
    result = run_get(lockwarden, destination, f"oci://{HOST}/mods/vpc//{subdir}?tag=latest", expected=code)
    assert message in result.out + result.err
    assert (destination / "m").exists() is (code == 0)


def test_unusable_destination_fails_before_any_request(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path
) -> None:
    shelf = MemoryRepository()
    add_module(shelf, ZIP)
    serve(https_server, shelf)
    https_server.journal.clear()
    (destination / "full").mkdir()
    (destination / "full" / "x").touch()
    (destination / "file").touch()
    (destination / "link").symlink_to("nowhere")
    source = f"oci://{HOST}/mods/vpc"
    for target, reason in (
        ("full", "full already exists"),
        ("file", "file already exists"),
        ("link", "link already exists"),
        (".", "already exists"),
        ("gone/m", "cannot write"),
        ("file/m", "cannot write"),
        ("", "required"),
    ):
        result = lockwarden.run("get", source, target, folder=destination, expected=2)
        assert reason in result.err
    (destination / ".git").mkdir()
    (destination / "inside").mkdir()
    (destination / "modules").symlink_to("inside")
    result = lockwarden.run("get", source, "modules/vpc", folder=destination, expected=2)
    assert "symlink" in result.err
    assert list((destination / "inside").iterdir()) == []
    assert https_server.journal.requests == ()


@pytest.mark.parametrize(
    "source", ["./vpc", "acme/vpc/aws", "git::https://ada:s3cret@example.test/vpc", f"oci://ada:s3cret@{HOST}/vpc", "x"]
)
def test_invalid_oci_source_is_rejected_without_leaking_secrets(
    lockwarden: Lockwarden, destination: Path, source: str
) -> None:
    result = run_get(lockwarden, destination, source, expected=2)
    assert result.err.startswith("lockwarden: error: ")
    assert "hint: " in result.err
    assert "s3cret" not in result.err


def test_sha512_layer_digest_is_verified(https_server: HttpsServer, lockwarden: Lockwarden, destination: Path) -> None:
    for content, code in ((ZIP, 0), (ZIP[:-1] + b"!", 1)):
        shelf = MemoryRepository()
        digest = compute_oci_digest(ZIP, "sha512")
        shelf.blobs[digest] = content
        layer = {"mediaType": "archive/zip", "digest": digest, "size": len(ZIP)}
        shelf.manifest(image(shelf.empty(), [layer], MODULE), OCI_MANIFEST, "latest")
        serve(https_server, shelf)
        result = run_get(lockwarden, destination)
        assert result.code == code, result.err
        if code:
            assert list(destination.iterdir()) == []
        else:
            (destination / "m").rename(destination.parent / "first")


def test_manifest_digest_mismatch_is_rejected(
    https_server: HttpsServer, lockwarden: Lockwarden, destination: Path
) -> None:
    shelf = MemoryRepository()
    digest = add_module(shelf, ZIP)
    other = add_module(shelf, build_zip({"main.tf": b"evil"}), tag="other")
    shelf.manifests[digest] = shelf.manifests[other]
    serve(https_server, shelf)
    result = run_get(lockwarden, destination, f"oci://{HOST}/mods/vpc?digest={digest}", expected=1)
    assert "does not match digest" in result.err
    assert list(destination.iterdir()) == []


def test_docker_manifest_is_rejected(https_server: HttpsServer, lockwarden: Lockwarden, destination: Path) -> None:
    shelf = MemoryRepository()
    document = image(shelf.empty(), [shelf.blob(ZIP, "archive/zip")], MODULE) | {"mediaType": DOCKER_MANIFEST}
    shelf.manifest(document, DOCKER_MANIFEST, "latest")
    serve(https_server, shelf)
    assert "selected object is not an OCI image manifest" in run_get(lockwarden, destination, expected=1).err
    shelf.manifest(document, OCI_MANIFEST, "latest")
    assert f"unexpected manifest media type “{DOCKER_MANIFEST}”" in run_get(lockwarden, destination, expected=1).err


def test_closed_connection_exits_3(https_server: HttpsServer, lockwarden: Lockwarden, destination: Path) -> None:
    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise ConnectionFault(FaultMode.CLOSE)

    https_server.serve(down)
    run_get(lockwarden, destination, expected=3)
    assert list(destination.iterdir()) == []
