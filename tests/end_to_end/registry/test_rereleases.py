"""Tests for `check` and `package-diff` on a release that was republished under the same version."""

import dataclasses
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import HOST, ThreeProviders, another_package
from end_to_end.support.repositories.merges import AMD, HEADER, LOCK, block, build_registry
from servers.https import HttpsServer, make_world_handler
from servers.installed import COMMAND_TIMEOUT, PROGRAM, Lockwarden
from servers.terminal import run_in_terminal

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State, Subject, encode_journal_line
from lockwarden.core.extras.backfill.metadata.model import compute_package_key
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import sign_release

OPTIONS = ("--source", "direct", "--platform", AMD, "--platform", "auto")


@dataclass(frozen=True)
class RepublishedRelease:
    """A locked release that was checked and then republished."""

    folder: Path
    old: DemoPackage
    """The cached package."""
    new: DemoPackage
    """The package that the registry serves now."""
    fingerprint: str
    """The key that signed both."""


@pytest.fixture
def replaced(
    three_providers: ThreeProviders,
    key_maker: KeyMaker,
    https_server: HttpsServer,
    lockwarden: Lockwarden,
    tmp_path: Path,
) -> RepublishedRelease:
    release = three_providers.releases[0]
    (tmp_path / LOCK).write_text(HEADER + block(release, AMD))
    https_server.serve(make_world_handler(build_registry([release])))
    lockwarden.run("check", *OPTIONS, folder=tmp_path, expected=0)
    rebuilt = dataclasses.replace(release, packages={**release.packages, AMD: another_package(release, AMD)})
    republished = sign_release(rebuilt, maker=key_maker, key=three_providers.key, at=datetime.now(UTC))
    https_server.serve(make_world_handler(build_registry([republished])))
    return RepublishedRelease(
        tmp_path, release.packages[AMD], republished.packages[AMD], three_providers.key.fingerprint
    )


def test_cached_package_is_compared_with_the_current_one(lockwarden: Lockwarden, replaced: RepublishedRelease) -> None:
    output = lockwarden.run("check", *OPTIONS, "--explain", "acme/one", folder=replaced.folder, expected=1).out
    assert f"    package {replaced.old.zh}, found in the cache, matches these locked hashes: " in output
    assert replaced.old.h1 in output.partition("matches these locked hashes: ")[2].splitlines()[0]
    assert "republished: registry.example.test" in output
    assert f"signed by the same key as before: {replaced.fingerprint}" in output
    assert f"seen at registry registry.example.test as {HOST}/acme/one 1.4.0 for {AMD}, last on" in output
    assert f"✗ compared with the most similar package in the current release ({AMD}): different files" in output
    assert f"      - {replaced.old.zh}\n      + {replaced.new.zh}\n" in output
    assert "changed: terraform-provider-one_v1.4.0 (" in output


def test_tui_hash_details_show_republished_release(lockwarden: Lockwarden, replaced: RepublishedRelease) -> None:
    with run_in_terminal((PROGRAM, *OPTIONS), folder=replaced.folder, environment=lockwarden.environment) as terminal:
        terminal.wait_for(b"Keep or drop", seconds=COMMAND_TIMEOUT)
        terminal.press(b"l\r")
        terminal.wait_for(b"republished", seconds=COMMAND_TIMEOUT)


def test_rerelease_details_require_verbose_and_cache(lockwarden: Lockwarden, replaced: RepublishedRelease) -> None:
    verbose = lockwarden.run("check", *OPTIONS, "-v", folder=replaced.folder, expected=1).out
    assert "match previously seen packages" in verbose
    (rerelease,) = lockwarden.run(
        "check", *OPTIONS, "-v", "--format", "json", folder=replaced.folder, expected=1
    ).report["rereleases"]
    assert (rerelease["old"], rerelease["new"], rerelease["relation"], rerelease["key"]) == (
        replaced.old.zh,
        replaced.new.zh,
        "other files",
        "the same key",
    )
    assert [file["path"] for file in rerelease["files"]] == ["terraform-provider-one_v1.4.0"]
    brief = lockwarden.run("check", *OPTIONS, "--format", "json", folder=replaced.folder, expected=1).report
    uncached = lockwarden.run(
        "check", *OPTIONS, "-v", "--no-cache", "--format", "json", folder=replaced.folder, expected=1
    ).report
    assert "rereleases" not in {**brief, **uncached}


def test_backfill_journal_provides_history_without_cache(lockwarden: Lockwarden, replaced: RepublishedRelease) -> None:
    journal = replaced.folder / "journal.jsonl"
    url = "https://dl.example.test/one.zip"
    line = JournalLine(
        key=compute_package_key(url, replaced.old.zh[3:]),
        url=url,
        zh_expected=replaced.old.zh[3:],
        state=State.CHANGED,
        zh=replaced.new.zh[3:],
        finished="2026-10-01T00:00:00Z",
        subjects=(Subject("acme/one", "1.4.0", AMD),),
    )
    journal.write_bytes(encode_journal_line(line))
    with_journal = ("check", *OPTIONS, "--no-cache", "--journal", journal.name)
    output = lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=1).out
    assert f"a different package from {url} on 2026-10-01: {replaced.new.zh}" in output
    assert "? cannot compare" in output
    assert "--verbose" in lockwarden.run(*with_journal, folder=replaced.folder, expected=2).err
    journal.write_text("{}\n")
    assert "journal.jsonl:1: corrupt" in lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=2).err
    journal.unlink()
    assert "journal.jsonl not found" in lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=2).err


def test_package_diff_compares_two_packages(lockwarden: Lockwarden, replaced: RepublishedRelease) -> None:
    lockwarden.run("check", *OPTIONS, folder=replaced.folder, expected=1)  # also caches the new package
    (replaced.folder / "new.zip").write_bytes(replaced.new.archive)
    output = lockwarden.run("package-diff", replaced.old.zh, "new.zip", folder=replaced.folder, expected=1).out
    assert output.splitlines()[:5] == [
        "different files",
        f"  - {replaced.old.zh}, {len(replaced.old.archive)} bytes",
        f"    {replaced.old.h1}",
        f"  + {replaced.new.zh}, {len(replaced.new.archive)} bytes",
        f"    {replaced.new.h1}",
    ]
    report = lockwarden.run(
        "package-diff", "new.zip", replaced.new.zh, "--format", "json", folder=replaced.folder, expected=0
    ).report
    assert (report["relation"], report["files"]) == ("the same bytes", [])
    for invalid, reason in (
        (f"zh:{'0' * 64}", "not in the package cache"),
        ("none.zip", "cannot read none.zip"),
        (LOCK, f"{LOCK}: the file is not a zip archive"),
    ):
        assert reason in lockwarden.run("package-diff", invalid, "new.zip", folder=replaced.folder, expected=2).err
