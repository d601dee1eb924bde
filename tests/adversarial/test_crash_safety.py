"""Crash safety: killing a write at any step never corrupts a file or the cache."""

import asyncio
import os
import shutil
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import pytest
from adversarial.crash_runner import JOURNAL, LINK, OWN_FILE, backfill
from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, entry, packages
from builders.registry_metadata import FakeTarget, Registry, target
from builders.thorough import THOROUGH
from servers.installed import COMMAND_TIMEOUT
from servers.warm import start_forked

from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State, encode_journal_line
from lockwarden.core.extras.backfill.metadata.model import compute_package_key
from lockwarden.core.sources.cache.maintenance import clear_metadata, clear_packages
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.system.project_files import save_project_file
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.policy.edit import with_signing_key
from lockwarden.core.trust.policy.model import NO_POLICY
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file
from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.packages import DemoPackage

PATH_SETUP = f"import sys; sys.path.insert(0, {str(Path(__file__).parents[1])!r})"
TWO_HOURS = 2 * 3600


@dataclass(frozen=True, slots=True, kw_only=True)
class KillRunner:
    """Runs an operation repeatedly, killing it one step later each time."""

    folder: Path

    @property
    def before(self) -> Path:
        """The directory with the initial files."""
        return self.folder / "before"

    @property
    def after(self) -> Path:
        """The directory with the content to write."""
        return self.folder / "after"

    def run(self, work: str) -> tuple[Path, ...]:
        """Return the directory of each killed run, followed by that of the completed run."""
        script = f"from adversarial import crash_runner; crash_runner.run({work!r}, {str(self.folder)!r})"
        process = start_forked(
            [], folder=self.folder, environment=os.environ, before=f"{PATH_SETUP}; {script}; sys.exit()"
        )
        out, err = process.communicate(COMMAND_TIMEOUT)
        assert process.returncode == 0, err
        run_dirs = tuple(sorted((self.folder / "killed").iterdir()))
        assert len(run_dirs) == int(out) + 1
        return run_dirs


@pytest.fixture
def kills(tmp_path: Path) -> KillRunner:
    runner = KillRunner(folder=tmp_path / "kills")
    runner.before.mkdir(parents=True)
    runner.after.mkdir()
    return runner


def lock_files() -> tuple[bytes, bytes]:
    """Return a typical lock file before and after adding hashes."""
    hashes = [f"zh:{number:064x}" for number in range(40)]
    names = [f"registry.example.test/acme/p{number}" for number in range(6)]
    old, new = (
        render_demo_lock_file(
            [LockEntry(address=name, version="1.0.0", hashes=tuple(hashes[:count])) for name in names]
        )
        for count in (30, 40)
    )
    return old.encode(), new.encode()


def policies() -> tuple[bytes, bytes]:
    """Return a policy before and after adding a key."""
    patterns = [ProviderPattern.parse("registry.example.test/acme/*")]
    old = with_signing_key(NO_POLICY, "A" * 40, "Acme", patterns)
    new = with_signing_key(read_policy(old, path=OWN_FILE, folder=Path("/")), "B" * 40, "Acme, later", patterns)
    return old, new


def extra_files(directory: Path, *expected: str) -> list[str]:
    return [path.name for path in directory.iterdir() if path.name not in expected]


def contents(paths: Iterable[Path]) -> list[bytes | None]:
    return [path.read_bytes() if path.exists() else None for path in paths]


@pytest.mark.parametrize("work", ["lock_file", "linked_lock_file"])
def test_lock_file_save_is_atomic(kills: KillRunner, work: str) -> None:
    old, new = lock_files()
    (kills.before / LOCK_FILE_NAME).write_bytes(old)
    (kills.before / LOCK_FILE_NAME).chmod(0o640)
    (kills.before / "elsewhere").mkdir()
    (kills.before / "elsewhere" / LINK).symlink_to(f"../{LOCK_FILE_NAME}")
    (kills.after / LOCK_FILE_NAME).write_bytes(new)
    *killed, survived = kills.run(work)
    snapshots = contents(run_dir / LOCK_FILE_NAME for run_dir in killed)
    assert set(snapshots) == {old, new}
    assert snapshots == sorted(snapshots, key=lambda data: data == new), "once it is new it stays new"
    assert len(killed) >= 10
    for run_dir in (*killed, survived):
        lock = run_dir / LOCK_FILE_NAME
        assert lock.stat().st_mode & 0o777 == 0o640
        assert (run_dir / "elsewhere" / LINK).readlink() == Path("..") / LOCK_FILE_NAME
        leftovers = extra_files(run_dir, LOCK_FILE_NAME, "elsewhere")
        assert len(leftovers) <= 1
        assert all(name.startswith(f"{LOCK_FILE_NAME}.") and name.endswith(".tmp") for name in leftovers)
        save_lock_file(run_dir / "elsewhere" / LINK, new, expected=lock.read_bytes())
        assert lock.read_bytes() == new
    assert extra_files(survived, LOCK_FILE_NAME, "elsewhere") == []


def test_backfill_resumes_after_kill(kills: KillRunner) -> None:
    registry = Registry([target("one"), target("one", platform="darwin_arm64"), target("two")])
    registry.write(kills.before)
    lines = [journal_line(package) for package in registry.targets]
    (kills.after / JOURNAL).write_bytes(b"".join(map(encode_journal_line, lines)))
    *killed, survived = kills.run("backfill")
    assert len(killed) >= 20

    def files(run_dir: Path) -> list[bytes]:
        return [path.read_bytes() for path in sorted(run_dir.rglob("*.json"))]

    old, new = files(kills.before), files(survived)
    assert any([*run_dir.rglob("*.tmp")] for run_dir in killed), "or there is nothing to clean up"
    for run_dir in killed:
        assert all(data in {before, after} for data, before, after in zip(files(run_dir), old, new, strict=True))
        backfill(run_dir)
        assert files(run_dir) == new
        assert list(run_dir.rglob("*.tmp")) == []
        assert (run_dir / JOURNAL).read_bytes() == (kills.after / JOURNAL).read_bytes()
    for package in registry.targets:
        package.h1, package.size = package.expected_h1, len(package.body)
    assert new == [registry.file("acme", name) for name in ("one", "two")]


def journal_line(package: FakeTarget) -> JournalLine:
    """Return the journal entry that a backfill writes for a package."""
    return JournalLine(
        key=compute_package_key(package.download_url, package.digest),
        url=package.download_url,
        zh_expected=package.digest,
        state=State.DONE,
        zh=package.digest,
        size=len(package.body),
        h1_archive=package.expected_h1,
        h1_dir=package.expected_h1,
    )


@pytest.mark.parametrize("work", ["own_file", "new_own_file"])
def test_policy_save_is_atomic(kills: KillRunner, work: str) -> None:
    written, new = policies()
    old = written if work == "own_file" else None
    if old is not None:
        (kills.before / OWN_FILE).write_bytes(old)
    (kills.after / OWN_FILE).write_bytes(new)
    *killed, survived = kills.run(work)
    snapshots = contents(run_dir / OWN_FILE for run_dir in killed)
    assert set(snapshots) == {old, new}
    assert snapshots == sorted(snapshots, key=lambda data: data == new)
    assert len(killed) >= 10
    for run_dir, data in zip((*killed, survived), (*snapshots, new), strict=True):
        leftovers = extra_files(run_dir, OWN_FILE)
        assert len(leftovers) <= 1
        assert all(name.startswith(f"{OWN_FILE}.") and name.endswith(".tmp") for name in leftovers)
        save_project_file(run_dir / OWN_FILE, new, expected=data)
        assert (run_dir / OWN_FILE).read_bytes() == new
    assert extra_files(survived, OWN_FILE) == []


def test_cache_stays_correct_after_kill(kills: KillRunner, scene: Scene, parties: Parties) -> None:
    release = parties.release("widget")
    hostile = packages("widget", build="by nobody")["linux_amd64"]
    another = packages("gadget")["linux_amd64"]
    for name, package in {**release.packages, "hostile": hostile, "another": another}.items():
        (kills.after / f"{name}.zip").write_bytes(package.archive)
    scene.serve(release)
    genuine = entry(release).hashes
    scene.lock(entry(release, *genuine, *hostile.hashes))
    expected = dict.fromkeys(genuine, "confirmed") | {hostile.zh: "disowned", hostile.h1: "unexplained"}
    *killed, survived = kills.run("cache")
    assert len(killed) > 50
    distinct = list({snapshot_files(run_dir): run_dir for run_dir in (*killed, survived)}.values())
    assert {count_cached(run_dir, *release.packages.values()) for run_dir in (killed if THOROUGH else distinct)} == {
        0,
        1,
        2,
    }
    assert [count_cached(run_dir, hostile) for run_dir in (killed[0], survived)] == [0, 1]
    for run_dir in distinct if THOROUGH else (*distinct[:2], *distinct[2:-1:3], distinct[-1]):
        directory = run_dir / "cache" / "lockwarden"
        scene.environment |= {"XDG_CACHE_HOME": str(run_dir / "cache"), "XDG_STATE_HOME": str(run_dir / "state")}
        result = scene.check(*BOTH, expected=1)
        assert result.verdicts("widget") == expected
        assert result.codes("widget") == set()
        reopen_cache_later(directory)
        assert [path.name for path in directory.rglob("*.part")] == []
        clear_packages(directory)
        clear_metadata(directory)
        assert [path for path in directory.rglob("*") if not path.is_dir()] == []


def load_key(run_dir: Path) -> UserKey | None:
    return UserKey.load_or_create(run_dir / "state" / "lockwarden" / KEY_FILE)


def snapshot_files(run_dir: Path) -> tuple[tuple[str, str, int], ...]:
    """List the files without their random names, so that equivalent runs can be skipped."""
    files = [path for path in run_dir.rglob("*") if path.is_file()]
    names = {path: path.suffix if path.name.startswith("tmp") else path.name for path in files}
    return tuple(sorted((path.parent.name, name, path.stat().st_size) for path, name in names.items()))


def count_cached(run_dir: Path, *packages: DemoPackage) -> int:
    """Count the cached packages and verify their metadata. Uses a copy, because lookups can modify the cache."""
    copied = run_dir.parents[1] / "copied"
    shutil.rmtree(copied, ignore_errors=True)
    shutil.copytree(run_dir, copied)

    async def find() -> int:
        async with PackageStore(copied / "cache" / "lockwarden", key=load_key(copied), now=time.time) as store:
            lookups = [(package, await store.find(Hash(package.zh))) for package in packages]
        for package, cached in lookups:
            if cached is not None:
                assert cached.facts is not None
                assert cached.size == len(package.archive)
                assert cached.facts.h1_archive == cached.facts.h1_directory == Hash(package.h1)
        return sum(cached is not None for _, cached in lookups)

    return asyncio.run(find())


def reopen_cache_later(directory: Path) -> None:
    """Open the cache at a time when its partial files are stale."""

    async def open_store() -> None:
        async with PackageStore(directory, key=load_key(directory.parents[1]), now=lambda: time.time() + TWO_HOURS):
            pass

    asyncio.run(open_store())
