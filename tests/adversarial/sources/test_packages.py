"""Tests for malicious packages: zip bombs, ambiguous archives, path traversal and non-zip files.

One release has a package of each kind, each under its own platform. All are validly signed, so only the archive reader
can reject them.
"""

import base64
import gzip
import hashlib
import zlib
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import cache

import pytest
from adversarial.parties import Parties
from adversarial.scene import MIB, Scene, SceneResult, entry, unsigned
from builders.zips import PROGRAM, Entry, Zip
from servers.https import ConnectionFault, FaultMode, Respond

from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response

BINARY = "terraform-provider-widget_v1.0.0"


def members(*extra: Entry) -> list[Entry]:
    return [Entry(name=BINARY, content=b"program", mode=PROGRAM), *extra]


@cache
def bomb(size: int) -> Entry:
    """Return an entry that inflates to `size` zeros, built by repeating one self-contained block."""
    compressor = zlib.compressobj(9, zlib.DEFLATED, -15)
    chunk = bytes(MIB)
    data = (compressor.compress(chunk) + compressor.flush(zlib.Z_FULL_FLUSH)) * (size // MIB) + compressor.flush()
    crc = 0
    for _ in range(size // MIB):
        crc = zlib.crc32(chunk, crc)
    return Entry(name="bomb", method=8, data=data, size=size, crc=crc)


HONEST = Zip(entries=members(Entry(name="LICENSE", content=b"text"))).bytes()
UNSAFE_ARCHIVES: Mapping[str, bytes] = {
    "duplicate": Zip(entries=members(Entry(name=BINARY, content=b"other", mode=PROGRAM))).bytes(),
    "link": Zip(entries=members(Entry(name="link", content=b"/etc/passwd", mode=0o120777))).bytes(),
    "climbs": Zip(entries=members(Entry(name="../../evil", content=b"x"))).bytes(),
    "absolute": Zip(entries=members(Entry(name="/etc/evil", content=b"x"))).bytes(),
    "device": Zip(entries=members(Entry(name="device", mode=0o020666))).bytes(),
    "setuid": Zip(entries=members(Entry(name="setuid", content=b"x", mode=0o104755))).bytes(),
    "backslash": Zip(entries=members(Entry(name="..\\evil", content=b"x"))).bytes(),
}
"""Archives that can be hashed but are unsafe to extract."""


@cache
def unhashable_archives() -> Mapping[str, bytes]:
    """Return archives that must not get an `h1` because they are ambiguous, invalid or too large."""
    return {
        "bomb": Zip(entries=members(bomb(200 * MIB))).bytes(),
        "liar": Zip(entries=members(replace(bomb(200 * MIB), size=10))).bytes(),
        "crowd": Zip(entries=[Entry(name=f"{number}") for number in range(50_001)]).bytes(),
        "overlap": Zip(entries=members(Entry(name="a", content=b"x"), Entry(name="b", content=b"x", offset=0))).bytes(),
        "twice": Zip(entries=members(Entry(name=BINARY, content=b"program", mode=PROGRAM, offset=0))).bytes(),
        "localname": Zip(entries=members(Entry(name="a", local_name=b"b", content=b"x"))).bytes(),
        "prefix": Zip(entries=members(), prefix=b"#!/bin/sh\n").bytes(),
        "twoends": Zip(entries=members(), comment=HONEST[-22:] + b"x").bytes() + HONEST[-22:],
        "encrypted": Zip(entries=members(Entry(name="a", content=b"x" * 20, flags=1))).bytes(),
        "newline": Zip(entries=members(Entry(name="a\nb", content=b"x"))).bytes(),
        "damaged": Zip(entries=members(Entry(name="a", content=b"x", crc=1))).bytes(),
        "nozip": b"<!doctype html><title>Log in</title>",
    }


def platform_name(kind: str) -> str:
    return f"{kind}_amd64"


def make_release(parties: Parties, archives: Mapping[str, bytes]) -> Release:
    packages = {platform_name(kind): DemoPackage(files={}, archive=archive) for kind, archive in archives.items()}
    return parties.sign(replace(unsigned("widget"), packages=packages))


def check_release(scene: Scene, release: Release, check: Callable[..., SceneResult], *, expected: int) -> SceneResult:
    scene.serve(release)
    scene.lock(entry(release, *(package.zh for package in release.packages.values())))
    before = sorted(path for path in scene.folder.parent.rglob("*") if "home" not in path.parts)
    args = [arg for platform in release.packages for arg in ("--platform", platform)]
    result = check(*args, expected=expected)
    assert sorted(path for path in scene.folder.parent.rglob("*") if "home" not in path.parts) == before
    return result


def test_unhashable_archive_confirms_zh_but_has_no_h1(scene: Scene, parties: Parties) -> None:
    release = make_release(parties, unhashable_archives())
    result = check_release(scene, release, scene.check_measured, expected=1)
    assert result.confirmed("widget") == {package.zh for package in release.packages.values()}
    assert not [text for text in result.verdicts("widget") if text.startswith("h1:")]
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert [kind for kind in unhashable_archives() if platform_name(kind) not in messages] == []


def test_unsafe_entries_are_reported_and_not_extracted(scene: Scene, parties: Parties) -> None:
    result = check_release(scene, make_release(parties, UNSAFE_ARCHIVES), scene.check_main, expected=1)
    errors = [problem["code"] for problem in result.provider("widget")["problems"] if problem["severity"] == "error"]
    assert errors == ["install-fails"] * 2  # The clients reject both path traversals.
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert [kind for kind in UNSAFE_ARCHIVES if platform_name(kind) not in messages] == []


def test_entry_names_are_hashed_as_raw_bytes(scene: Scene, parties: Parties) -> None:
    names = [BINARY.encode(), "caf\u00e9".encode(), b"caf\xe9", b"NAME", b"name "]
    entries = [Entry(name=name, content=name, mode=PROGRAM) for name in names]
    lines = b"".join(hashlib.sha256(name).hexdigest().encode() + b"  " + name + b"\n" for name in sorted(names))
    h1 = f"h1:{base64.b64encode(hashlib.sha256(lines).digest()).decode()}"
    release = make_release(parties, {"linux": Zip(entries=entries).bytes()})
    scene.serve(release)
    scene.lock(entry(release, release.packages["linux_amd64"].zh, h1))
    result = scene.check("--platform", "linux_amd64", expected=0)
    assert result.verdicts("widget")[h1] == "confirmed"


SYMPTOMS = {
    "gzip": "the file is gzip data, not a zip archive",
    "html": "the file is an HTML page, not a zip archive",
    "truncated": "truncated",
    "longer": "10 unexpected bytes",
    "empty": "file is empty",
    "no content": "204 No Content",
}


@pytest.mark.parametrize("fault", list(SYMPTOMS))
def test_corrupt_download_leaves_h1_unchecked_and_names_cause(scene: Scene, parties: Parties, fault: str) -> None:
    release = parties.release("widget")

    def faulty(respond: Respond) -> Respond:
        def handle(host: str, path: str, headers: Mapping[str, str]) -> Response:
            response = respond(host, path, headers)
            if not path.endswith(".zip"):
                return response
            match fault:
                case "gzip":
                    return Response.from_bytes(gzip.compress(response.body))
                case "html":
                    return Response(headers=(("Content-Type", "text/html"),), body=b"<html>Log in</html>")
                case "truncated":
                    raise ConnectionFault(FaultMode.CLOSE, response=response, after=len(response.body) // 2)
                case "longer":
                    return Response.from_bytes(response.body + bytes(10))
                case "empty":
                    return Response.from_bytes(b"")
                case _:
                    return Response(status=204)

        return handle

    scene.serve(release, through=faulty)
    h1 = release.packages["linux_amd64"].h1
    scene.lock(entry(release, *release.packages["linux_amd64"].hashes))
    scene.environment["TF_PROVIDER_DOWNLOAD_RETRY"] = "1"
    expected = 3 if fault in ("truncated", "no content") else 1
    result = scene.check("--platform", "linux_amd64", expected=expected)
    assert result.verdicts("widget")[h1] == "unchecked"
    assert result.verdicts("widget")[release.packages["linux_amd64"].zh] == "confirmed"
    messages = " ".join(problem["message"] for problem in result.provider("widget")["problems"])
    assert SYMPTOMS[fault] in messages
