"""Tests for `lockwarden get` with an OCI registry over HTTPS, including cleanup after failures."""

from __future__ import annotations

import io
import os
import stat
import warnings
import zipfile
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from contract.oci.kinds import Shelf, image
from end_to_end.module_packages import HOST, ZIP, Change, module, serve, tree, zipped
from end_to_end.oci_mirrors import assert_no_secret, configured
from servers.https import Breakage, Broken, HttpsServer
from servers.installed import Ended, Lockwarden
from servers.oci_registry import (
    DOCKER_MANIFEST,
    MODULE,
    OCI_MANIFEST,
    PASSWORD,
    TokenGate,
    digest_of,
)

from lockwarden.demo.world import Response


def got(lockwarden: Lockwarden, folder: Path, source: str = f"oci://{HOST}/mods/vpc", **more: Any) -> Ended:
    return lockwarden.run("get", source, "m", folder=folder, **more)


@pytest.fixture
def place(tmp_path: Path) -> Path:
    """An empty directory to download packages into."""
    directory = tmp_path / "place"
    directory.mkdir()
    return directory


def test_over_https_it_tells_what_it_got_and_how_to_pin_it(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    shelf = Shelf()
    digest = module(shelf, ZIP)
    serve(https_server, shelf)
    (place / "m").mkdir()
    result = got(lockwarden, place, f"oci://{HOST}/mods/vpc//child", expected=0)
    assert f"  manifest {digest}\n" in result.out
    assert f"  package  {digest_of(ZIP)}, {len(ZIP)} bytes, 4 files\n" in result.out
    assert "  module directory: m/child\n" in result.out
    assert f"  pinned source: oci://{HOST}/mods/vpc//child?digest={digest}\n" in result.out
    assert lockwarden.run("hash", "m", folder=place).out.split()[1] in result.out
    again = got(lockwarden, place, f"oci://{HOST}/mods/vpc?digest={digest}", expected=2)
    assert "m already exists" in again.err


def test_the_credentials_of_the_configuration_open_the_registry_and_show_nowhere(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    shelf = Shelf()
    module(shelf, ZIP)
    gate = TokenGate(behind=serve(https_server, shelf), realm=f"https://{HOST}/token")
    https_server.serve(gate.respond)
    assert "requires credentials" in got(lockwarden, place, expected=3).err
    file = configured(lockwarden, HOST, PASSWORD)
    result = got(lockwarden, place, expected=0)
    assert str(file) in result.out
    assert_no_secret(result, *(token for token, _ in gate.given))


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
def test_whatever_the_registry_does_wrong_nothing_is_left_behind(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path, change: Change, code: int, message: str
) -> None:
    shelf = Shelf()
    module(shelf, ZIP)
    serve(https_server, shelf, change)
    result = got(lockwarden, place, expected=code)
    assert message in result.err
    assert list(place.iterdir()) == []
    assert lockwarden.leftovers() == []


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (zipped({"a": b"x", "a/b": b"x"}), "both a file and a directory"),
        (zipped({"a/b": b"x", "a": b"x"}), "Is a directory"),
        (zipped({"main.tf": b"x", "a/../../../evil.tf": b"x"}), "entry contains"),
        (zipped({"main.tf": b"x", "..\\evil.tf": b"x"}), "entry contains"),
        (lambda: zipped({"main.tf": b"x", "zeros": bytes(70 * 1024 * 1024)}), "zip bomb"),
        (b"junk" + ZIP, "4 unexpected bytes"),
        (zipped({"/": b""}) + b"", ""),
    ],
    ids=["file then folder", "folder then file", "climbing inside", "backslash", "bomb", "prefix", "root"],
)
def test_an_archive_that_cannot_be_unpacked_safely_leaves_nothing_behind(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path, content: bytes | Callable[[], bytes], message: str
) -> None:
    shelf = Shelf()
    module(shelf, content() if callable(content) else content)
    serve(https_server, shelf)
    result = got(lockwarden, place)
    if not message:
        assert (result.code, tree(place / "m")) == (0, {})
        return
    assert (result.code, message in result.err) == (1, True), result.err
    assert list(place.iterdir()) == []
    assert not any(path.name == "evil.tf" for path in place.parent.rglob("*"))
    assert lockwarden.leftovers() == []


def test_links_duplicates_and_special_bits_become_plain_files(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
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
    shelf = Shelf()
    module(shelf, packed.getvalue())
    serve(https_server, shelf)
    got(lockwarden, place, expected=0)
    assert tree(place / "m") == {
        "dir": ("0o777", b"/etc"),
        "twice": ("0o640", b"last"),
        "root": ("0o755", b"x"),
        "pipe": ("0o644", b""),
    }
    mask = os.umask(0)
    os.umask(mask)
    for directory in (place / "m", place / "m" / "folder"):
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
def test_the_sub_directory_is_one_folder_of_the_package(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path, subdir: str, code: int, message: str
) -> None:
    shelf = Shelf()
    module(shelf, zipped({"main.tf": b"", "child/deep/x.tf": b"", "cousin/x.tf": b""}))
    serve(https_server, shelf)
    result = got(lockwarden, place, f"oci://{HOST}/mods/vpc//{subdir}?tag=latest", expected=code)
    assert message in result.out + result.err
    assert (place / "m").exists() is (code == 0)


def test_a_place_that_is_taken_or_cannot_be_had_is_told_before_anything_is_asked(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    shelf = Shelf()
    module(shelf, ZIP)
    serve(https_server, shelf)
    https_server.journal.clear()
    (place / "full").mkdir()
    (place / "full" / "x").touch()
    (place / "file").touch()
    (place / "link").symlink_to("nowhere")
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
        result = lockwarden.run("get", source, target, folder=place, expected=2)
        assert reason in result.err
    (place / ".git").mkdir()
    (place / "inside").mkdir()
    (place / "modules").symlink_to("inside")
    result = lockwarden.run("get", source, "modules/vpc", folder=place, expected=2)
    assert "symlink" in result.err
    assert list((place / "inside").iterdir()) == []
    assert https_server.journal.requests == ()


@pytest.mark.parametrize(
    "source", ["./vpc", "acme/vpc/aws", "git::https://ada:s3cret@example.test/vpc", f"oci://ada:s3cret@{HOST}/vpc", "x"]
)
def test_what_is_no_source_in_an_oci_registry_is_refused_without_its_secrets(
    lockwarden: Lockwarden, place: Path, source: str
) -> None:
    result = got(lockwarden, place, source, expected=2)
    assert result.err.startswith("lockwarden: error: ")
    assert "hint: " in result.err
    assert "s3cret" not in result.err


def test_a_package_named_by_another_algorithm_is_checked_by_it(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    for content, code in ((ZIP, 0), (ZIP[:-1] + b"!", 1)):
        shelf = Shelf()
        digest = digest_of(ZIP, "sha512")
        shelf.blobs[digest] = content
        layer = {"mediaType": "archive/zip", "digest": digest, "size": len(ZIP)}
        shelf.manifest(image(shelf.empty(), [layer], MODULE), OCI_MANIFEST, "latest")
        serve(https_server, shelf)
        result = got(lockwarden, place)
        assert result.code == code, result.err
        if code:
            assert list(place.iterdir()) == []
        else:
            (place / "m").rename(place.parent / "first")


def test_a_digest_whose_manifest_is_another_is_refused(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    shelf = Shelf()
    digest = module(shelf, ZIP)
    other = module(shelf, zipped({"main.tf": b"evil"}), tag="other")
    shelf.manifests[digest] = shelf.manifests[other]
    serve(https_server, shelf)
    result = got(lockwarden, place, f"oci://{HOST}/mods/vpc?digest={digest}", expected=1)
    assert "does not match digest" in result.err
    assert list(place.iterdir()) == []


def test_a_docker_manifest_is_no_module(https_server: HttpsServer, lockwarden: Lockwarden, place: Path) -> None:
    shelf = Shelf()
    document = image(shelf.empty(), [shelf.blob(ZIP, "archive/zip")], MODULE) | {"mediaType": DOCKER_MANIFEST}
    shelf.manifest(document, DOCKER_MANIFEST, "latest")
    serve(https_server, shelf)
    assert "selected object is not an OCI image manifest" in got(lockwarden, place, expected=1).err
    shelf.manifest(document, OCI_MANIFEST, "latest")
    assert f"unexpected manifest media type “{DOCKER_MANIFEST}”" in got(lockwarden, place, expected=1).err


def test_a_registry_that_closes_the_connection_is_no_answer(
    https_server: HttpsServer, lockwarden: Lockwarden, place: Path
) -> None:
    def down(host: str, path: str, headers: Mapping[str, str]) -> Response:
        raise Broken(Breakage.CLOSE)

    https_server.serve(down)
    got(lockwarden, place, expected=3)
    assert list(place.iterdir()) == []
