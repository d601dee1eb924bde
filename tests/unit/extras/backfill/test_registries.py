"""Backfill I/O: concurrent edits, journals, budgets and worker responses."""

import asyncio
import os
import subprocess
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest
from builders.memory import MIB, assert_peak_memory
from builders.registry_metadata import FakeTarget, Registry, target
from builders.tables import table

from lockwarden.core.extras.backfill import apply as applying
from lockwarden.core.extras.backfill.apply import apply_journal
from lockwarden.core.extras.backfill.audit import MetadataAudit
from lockwarden.core.extras.backfill.cluster.runner import _Batch, _validate_response
from lockwarden.core.extras.backfill.journals import JournalWriter, read_journals, reject_tracked_journal
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State, encode_journal_line, read_journal
from lockwarden.core.extras.backfill.metadata.model import compute_package_key, read_metadata
from lockwarden.core.extras.backfill.metadata.plan import PlannedPackage, Planner
from lockwarden.core.extras.backfill.metadata.spans import locate_metadata_spans
from lockwarden.core.extras.backfill.metadata_files import (
    find_metadata_files,
    read_metadata_bytes,
    replace_metadata_file,
)
from lockwarden.core.extras.backfill.pipeline import MayBegin, OnLine
from lockwarden.core.extras.backfill.runner import BackfillProgress, RunBudget, run_backfill
from lockwarden.core.values.errors import FileChangedError, InputError, MetadataError, ToolError


def make_line(entry: FakeTarget) -> JournalLine:
    return JournalLine(
        key=compute_package_key(entry.download_url, entry.digest),
        url=entry.download_url,
        zh_expected=entry.digest,
        state=State.DONE,
        zh=entry.digest,
        size=len(entry.body),
        h1_archive=entry.expected_h1,
        h1_dir=entry.expected_h1,
    )


def make_journal(*targets: FakeTarget) -> dict[str, JournalLine]:
    return {line.key: line for line in map(make_line, targets)}


def test_concurrent_version_bump_is_preserved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = target("w", "1.0.0"), target("w", "1.1.0")
    Registry([old]).write(tmp_path)
    bumped = Registry([new, old])
    tries: list[Path] = []

    def bump(path: Path, data: bytes, *, expected: bytes) -> None:
        if not tries:
            bumped.write(tmp_path)
        tries.append(path)
        replace_metadata_file(path, data, expected=expected)

    monkeypatch.setattr(applying, "replace_metadata_file", bump)
    applied = apply_journal(find_metadata_files(tmp_path), make_journal(old))
    assert (applied.targets, len(tries), applied.errors) == (1, 2, [])
    old.h1, old.size = old.expected_h1, len(old.body)
    assert read_metadata_bytes(tmp_path / "providers/a/acme/w.json") == bumped.file("acme", "w")

    # A file that keeps changing is reported and not overwritten.
    old.h1, old.size = "", 0
    bumped.write(tmp_path)

    def busy(path: Path, data: bytes, *, expected: bytes) -> None:
        path.write_bytes(expected + b"\n")
        replace_metadata_file(path, data, expected=expected)

    monkeypatch.setattr(applying, "replace_metadata_file", busy)
    applied = apply_journal(find_metadata_files(tmp_path), make_journal(old))
    (error,) = applied.errors
    assert isinstance(error, FileChangedError)
    assert applied.updated_files == []


def test_symlinked_metadata_is_not_read_or_written(tmp_path: Path) -> None:
    entry = target("w")
    Registry([entry]).write(tmp_path)
    path = tmp_path / "providers/a/acme/w.json"
    data = read_metadata_bytes(path)
    moved = tmp_path / "elsewhere.json"
    path.rename(moved)
    path.symlink_to(moved)
    with pytest.raises(FileChangedError):
        replace_metadata_file(path, b"{}", expected=data)
    assert moved.read_bytes() == data
    with pytest.raises(MetadataError, match="symlink"):
        read_metadata_bytes(path)


def test_dry_run_and_repeated_run_write_nothing(tmp_path: Path) -> None:
    entry = target("w")
    Registry([entry]).write(tmp_path)
    before = read_metadata_bytes(tmp_path / "providers/a/acme/w.json")
    assert apply_journal(find_metadata_files(tmp_path), make_journal(entry), dry_run=True).targets == 1
    assert read_metadata_bytes(tmp_path / "providers/a/acme/w.json") == before
    assert apply_journal(find_metadata_files(tmp_path), make_journal(entry)).targets == 1
    assert apply_journal(find_metadata_files(tmp_path), make_journal(entry)).updated_files == []


def test_partial_journal_line_is_dropped_on_resume(tmp_path: Path) -> None:
    path = tmp_path / "j.jsonl"
    first, second = make_line(target("one")), make_line(target("two"))
    with JournalWriter(path) as journal:
        journal.add(first)
    intact = path.read_bytes()
    path.write_bytes(intact + b'{"key":"abc')
    assert list(read_journals([path])) == [first.key]
    with JournalWriter(path) as journal:
        assert journal.dropped == 11
        journal.add(second)
    assert path.read_bytes().startswith(intact)
    assert list(read_journals([path, tmp_path / "none"])) == [first.key, second.key]


class InstantEngine:
    """An engine that completes each package immediately."""

    def __init__(self, targets: Iterable[FakeTarget]) -> None:
        self._lines = make_journal(*targets)

    async def run(self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin) -> None:
        for package in packages:
            if not may_begin(package):
                return
            on_line(self._lines[package.key])


@pytest.mark.parametrize(
    ("budget", "finished", "exhausted"),
    [
        (RunBudget(), 6, ""),
        (RunBudget(packages=2), 2, "packages"),
        (RunBudget(bytes=700), 3, "bytes"),
        (RunBudget(seconds=3), 3, "time"),
    ],
)
def test_run_stops_when_budget_is_exhausted(tmp_path: Path, budget: RunBudget, finished: int, exhausted: str) -> None:
    targets = [target(f"p{number}") for number in range(6)]
    planner = Planner({})
    for entry in targets:
        planner.add(f"acme/{entry.name}", read_metadata(Registry([entry]).file("acme", entry.name), "x"))
    clock = iter(range(1000))
    progress = BackfillProgress(plan=planner.plan(), clock=lambda: next(clock) / 2, started_at=0)
    counts: list[int] = []
    with JournalWriter(tmp_path / "j") as journal:
        asyncio.run(
            run_backfill(
                InstantEngine(targets), progress, journal, budget, lambda state: counts.append(state.finished_count)
            )
        )
    assert (progress.exhausted_budget, len(read_journals([tmp_path / "j"]))) == (exhausted, progress.finished_count)
    assert counts == list(range(progress.finished_count + 1))
    assert int(progress.exit_code) == (3 if exhausted else 0)
    if exhausted != "time":
        assert progress.finished_count == finished
    remaining = progress.seconds_left
    assert remaining is not None
    assert (remaining == 0) is (not exhausted)


def test_worker_response_must_match_batch() -> None:
    entry, other = target("one"), target("two")
    batch = _Batch(
        packages=(PlannedPackage(key=make_line(entry).key, url=entry.download_url, shasum=entry.digest, subjects=()),)
    )
    good = make_line(entry)
    assert _validate_response(batch, msgspec.json.encode([good])) == (good,)
    for response, message in (
        (b"[]", "0 results"),
        (b"{", "cannot parse"),
        (msgspec.json.encode([good, good]), "not asked to hash"),
        (msgspec.json.encode([make_line(other)]), "not asked to hash"),
        (msgspec.json.encode([msgspec.structs.replace(good, size=0)]), "size or h1"),
    ):
        with pytest.raises(ToolError, match=message):
            _validate_response(batch, response)


def test_non_regular_or_git_tracked_journal_is_rejected(tmp_path: Path) -> None:
    path = tmp_path / "j.jsonl"
    os.mkfifo(path)
    with pytest.raises(InputError, match="not a regular file"):
        read_journals([path])
    path.unlink()
    path.mkdir()
    with pytest.raises(InputError, match="cannot read"):
        read_journals([path])
    path.rmdir()
    environ = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    reject_tracked_journal(path, environ)
    path.write_bytes(encode_journal_line(make_line(target("w"))))
    reject_tracked_journal(path, environ)

    def git(*args: str) -> None:
        subprocess.run(["git", *args], cwd=tmp_path, env=environ, check=True, capture_output=True)

    git("init", "--quiet")
    reject_tracked_journal(path, environ)
    git("add", "j.jsonl")
    with pytest.raises(InputError, match="tracked by Git"):
        reject_tracked_journal(path, environ)
    (tmp_path / ".git" / "HEAD").write_text("nonsense")
    with pytest.raises(InputError, match="whether it is tracked"):
        reject_tracked_journal(path, environ)


@table("number", ["9" * 19, "-" + "9" * 40, "1e400", "9" * 400])
def test_size_outside_int64_is_rejected(number: str) -> None:
    data = Registry([target("w")]).file("acme", "w")
    assert (
        read_metadata(data.replace(b'"size": 0', b'"size": %d' % (2**63 - 1)), "x").listed_versions[0].packages[0].size
    )
    with pytest.raises(MetadataError):
        read_metadata(data.replace(b'"size": 0', b'"size": ' + number.encode()), "x")
    line = encode_journal_line(make_line(target("w"))).replace(b'"size":', b'"size":' + number.encode() + b',"x":', 1)
    with pytest.raises(MetadataError, match="j:1: corrupt"):
        read_journal(line, "j")


def test_journal_of_blank_lines_uses_bounded_memory() -> None:
    data = b"\n" * MIB
    with assert_peak_memory(2 * MIB), pytest.raises(MetadataError, match="j:1: corrupt"):
        read_journal(data, "j")


@pytest.mark.parametrize(("value", "count"), [({}, 50_000), (0, 400_000), ([[[]]], 100_000)])
def test_metadata_with_too_many_values_is_rejected(value, count) -> None:
    assert read_metadata(msgspec.json.encode({"x": [value] * (count - 1)}), "x").versions is None
    with pytest.raises(MetadataError, match="too large"):
        read_metadata(msgspec.json.encode({"x": [value] * count}), "x")


def test_metadata_of_3000_versions_with_14_platforms_is_read() -> None:
    (version,) = msgspec.json.decode(Registry([target("w")]).file("acme", "w"))["versions"]
    version["targets"] *= 14
    metadata = read_metadata(msgspec.json.encode({"versions": [version] * 3000}), "x")
    assert sum(len(version.packages) for version in metadata.listed_versions) == 42_000


def test_blacklist_with_too_many_values_is_rejected(tmp_path: Path) -> None:
    Registry([target("w")]).write(tmp_path)
    (tmp_path / "versions_blacklist.json").write_bytes(msgspec.json.encode({"x": [{}] * 50_000}))
    audit = MetadataAudit(tmp_path, display_path="x", now=datetime(2026, 1, 1, tzinfo=UTC))
    with pytest.raises(MetadataError, match="too large"):
        audit.check(None)


def test_long_string_in_metadata_uses_bounded_memory() -> None:
    data = msgspec.json.encode({"repository": 'x"' * (MIB // 3), "versions": [{}]})
    with assert_peak_memory(4 * MIB):
        assert len(locate_metadata_spans(data, "x")) == 1


DEEP = b'{"x":' + b"[" * 100_000 + b"]" * 100_000 + b"}"


def test_deeply_nested_json_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(MetadataError, match="j:1: corrupt"):
        read_journal(DEEP + b"\n", "j")
    Registry([target("w")]).write(tmp_path)
    (tmp_path / "versions_blacklist.json").write_bytes(DEEP)
    audit = MetadataAudit(tmp_path, display_path="x", now=datetime(2026, 1, 1, tzinfo=UTC))
    with pytest.raises(MetadataError, match="invalid version blacklist"):
        audit.check(None)
    with pytest.raises(MetadataError):
        read_metadata(DEEP, "x")
    for response in (b"[" + DEEP + b"]", b"\xff"):
        with pytest.raises(ToolError, match="cannot parse"):
            _validate_response(_Batch(packages=()), response)
