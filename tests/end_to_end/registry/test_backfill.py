"""Tests for `lockwarden registry backfill`, including how each server or package failure is classified."""

import hashlib
import itertools
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from builders.registry_metadata import (
    HOST,
    SAMPLE,
    SAMPLE_H1,
    SAMPLE_PATH,
    SAMPLE_SIZE,
    SAMPLE_URL,
    SAMPLE_ZH,
    Registry,
    load_comparable_journal,
    load_journal_by_url,
    package,
    sample_package,
    target,
)
from end_to_end.support.registries.registry_runs import JOURNAL, RegistryRun
from servers.https import ConnectionFault, FaultMode

from lockwarden.core.extras.backfill.journals import JournalWriter
from lockwarden.demo.world import Response

STORAGE_HOST = "storage.example.test"


def test_backfill_changes_only_h1_and_size(
    backfilled: RegistryRun,
) -> None:
    assert hashlib.sha256(sample_package()).hexdigest() == SAMPLE_ZH
    assert len(sample_package()) == SAMPLE_SIZE
    path = backfilled.folder / SAMPLE_PATH
    path.parent.mkdir(parents=True)
    path.write_bytes(SAMPLE.encode())
    backfilled.server.serve(lambda host, path, headers: Response(body=sample_package()))

    planned = backfilled.backfill("--step", "plan", expected=0)
    dry = backfilled.backfill("--dry-run", expected=0)
    assert backfilled.request_count == 0
    assert planned.out in dry.out
    assert "2 targets: 1 with h1 and size, 0 missing one of the two, 1 missing both" in planned.out
    assert f"from {HOST}: 1 package" in planned.out
    assert not (backfilled.journal).exists()

    backfilled.backfill("--step", "run", expected=0)
    assert path.read_bytes() == SAMPLE.encode()
    line = load_journal_by_url(backfilled.journal)[SAMPLE_URL]
    assert (line["state"], line["h1_archive"], line["h1_dir"]) == ("done", SAMPLE_H1, SAMPLE_H1)
    assert (line["zh"], line["size"], line["entries"], line["status"]) == (SAMPLE_ZH, SAMPLE_SIZE, 2, 200)
    assert line["subjects"] == [["acme/widget", "1.1.0", "linux_amd64"]] or line["subjects"] == [
        {"provider": "acme/widget", "version": "1.1.0", "platform": "linux_amd64"}
    ]
    (request,) = backfilled.server.journal.requests
    assert request.authorization is None
    assert request.user_agent.startswith("lockwarden/")

    applied = backfilled.backfill("--step", "apply", expected=0)
    assert "1 target updated in 1 file" in applied.out
    expected = SAMPLE.replace('"h1": ""', f'"h1": "{SAMPLE_H1}"').replace('"size": 0', f'"size": {SAMPLE_SIZE}')
    assert path.read_text() == expected
    again = backfilled.backfill(expected=0)
    assert path.read_text() == expected
    assert backfilled.request_count == 1
    assert "0 targets updated in 0 files" in again.out


class FaultyRegistry:
    """A registry in which each provider is named after the condition that it simulates."""

    def __init__(self) -> None:
        empty = package({})
        encrypted = bytearray(target("encrypted").body)
        encrypted[6] |= 1
        encrypted[encrypted.index(b"PK\1\2") + 8] |= 1
        line_feed = package({"a\nb": b"x", "terraform-provider-linefeed_v1.0.0": b"x"})
        self.bodies = {
            "empty": empty,
            "encrypted": bytes(encrypted),
            "linefeed": line_feed,
            "nozip": b"no archive at all",
        }
        sha = {name: hashlib.sha256(body).hexdigest() for name, body in self.bodies.items()}
        names = ["good", "gone404", "gone410", "remade", "html", "cut", "private401", "private403", "limited429"]
        names += ["limited403", "faulty500", "once503", "reset", "redirected", "plainredirect", "toolarge", "folders"]
        targets = [target(name) for name in names] + [target(name, shasum=sha[name]) for name in self.bodies]
        targets += [
            target("gone404", "0.9.0"),
            target("absent", h1=None, size=None),
            target("halfsize", size=len(target("halfsize").body)),
            target("halfh1", h1=target("halfh1").expected_h1),
            target("wrongsize", size=7),
            target("wrongh1", h1=SAMPLE_H1),
            target("twin", namespace="hashicorp", url="https://twin.example.test" + target("twin").path),
            target("twin"),
            target("filled", h1=target("filled").expected_h1, size=len(target("filled").body)),
            target("odd", shasum="no digest"),
            target("nothing", shasum=hashlib.sha256(b"").hexdigest()),
            target("plainhttp", url="http://dl.example.test/plain.zip"),
        ]
        for entry in targets:
            # Use separate hosts so that one throttled host does not delay the other packages.
            entry.host = f"{entry.name}.example.test"
            if entry.name == "folders":
                entry.folders = ("docs/",)
            if entry.name == "toolarge":
                entry.members = {"terraform-provider-toolarge_v1.0.0": b"x" * 3000}
        self.registry = Registry(targets)
        self.counts: dict[str, itertools.count[int]] = {}

    def respond(self, host: str, path: str, headers: Mapping[str, str]) -> Response:
        name = path.split("/")[2]
        attempt = next(self.counts.setdefault(name, itertools.count()))
        base_path = path.partition("?")[0]
        valid = self.registry.respond(f"{name}.example.test", base_path, headers)
        if host == STORAGE_HOST:
            # The first pre-signed URL has expired.
            return Response(status=403) if attempt == 1 and "token=1" in path else valid
        match name:
            case "gone404" if "v1.0.0" in path:
                return Response(status=404)
            case "gone410":
                return Response(status=410)
            case "remade":
                return Response(headers=valid.headers, body=valid.body + b"\n")
            case "html":
                return Response(headers=(("Content-Type", "text/html"),), body=b"<html>Sign in</html>")
            case "cut":
                raise ConnectionFault(FaultMode.CLOSE, response=Response(body=valid.body), after=len(valid.body) // 2)
            case "private401":
                return Response(status=401)
            case "private403":
                return Response(status=403)
            case "limited429":
                return Response(status=429, headers=(("Retry-After", "0"),))
            case "limited403":
                return Response(status=403, headers=(("X-RateLimit-Remaining", "0"), ("X-RateLimit-Reset", "1")))
            case "faulty500":
                return Response(status=500)
            case "once503" if not attempt:
                return Response(status=503, headers=(("Retry-After", "0"),))
            case "reset":
                raise ConnectionFault(FaultMode.RESET)
            case "redirected":
                return Response(
                    status=302, headers=(("Location", f"https://{STORAGE_HOST}{base_path}?token={attempt + 1}"),)
                )
            case "plainredirect":
                return Response(status=302, headers=(("Location", f"http://{host}{base_path}"),))
        return Response(headers=valid.headers, body=self.bodies[name]) if name in self.bodies else valid


STATES = {
    "good": "done",
    "gone404": "missing",
    "gone410": "missing",
    "remade": "changed",
    "html": "changed",
    "cut": "changed",
    "private401": "forbidden",
    "private403": "forbidden",
    "limited429": "throttled",
    "limited403": "throttled",
    "faulty500": "failed",
    "once503": "done",
    "reset": "failed",
    "redirected": "done",
    "plainredirect": "failed",
    "toolarge": "too-large",
    "folders": "done",
    "empty": "corrupt",
    "encrypted": "corrupt",
    "linefeed": "corrupt",
    "nozip": "corrupt",
    "absent": "done",
    "halfsize": "done",
    "halfh1": "done",
    "wrongsize": "conflict",
    "wrongh1": "conflict",
    "twin": "done",
}


@pytest.fixture
def faulty_registry(backfilled: RegistryRun) -> FaultyRegistry:
    faulty = FaultyRegistry()
    backfilled.serve(faulty.registry, faulty.respond)
    return faulty


def test_failures_are_classified_and_only_verified_values_written(
    backfilled: RegistryRun, faulty_registry: FaultyRegistry
) -> None:
    before = backfilled.files
    limits = ("--max-package-size", "2500", "--host-requests", "30")
    result = backfilled.backfill(*limits, expected=1)
    lines = load_journal_by_url(backfilled.journal)
    by_name = {line["url"].split("/")[4]: line for url, line in lines.items() if "v0.9.0" not in url}
    assert {name: line["state"] for name, line in by_name.items()} == STATES
    (older,) = (line for url, line in lines.items() if "v0.9.0" in url)
    assert older["state"] == "done"  # a missing release does not block other versions

    # The journal records what was received, without the query string of pre-signed URLs.
    assert by_name["remade"]["zh"] == hashlib.sha256(target("remade").body + b"\n").hexdigest()
    assert "text/html" in by_name["html"]["reason"]
    assert "token=" not in (backfilled.journal).read_text()
    assert (by_name["redirected"]["final_host"], len(by_name["redirected"]["redirects"])) == (STORAGE_HOST, 1)
    assert by_name["folders"]["dir_entries"] == 1
    assert by_name["folders"]["h1_archive"] != by_name["folders"]["h1_dir"]
    assert len(by_name["twin"]["subjects"]) == 2
    assert sum("/twin/" in request.path for request in backfilled.server.journal.requests) == 1
    assert all(request.scheme == "https" for request in backfilled.server.journal.requests)
    requested = {request.path.split("/")[2] for request in backfilled.server.journal.requests}
    assert requested.isdisjoint({"filled", "odd", "nothing"})
    assert "plain.zip" not in str(backfilled.server.journal.requests)

    # Only the hashes and sizes of verified packages changed.
    completed = {name for name, state in STATES.items() if state == "done"}
    for path, data in backfilled.files.items():
        name = Path(path).stem
        old, new = json.loads(before[path]), json.loads(data)
        assert (data != before[path]) is (name in completed | {"gone404"}), name
        for version, old_version in zip(new["versions"], old["versions"], strict=True):
            for actual, original in zip(version.pop("targets"), old_version.pop("targets"), strict=True):
                fixture = next(
                    entry
                    for entry in faulty_registry.registry.targets
                    if entry.filename == actual["filename"] and f"/{entry.namespace}/" in f"/{path}"
                )
                h1, size = actual.pop("h1", ""), actual.pop("size", 0)
                expected = (fixture.h1 or "", fixture.size or 0)
                if name in completed or fixture.version == "0.9.0":
                    expected = (fixture.expected_h1, len(fixture.body))
                assert (h1, size) == expected, name
                assert actual == {key: original[key] for key in original if key not in {"h1", "size"}}
        assert new == old
    conflicts = [line for line in result.out.splitlines() if "conflict: providers/a/acme/wrongsize.json" in line]
    assert ["1.0.0 linux_amd64" in line and " 7 bytes" in line for line in conflicts] == [True], result.out[-700:]

    # The next run retries only transient failures and keeps completed work.
    after = backfilled.files
    count = backfilled.request_count
    again = backfilled.backfill(*limits, expected=1)
    retried = {request.path.split("/")[2] for request in backfilled.server.journal.requests[count:]}
    assert retried == {name for name, state in STATES.items() if state in {"failed", "throttled"}} - {
        "plainredirect"
    } | {"plainredirect"}
    assert backfilled.files == after
    assert "recorded as missing in the journal: 2 packages" in again.out
    assert backfilled.lockwarden.leftovers() == []


def test_apply_rejects_a_missing_journal_but_not_that_of_an_idle_job(backfilled: RegistryRun) -> None:
    backfilled.serve(Registry([target("one")]))
    before = backfilled.files
    backfilled.backfill("--step", "apply", expected=0)
    backfilled.backfill("--step", "plan", "--journal", "first.jsonl", expected=0)
    for number, name in enumerate(("first.jsonl", "second.jsonl"), start=1):
        backfilled.backfill("--step", "run", "--shard", f"{number}/2", "--journal", name, expected=0)
    apply = ("--step", "apply", "--journal", "first.jsonl", "--journal", "second.jsonl")

    assert "lost.jsonl" in backfilled.backfill(*apply, "--journal", "lost.jsonl", expected=2).err
    assert backfilled.files == before

    backfilled.backfill(*apply, expected=0)
    assert backfilled.files != before
    assert backfilled.request_count == 1
    backfilled.backfill("--journal", "new.jsonl", expected=0)


def test_limits_and_shards_split_work_and_journals_merge(
    backfilled: RegistryRun,
) -> None:
    registry = Registry([target(f"p{number}") for number in range(6)])
    backfilled.serve(registry)
    limited = backfilled.backfill("--step", "run", "--max-packages", "2", expected=3)
    assert "`--max-packages` limit" in limited.out
    assert backfilled.request_count == 2
    filtered = backfilled.backfill("--step", "run", "--host", "elsewhere.example.test", expected=0)
    assert "not allowed by `--host`: 4 targets" in filtered.out
    for number in (1, 2):
        journals = ("--journal", f"{number}.jsonl", "--journal", JOURNAL)
        backfilled.backfill("--step", "run", "--shard", f"{number}/2", *journals, expected=0)
    assert backfilled.request_count == 6
    all_journals = ("--journal", "1.jsonl", "--journal", "2.jsonl", "--journal", JOURNAL)
    applied = backfilled.backfill("--step", "apply", *all_journals, expected=0)
    assert "6 targets updated in 6 files" in applied.out
    assert len(load_comparable_journal(backfilled.journal)) == 2

    # Conflicting or corrupt journals abort the run before it writes anything.
    line: dict[str, Any] = json.loads((backfilled.journal).read_text().splitlines()[0])
    (backfilled.folder / "3.jsonl").write_text(json.dumps(line | {"h1_archive": SAMPLE_H1, "worker": "odd"}) + "\n")
    result = backfilled.backfill(*all_journals, "--journal", "3.jsonl", expected=2)
    assert "conflicting" in result.err
    assert SAMPLE_H1 in result.err
    (backfilled.folder / "4.jsonl").write_text("{\n" + json.dumps(line) + "\n")
    result = backfilled.backfill("--journal", "4.jsonl", expected=2)
    assert "4.jsonl:1: corrupt" in result.err
    assert backfilled.request_count == 6


def test_invalid_arguments_fail_with_a_hint(backfilled: RegistryRun) -> None:
    backfilled.serve(Registry([target("one")]))
    for arguments, message in {
        ("--shard", "3/2"): "“3/2”",
        ("--max-bytes", "lots"): "“lots”",
        ("--host-requests", "99"): "1 to 30",
        ("--jobs", "0"): "--jobs:",
        ("--workers", "1", "--scheduler", "tcp://127.0.0.1:1"): "cannot be combined",
    }.items():
        result = backfilled.backfill(*arguments, expected=2)
        assert message in result.err
        assert "hint:" in result.err
    other = backfilled.folder.parent / "home"
    result = backfilled.lockwarden.run("registry", "backfill", ".", folder=other, expected=2)
    assert "no registry metadata" in result.err
    with JournalWriter(backfilled.journal):
        assert "in use" in backfilled.backfill(expected=2).err
    assert backfilled.request_count == 0


def test_symlinked_scratch_directory_is_rejected(backfilled: RegistryRun) -> None:
    backfilled.serve(Registry([target("one")]))
    home, link = backfilled.folder.parent / "home", backfilled.folder / f"{JOURNAL}.scratch"
    before = sorted(home.rglob("*"))
    link.symlink_to(home)
    result = backfilled.backfill(expected=2)
    assert f"{JOURNAL}.scratch: File exists" in result.err
    assert sorted(home.rglob("*")) == before
    assert backfilled.request_count == 0
    link.unlink()
    backfilled.backfill(expected=0)
