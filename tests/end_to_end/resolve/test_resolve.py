"""`lockwarden resolve` on real Git merge conflicts, against a local registry."""

import base64
import hashlib
import os
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.three_providers import ThreeProviders
from end_to_end.support.repositories.merges import (
    AMD,
    ARM,
    HEADER,
    LOCK,
    WINDOWS,
    Merge,
    block,
    build_registry,
    next_release,
)
from fakes.driver import Driver, drive
from servers.https import HttpsServer, make_world_handler
from servers.installed import COMMAND_TIMEOUT, Lockwarden

from lockwarden.cli.interactive import review as review_command
from lockwarden.cli.interactive.launch import LaunchOptions, build_app
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import RawOptions, parse_audit_options
from lockwarden.core.values.platforms import Platform
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.releases import Release
from lockwarden.tui.conflicts.screen import ConflictScreen
from lockwarden.tui.review.screen import ReviewScreen

PLANTED = "h1:" + base64.b64encode(hashlib.sha256(b"planted").digest()).decode()
POLICY, CONFIGURATION = ".lockwarden.hcl", "cli.tfrc"
OPTIONS = ("--platform", AMD, "--platform", ARM, "--platform", "auto", "--source", "direct")


@pytest.fixture(scope="session")
def newer_release(three_providers: ThreeProviders, key_maker: KeyMaker) -> Release:
    return next_release(three_providers.releases[0], three_providers, key_maker)


@pytest.fixture
def upgrade_server(three_providers: ThreeProviders, newer_release: Release, https_server: HttpsServer) -> HttpsServer:
    https_server.serve(make_world_handler(build_registry((*three_providers.releases, newer_release))))
    return https_server


def render_lock_file(*blocks: str) -> str:
    return HEADER + "".join(blocks)


def test_resolved_merge_matches_fresh_lock(
    three_providers: ThreeProviders,
    newer_release: Release,
    upgrade_server: HttpsServer,
    lockwarden: Lockwarden,
    tmp_path: Path,
) -> None:
    one, two, three = three_providers.releases
    base = render_lock_file(block(one, AMD), block(three, AMD), block(two, WINDOWS))
    ours = render_lock_file(block(one, AMD, ARM, planted=(PLANTED,)), block(three, AMD), block(two, AMD))
    theirs = render_lock_file(block(newer_release, AMD, ARM, constraints="~> 1.5"), block(three, AMD), block(two, ARM))
    merge = Merge.create(tmp_path / "repository", lockwarden, base, ours, theirs, style="zdiff3")
    directory = merge.repository.folder
    before = merge.lock_file.read_bytes()
    assert "|||||||" in before.decode()

    stderr = lockwarden.run("check", *OPTIONS, folder=directory, expected=2).err
    assert "lockwarden resolve" in stderr

    preview = lockwarden.run("resolve", *OPTIONS, folder=directory, expected=0)
    assert "ours 1.4.0, line" in preview.out
    assert "✗ 1 unexplained" in preview.out
    assert "→ 1.5.0, the higher version: 5 confirmed hashes" in preview.out
    assert "--write" in preview.out
    assert merge.lock_file.read_bytes() == before

    report = lockwarden.run("resolve", *OPTIONS, "--write", "--format", "json", folder=directory, expected=0).report
    (file,) = report["lock_files"]
    assert (file["conflict"], file["written"], file["exit_code"]) == ("conflict markers", True, 0)
    by_address = {provider["address"].rpartition("/")[2]: provider for provider in file["providers"]}
    assert PLANTED not in by_address["one"]["hashes"]
    assert "<<<<<<<" not in merge.lock_file.read_text()

    # Compare with the result of running `lock` on the same versions.
    fresh = tmp_path / "fresh"
    fresh.mkdir()
    bare = render_lock_file(block(newer_release, constraints="~> 1.5"), block(three, AMD), block(two))
    (fresh / LOCK).write_text(bare)
    options = ("--platform", AMD, "--platform", ARM, "--source", "direct")
    lockwarden.run("lock", *options, folder=fresh)
    resolved = merge.lock_file.read_text()
    for release in (newer_release, two):
        assert block(release, AMD, ARM, constraints="~> 1.5" if release is newer_release else "") in resolved
    assert (fresh / LOCK).read_text().replace(block(three, AMD, ARM), block(three, AMD)) == resolved

    rerun = lockwarden.run("resolve", *OPTIONS, folder=directory, expected=0)
    assert rerun.out == f"{LOCK}: nothing to resolve\n"


def test_broken_conflict_markers_fall_back_to_git_index(
    three_providers: ThreeProviders, upgrade_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    release, two, _ = three_providers.releases
    merge = Merge.create(
        tmp_path / "repository",
        lockwarden,
        render_lock_file(block(release, AMD), block(two, AMD)),
        render_lock_file(block(release, ARM), block(two, AMD)),
        render_lock_file(block(release, WINDOWS), block(two, AMD)),
    )
    directory = merge.repository.folder
    broken = merge.lock_file.read_text().replace("=======\n", "")
    merge.lock_file.write_text(broken)
    resolved = lockwarden.run("resolve", *OPTIONS, "--write", folder=directory, expected=0)
    assert "unmerged in the Git index" in resolved.out
    assert merge.lock_file.read_text() == render_lock_file(block(release, ARM, WINDOWS), block(two, AMD))

    merge.repository.git("add", LOCK)
    merge.lock_file.write_text(broken)
    result = lockwarden.run("resolve", *OPTIONS, folder=directory, expected=2)
    assert "missing `=======`" in result.err
    assert result.out == f"{LOCK}: cannot be resolved\n"


@pytest.fixture
def unpinning_merge(three_providers: ThreeProviders, lockwarden: Lockwarden, tmp_path: Path) -> Merge:
    """Create a merge in which the other branch removes a key pin that does not match the registry's key."""
    release, two, _ = three_providers.releases
    pinned = f'signing_key "{"A1" * 20}" {{\n  providers = ["registry.example.test/acme/*"]\n}}\n'
    merge = Merge.create(
        tmp_path / "repository",
        lockwarden,
        render_lock_file(block(release, AMD), block(two, AMD)),
        render_lock_file(block(release, ARM), block(two, AMD)),
        render_lock_file(block(release, WINDOWS), block(two, AMD)),
        extra_files=(
            {POLICY: pinned, CONFIGURATION: "provider_installation {\n  direct {}\n}\n"},
            {
                POLICY: "# nothing is asked for\n",
                CONFIGURATION: 'provider_installation {\n  network_mirror { url = "https://theirs.test/" }\n}\n',
            },
        ),
    )
    assert "signing_key" not in (merge.repository.folder / POLICY).read_text()
    return merge


def test_dropped_pin_warns_and_a_pin_that_the_merge_keeps_refuses(
    upgrade_server: HttpsServer, unpinning_merge: Merge, lockwarden: Lockwarden
) -> None:
    merge = unpinning_merge
    directory, before = merge.repository.folder, merge.lock_file.read_bytes()
    preview = lockwarden.run("resolve", folder=directory, expected=0, TF_CLI_CONFIG_FILE=CONFIGURATION)
    assert "warning[merged-rules-used]" in preview.out

    merge.repository.git("checkout", "HEAD", "--", POLICY)
    options = ("--platform", AMD, "--platform", ARM)
    result = lockwarden.run(
        "resolve", *options, "--write", folder=directory, expected=1, TF_CLI_CONFIG_FILE=CONFIGURATION
    )
    assert f"{CONFIGURATION} as committed in HEAD" in result.err
    assert "✗ 1.4.0, the same version on both sides: cannot be locked" in result.out
    assert "error[fix-refused]" in result.out
    assert merge.lock_file.read_bytes() == before


def test_merged_branch_cannot_override_sources_in_tui(
    upgrade_server: HttpsServer, unpinning_merge: Merge, lockwarden: Lockwarden
) -> None:
    merge = unpinning_merge
    directory, before = merge.repository.folder, merge.lock_file.read_bytes()
    with lockwarden.in_terminal(folder=directory, TF_CLI_CONFIG_FILE=CONFIGURATION) as terminal:
        terminal.wait_for(b"ignoring", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"different rules", seconds=COMMAND_TIMEOUT)
        terminal.press(b"qq")
        terminal.process.wait(timeout=COMMAND_TIMEOUT)
    assert "/v1/providers/acme/one/versions" in {request.path for request in upgrade_server.journal.requests}
    assert merge.lock_file.read_bytes() == before


def test_unconfirmed_version_is_not_written(
    three_providers: ThreeProviders, upgrade_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    """The higher version was never released, and an offline run cannot confirm either version."""
    release, two, _ = three_providers.releases
    invented = block(release, AMD).replace("1.4.0", "99.0.0")
    (tmp_path / LOCK).write_text(render_lock_file(block(release, AMD), invented, block(two, AMD)))
    before = (tmp_path / LOCK).read_bytes()
    result = lockwarden.run("resolve", "--source", "direct", "--write", folder=tmp_path)
    assert result.code in {1, 3}
    assert "✗ 99.0.0, the higher version: cannot be locked" in result.out
    assert (tmp_path / LOCK).read_bytes() == before
    lockwarden.run("resolve", "--source", "direct", "--offline", "--write", folder=tmp_path, expected=3)
    assert (tmp_path / LOCK).read_bytes() == before
    requirement = f'one = {{ source = "{release.address}", version = "~> 1.4" }}'
    (tmp_path / "main.tf").write_text(f"terraform {{\n  required_providers {{\n    {requirement}\n  }}\n}}\n")
    lockwarden.run("resolve", *OPTIONS, "--take", "acme/one=1.4.0", "--write", folder=tmp_path, expected=0)
    assert (tmp_path / LOCK).read_text() == render_lock_file(block(release, AMD, constraints="~> 1.4"), block(two, AMD))


def test_tui_opens_and_resolves_conflicted_file(
    three_providers: ThreeProviders, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    release, two, _ = three_providers.releases
    mirror = tmp_path / "mirror"
    three_providers.write_folder(mirror)
    file = tmp_path / LOCK
    file.write_text(render_lock_file(block(release, AMD), block(release, ARM), block(two, AMD)))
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
    assert file.read_text() == render_lock_file(block(release, AMD, ARM), block(two, AMD))

    file.write_text(render_lock_file(block(release, AMD), block(release, ARM)))
    opened: list[object] = []
    monkeypatch.setattr(review_command, "is_interactive", lambda: True)

    def run_app(launch: LaunchOptions) -> int:
        opened.append([Path(found.path) for found in launch.first_state.files])
        return 0

    monkeypatch.setattr(review_command, "run_app", run_app)
    monkeypatch.chdir(tmp_path)
    assert review_command.run_review([str(file)], RawOptions(source=(str(mirror),))) == 0
    file.write_text("no lock file at all")
    assert review_command.run_review([str(file)], RawOptions(source=(str(mirror),))) == 2
    assert opened == [[file]]
