"""Filesystem mirror packages that cannot be installed or hashed."""

import asyncio
import hashlib
import os
import shutil
from pathlib import Path

import pytest
from builders.directory_sources import (
    DARWIN,
    DEMO,
    LINUX,
    VERSION,
    archive_path,
    codes,
    get_package,
    plain_files,
    query_directory,
    unpacked,
)
from builders.zips import BINARY, Entry, Zip, plain

from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.selection import predict_recorded_hashes
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.sources.cache.local_packages import StoreLimits
from lockwarden.core.sources.local.unpacked import UnpackedProvidersSource
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.severity import Severity


@pytest.mark.parametrize(
    ("name", "usable"),
    [
        ("terraform-provider-demo", True),
        ("terraform-provider-demo_v1.2.3", True),
        ("terraform-provider-demo.exe", True),
        ("terraform-provider-demolition", False),
        ("terraform-provider-demo-2", False),
        ("Terraform-Provider-demo", False),
        ("bin/terraform-provider-demo", False),
        ("opentofu-provider-demo", False),
    ],
)
def test_install_requires_provider_executable(name: str, usable: bool, tmp_path: Path) -> None:
    unpacked(tmp_path, {name: b"x"})
    archive_path(tmp_path, platform=DARWIN).write_bytes(
        Zip(entries=[Entry(name=name, content=b"x", mode=0o100755)]).bytes()
    )
    result = query_directory(tmp_path, platforms=[LINUX, DARWIN])
    for platform in (LINUX, DARWIN):
        package = get_package(result, platform)
        assert (package.client_refusal == "") is usable
        assert usable or "no executable" in package.client_refusal
        assert len(package.h1s) == 1
    assert codes(result) == ([] if usable else ["no-executable", "no-executable"])
    # A missing executable is not a verification failure, so the hashes are still valid.
    assert all(observation.vouches for _, observation in result.observations)


@pytest.mark.parametrize(
    ("content", "message"),
    [(b"<html>Sign in</html>", "HTML"), (b"", "empty"), (b"PK\5\6" + bytes(18), "is empty")],
)
def test_invalid_archive_has_zh_but_is_not_installable(content: bytes, message: str, tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(content)
    result = query_directory(tmp_path)
    package = get_package(result)
    zh = Hash(f"zh:{hashlib.sha256(content).hexdigest()}")
    assert (package.outcome, package.zh) == (Outcome.ANSWERED, zh)
    assert package.h1_directory is None
    assert message in package.client_refusal
    assert result.problems
    audit = Audit(address=DEMO, version=VERSION, source_answers=(result,))
    assert predict_recorded_hashes(audit, settings=ClientSettings(), platforms=frozenset({LINUX})) == {}


def test_archive_with_path_traversal_cannot_be_unpacked(tmp_path: Path) -> None:
    entries = [*plain(), Entry(name="../outside", content=b"x")]
    archive_path(tmp_path).write_bytes(Zip(entries=entries).bytes())
    result = query_directory(tmp_path)
    assert "cannot be unpacked" in get_package(result).client_refusal
    assert get_package(result).h1_archive is not None
    assert get_package(result).h1_directory is None
    assert "archive-climbing-name" in codes(result)
    assert not (tmp_path / str(DEMO) / "outside").exists()


def test_archive_with_bad_crc_has_no_h1(tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(Zip(entries=[Entry(name=BINARY, content=b"x", crc=1)]).bytes())
    result = query_directory(tmp_path)
    assert get_package(result).h1s == frozenset()
    assert "cannot be hashed" in get_package(result).client_refusal
    assert [(problem.code, problem.severity) for problem in result.problems] == [("archive-checksum", Severity.ERROR)]


def test_oversized_package_is_neither_hashed_nor_rejected(tmp_path: Path) -> None:
    archive_path(tmp_path).write_bytes(Zip(entries=plain()).bytes())
    result = query_directory(tmp_path, limits=StoreLimits(package=10))
    package = get_package(result)
    assert (package.outcome, package.hashes, package.client_refusal) == (Outcome.ANSWERED, frozenset(), "")
    assert "limit of 10 bytes" in package.detail
    assert codes(result) == ["package-too-large"]


def test_fifo_in_place_of_archive_fails_without_blocking(tmp_path: Path) -> None:
    os.mkfifo(archive_path(tmp_path))
    result = query_directory(tmp_path)
    assert get_package(result).outcome is Outcome.NO_ANSWER
    assert get_package(result).detail
    assert len(result.problems) == 1


@pytest.mark.parametrize(
    ("target", "code", "refused"), [("nowhere", "broken-link", True), (".", "link-to-folder", True)]
)
def test_unhashable_symlink_is_reported(target: str, code: str, refused: bool, tmp_path: Path) -> None:
    directory = unpacked(tmp_path, plain_files())
    (directory / "link").symlink_to(target)
    result = query_directory(tmp_path)
    package = get_package(result)
    assert (package.outcome, package.h1s) == (Outcome.ANSWERED, frozenset())
    assert bool(package.client_refusal) is refused
    assert codes(result) == [f"package-{code}"]


def test_directory_with_fifo_is_neither_hashed_nor_rejected(tmp_path: Path) -> None:
    directory = unpacked(tmp_path, plain_files())
    os.mkfifo(directory / "pipe")
    package = get_package(query_directory(tmp_path))
    assert (package.outcome, package.h1s, package.client_refusal) == (Outcome.ANSWERED, frozenset(), "")
    assert "pipe" in package.detail


def test_directory_removed_after_scan_is_unreadable(tmp_path: Path) -> None:
    directory = unpacked(tmp_path, plain_files())

    async def run() -> SourceResult:
        release = await UnpackedProvidersSource(tmp_path).open(DEMO, VERSION, platforms=(), report=ignore_event)
        shutil.rmtree(directory)
        await release.check(LINUX)
        return release.build_result()

    result = asyncio.run(run())
    assert get_package(result).outcome is Outcome.NO_ANSWER
    assert codes(result) == ["package-unreadable"]
