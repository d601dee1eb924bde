"""`lockwarden resolve` on real Git merge conflicts, against a local registry."""

from __future__ import annotations

import base64
import hashlib
import os
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.merges import AMD, ARM, HEADER, LOCK, WINDOWS, Merge, block, next_release, world_of
from fakes.driving import Driver, drive
from servers.https import HttpsServer, of_world
from servers.installed import PATIENCE, Lockwarden

from lockwarden.cli.interactive import review as review_command
from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.options import RawOptions, parse_audit_options
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.values.platforms import Platform
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.releases import Release
from lockwarden.tui.conflicts.screen import ConflictScreen
from lockwarden.tui.review.screen import ReviewScreen

PLANTED = "h1:" + base64.b64encode(hashlib.sha256(b"planted").digest()).decode()
POLICY, CONFIGURATION = ".lockwarden.hcl", "cli.tfrc"
ASKED = ("--platform", AMD, "--platform", ARM, "--platform", "auto", "--source", "direct")


@pytest.fixture(scope="session")
def later(three_providers: ThreeProviders, key_maker: KeyMaker) -> Release:
    return next_release(three_providers.releases[0], three_providers, key_maker)


@pytest.fixture
def registry_of_both(three_providers: ThreeProviders, later: Release, https_server: HttpsServer) -> HttpsServer:
    https_server.serve(of_world(world_of((*three_providers.releases, later))))
    return https_server


def text_of(*blocks: str) -> str:
    return HEADER + "".join(blocks)


def test_a_real_merge_is_resolved_to_what_a_fresh_lock_gives(
    three_providers: ThreeProviders,
    later: Release,
    registry_of_both: HttpsServer,
    lockwarden: Lockwarden,
    tmp_path: Path,
) -> None:
    one, two, three = three_providers.releases
    base = text_of(block(one, AMD), block(three, AMD), block(two, WINDOWS))
    ours = text_of(block(one, AMD, ARM, planted=(PLANTED,)), block(three, AMD), block(two, AMD))
    theirs = text_of(block(later, AMD, ARM, constraints="~> 1.5"), block(three, AMD), block(two, ARM))
    merge = Merge.of(tmp_path / "repository", lockwarden, base, ours, theirs, style="zdiff3")
    directory = merge.repository.folder
    before = merge.lock_file.read_bytes()
    assert "|||||||" in before.decode()

    stderr = lockwarden.run("check", *ASKED, folder=directory, expected=2).err
    assert "lockwarden resolve" in stderr

    preview = lockwarden.run("resolve", *ASKED, folder=directory, expected=0)
    assert "ours 1.4.0, line" in preview.out
    assert "✗ 1 unexplained" in preview.out
    assert "→ 1.5.0, the higher version: 5 confirmed hashes" in preview.out
    assert "--write" in preview.out
    assert merge.lock_file.read_bytes() == before

    report = lockwarden.run("resolve", *ASKED, "--write", "--format", "json", folder=directory, expected=0).report
    (file,) = report["lock_files"]
    assert (file["conflict"], file["written"], file["exit_code"]) == ("conflict markers", True, 0)
    by_address = {provider["address"].rpartition("/")[2]: provider for provider in file["providers"]}
    assert PLANTED not in by_address["one"]["hashes"]
    assert "<<<<<<<" not in merge.lock_file.read_text()

    # Compare with the result of running `lock` on the same versions.
    fresh = tmp_path / "fresh"
    fresh.mkdir()
    bare = text_of(block(later, constraints="~> 1.5"), block(three, AMD), block(two))
    (fresh / LOCK).write_text(bare)
    options = ("--platform", AMD, "--platform", ARM, "--source", "direct")
    lockwarden.run("lock", *options, folder=fresh)
    resolved = merge.lock_file.read_text()
    for release in (later, two):
        assert block(release, AMD, ARM, constraints="~> 1.5" if release is later else "") in resolved
    assert (fresh / LOCK).read_text().replace(block(three, AMD, ARM), block(three, AMD)) == resolved

    rerun = lockwarden.run("resolve", *ASKED, folder=directory, expected=0)
    assert rerun.out == f"{LOCK}: nothing to resolve\n"


def test_broken_markers_are_passed_over_for_what_the_index_has(
    three_providers: ThreeProviders, registry_of_both: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    release, two, _ = three_providers.releases
    merge = Merge.of(
        tmp_path / "repository",
        lockwarden,
        text_of(block(release, AMD), block(two, AMD)),
        text_of(block(release, ARM), block(two, AMD)),
        text_of(block(release, WINDOWS), block(two, AMD)),
    )
    directory = merge.repository.folder
    broken = merge.lock_file.read_text().replace("=======\n", "")
    merge.lock_file.write_text(broken)
    resolved = lockwarden.run("resolve", *ASKED, "--write", folder=directory, expected=0)
    assert "unmerged in the Git index" in resolved.out
    assert merge.lock_file.read_text() == text_of(block(release, ARM, WINDOWS), block(two, AMD))

    merge.repository.git("add", LOCK)
    merge.lock_file.write_text(broken)
    result = lockwarden.run("resolve", *ASKED, folder=directory, expected=2)
    assert "missing `=======`" in result.err
    assert result.out == f"{LOCK}: cannot be resolved\n"


@pytest.fixture
def taking_the_pin_away(three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path) -> Merge:
    """Create a merge in which the other branch removes a key pin that does not match the registry's key."""
    release, two, _ = three_providers.releases
    pinned = f'signing_key "{"A1" * 20}" {{\n  providers = ["registry.example.test/acme/*"]\n}}\n'
    merge = Merge.of(
        tmp_path / "repository",
        lockwarden,
        text_of(block(release, AMD), block(two, AMD)),
        text_of(block(release, ARM), block(two, AMD)),
        text_of(block(release, WINDOWS), block(two, AMD)),
        beside=(
            {POLICY: pinned, CONFIGURATION: "provider_installation {\n  direct {}\n}\n"},
            {
                POLICY: "# nothing is asked for\n",
                CONFIGURATION: 'provider_installation {\n  network_mirror { url = "https://theirs.test/" }\n}\n',
            },
        ),
    )
    assert "signing_key" not in (merge.repository.folder / POLICY).read_text()
    return merge


def test_a_branch_that_is_merged_brings_no_policy_by_which_its_own_side_is_judged(
    registry_of_both: HttpsServer, taking_the_pin_away: Merge, lockwarden: Lockwarden
) -> None:
    merge = taking_the_pin_away
    directory, before = merge.repository.folder, merge.lock_file.read_bytes()
    options = ("--platform", AMD, "--platform", ARM)
    result = lockwarden.run(
        "resolve", *options, "--write", folder=directory, expected=1, TF_CLI_CONFIG_FILE=CONFIGURATION
    )
    assert f"{CONFIGURATION} as committed in HEAD" in result.err
    assert "✗ 1.4.0, the same version on both sides: cannot be locked" in result.out
    assert "policy .lockwarden.hcl. That has no effect" in result.err
    assert merge.lock_file.read_bytes() == before


def test_a_branch_that_is_merged_configures_no_source_that_the_screen_asks_of_its_own_side(
    registry_of_both: HttpsServer, taking_the_pin_away: Merge, lockwarden: Lockwarden
) -> None:
    merge = taking_the_pin_away
    directory, before = merge.repository.folder, merge.lock_file.read_bytes()
    with lockwarden.in_terminal(folder=directory, TF_CLI_CONFIG_FILE=CONFIGURATION) as terminal:
        terminal.wait_for(b"ignoring", seconds=PATIENCE)
        terminal.wait_for(b"no confirmed hashes", seconds=PATIENCE)
        terminal.press(b"qq")
        terminal.process.wait(timeout=PATIENCE)
    assert "/v1/providers/acme/one/versions" in {request.path for request in registry_of_both.journal.requests}
    assert merge.lock_file.read_bytes() == before


def test_nothing_is_written_of_which_nothing_is_confirmed(
    three_providers: ThreeProviders, registry_of_both: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    """The higher version was never released, and an offline run cannot confirm either version."""
    release, two, _ = three_providers.releases
    invented = block(release, AMD).replace("1.4.0", "99.0.0")
    (tmp_path / LOCK).write_text(text_of(block(release, AMD), invented, block(two, AMD)))
    before = (tmp_path / LOCK).read_bytes()
    result = lockwarden.run("resolve", "--source", "direct", "--write", folder=tmp_path)
    assert result.code in {1, 3}
    assert "✗ 99.0.0, the higher version: cannot be locked" in result.out
    assert (tmp_path / LOCK).read_bytes() == before
    lockwarden.run("resolve", "--source", "direct", "--offline", "--write", folder=tmp_path, expected=3)
    assert (tmp_path / LOCK).read_bytes() == before
    requirement = f'one = {{ source = "{release.address}", version = "~> 1.4" }}'
    (tmp_path / "main.tf").write_text(f"terraform {{\n  required_providers {{\n    {requirement}\n  }}\n}}\n")
    lockwarden.run("resolve", *ASKED, "--take", "acme/one=1.4.0", "--write", folder=tmp_path, expected=0)
    assert (tmp_path / LOCK).read_text() == text_of(block(release, AMD, constraints="~> 1.4"), block(two, AMD))


def test_the_review_opens_with_both_sides_of_a_file_on_disk(
    three_providers: ThreeProviders, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    release, two, _ = three_providers.releases
    mirror = tmp_path / "mirror"
    three_providers.write_folder(mirror)
    file = tmp_path / LOCK
    file.write_text(text_of(block(release, AMD), block(release, ARM), block(two, AMD)))
    options = parse_audit_options(
        RawOptions(source=(str(mirror),), platform=("all",)), directory=tmp_path, current=Platform("linux", "amd64")
    )
    runtime = Runtime(environ={"PATH": os.environ["PATH"]}, now=lambda: datetime.now(UTC), cache_dir=None)

    async def scenario(driver: Driver) -> None:
        await driver.settle()
        assert driver.shows(ConflictScreen)
        await driver.press("w")
        await driver.settle()  # the diff is computed in the background
        await driver.press("right", "enter")
        await driver.settle()
        assert driver.shows(ReviewScreen)

    app = build_app(LaunchOptions(paths=(file,), options=options, runtime=runtime))
    drive(app, scenario, size=(120, 40))
    assert file.read_text() == text_of(block(release, AMD, ARM), block(two, AMD))

    file.write_text(text_of(block(release, AMD), block(release, ARM)))
    opened: list[object] = []
    monkeypatch.setattr(review_command, "is_interactive", lambda: True)

    def run_app(launch: LaunchOptions) -> int:
        opened.append(launch.preloaded)
        return 0

    monkeypatch.setattr(review_command, "run_app", run_app)
    monkeypatch.chdir(tmp_path)
    assert review_command.run_review([str(file)], RawOptions(source=(str(mirror),))) == 0
    file.write_text("no lock file at all")
    assert review_command.run_review([str(file)], RawOptions(source=(str(mirror),))) == 2
    assert opened == [None]
