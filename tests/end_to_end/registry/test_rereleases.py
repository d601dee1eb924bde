"""Tests for `check` and `package-diff` on a release that was republished under the same version."""

from __future__ import annotations

import dataclasses
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import HOST, ThreeProviders, another_package
from end_to_end.merges import AMD, HEADER, LOCK, block, world_of
from servers.https import HttpsServer, of_world
from servers.installed import PATIENCE, PROGRAM, Lockwarden
from servers.terminal import in_terminal

from lockwarden.core.registry_metadata.journal_lines import JournalLine, State, Subject, encode_journal_line
from lockwarden.core.registry_metadata.model import compute_package_key
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import DemoPackage
from lockwarden.demo.releases import sign_release

ASKED = ("--source", "direct", "--platform", AMD, "--platform", "auto")


@dataclass(frozen=True)
class Replaced:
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
) -> Replaced:
    release = three_providers.releases[0]
    (tmp_path / LOCK).write_text(HEADER + block(release, AMD))
    https_server.serve(of_world(world_of([release])))
    lockwarden.run("check", *ASKED, folder=tmp_path, expected=0)
    rebuilt = dataclasses.replace(release, packages={**release.packages, AMD: another_package(release, AMD)})
    republished = sign_release(rebuilt, maker=key_maker, key=three_providers.key, at=datetime.now(UTC))
    https_server.serve(of_world(world_of([republished])))
    return Replaced(tmp_path, release.packages[AMD], republished.packages[AMD], three_providers.key.fingerprint)


def test_cached_package_is_compared_with_the_current_one(lockwarden: Lockwarden, replaced: Replaced) -> None:
    output = lockwarden.run("check", *ASKED, "--explain", "acme/one", folder=replaced.folder, expected=1).out
    assert f"    package {replaced.old.zh}, found in the cache, matches these locked hashes: " in output
    assert replaced.old.h1 in output.partition("matches these locked hashes: ")[2].splitlines()[0]
    assert "republished: registry.example.test" in output
    assert f"signed by the same key as before: {replaced.fingerprint}" in output
    assert f"seen at registry registry.example.test as {HOST}/acme/one 1.4.0 for {AMD}, last on" in output
    assert f"✗ compared with the most similar package in the current release ({AMD}): different files" in output
    assert f"      - {replaced.old.zh}\n      + {replaced.new.zh}\n" in output
    assert "changed: terraform-provider-one_v1.4.0 (" in output


def test_on_the_screen_it_stands_among_everything_about_a_hash(lockwarden: Lockwarden, replaced: Replaced) -> None:
    with in_terminal((PROGRAM, *ASKED), folder=replaced.folder, environment=lockwarden.environment) as terminal:
        terminal.wait_for(b"disowned", seconds=PATIENCE)
        terminal.press(b"n\r")
        terminal.wait_for(b"republished", seconds=PATIENCE)


def test_reports_tell_of_it_where_they_are_asked_for_more_and_something_is_kept(
    lockwarden: Lockwarden, replaced: Replaced
) -> None:
    verbose = lockwarden.run("check", *ASKED, "-v", folder=replaced.folder, expected=1).out
    assert "match previously seen packages" in verbose
    (rerelease,) = lockwarden.run("check", *ASKED, "-v", "--format", "json", folder=replaced.folder, expected=1).report[
        "rereleases"
    ]
    assert (rerelease["old"], rerelease["new"], rerelease["relation"], rerelease["key"]) == (
        replaced.old.zh,
        replaced.new.zh,
        "other files",
        "the same key",
    )
    assert [file["path"] for file in rerelease["files"]] == ["terraform-provider-one_v1.4.0"]
    brief = lockwarden.run("check", *ASKED, "--format", "json", folder=replaced.folder, expected=1).report
    uncached = lockwarden.run(
        "check", *ASKED, "-v", "--no-cache", "--format", "json", folder=replaced.folder, expected=1
    ).report
    assert "rereleases" not in {**brief, **uncached}


def test_without_the_cache_the_journal_of_a_backfill_is_what_is_left_of_it(
    lockwarden: Lockwarden, replaced: Replaced
) -> None:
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
    with_journal = ("check", *ASKED, "--no-cache", "--journal", journal.name)
    output = lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=1).out
    assert f"a different package from {url} on 2026-10-01: {replaced.new.zh}" in output
    assert "? cannot compare" in output
    assert "--verbose" in lockwarden.run(*with_journal, folder=replaced.folder, expected=2).err
    journal.write_text("{}\n")
    assert "journal.jsonl:1: corrupt" in lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=2).err
    journal.unlink()
    assert "journal.jsonl not found" in lockwarden.run(*with_journal, "-v", folder=replaced.folder, expected=2).err


def test_package_diff_compares_two_packages(lockwarden: Lockwarden, replaced: Replaced) -> None:
    lockwarden.run("check", *ASKED, folder=replaced.folder, expected=1)  # also caches the new package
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
