"""Tests for `lockwarden registry audit`: report formats, sampling and remote metadata."""

import hashlib
import io
import json
import os
import re
import tarfile
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from builders.registry_metadata import HOST, SAMPLE_H1, Registry, target
from end_to_end.support.registries.registry_runs import RegistryRun
from servers.installed import CommandResult

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.world import Response


def audit(run: RegistryRun, *arguments: str, expected: int) -> CommandResult:
    default_path = () if arguments and arguments[0].startswith("https") else (".",)
    return run.lockwarden.run("registry", "audit", *default_path, *arguments, folder=run.folder, expected=expected)


def complete_target(name: str, version: str = "1.0.0", **overrides: Any) -> Any:
    base = target(name, version)
    return target(name, version, **{"h1": base.expected_h1, "size": len(base.body), **overrides})


def test_reports_findings_in_every_format_without_requests(backfilled: RegistryRun, key_maker: KeyMaker) -> None:
    registry = Registry(
        [complete_target("good"), complete_target("good", "0.9.0"), complete_target("half", size=0), target("none")]
    )
    backfilled.serve(registry)
    keys = backfilled.folder / "keys" / "a"
    (keys / "acme" / "none").mkdir(parents=True)
    (keys / "acme" / "none" / "provider.asc").write_text("no key")
    (keys / "alone").mkdir()
    key = key_maker.make("Acme", created=datetime(2026, 1, 1, tzinfo=UTC), algorithm="rsa3072")
    (keys / "alone" / "provider.asc").write_text(key.armor)
    (backfilled.folder / "versions_blacklist.json").write_text(
        json.dumps({"providers": [{"namespace": "acme", "name": "good", "version": "0.9.0", "reason": "x"}]})
    )
    (backfilled.folder / "providers" / "a" / "acme" / "broken.json").write_text("{")
    assert re.search(r"acme/broken\.json .*\[metadata-unreadable\]", audit(backfilled, expected=2).out)
    (backfilled.folder / "providers" / "a" / "acme" / "broken.json").unlink()

    options = [f"--report={fmt}:{fmt}.out" for fmt in ("json", "markdown", "sarif", "junit")]
    audit_result = audit(backfilled, *options, expected=1)
    report = json.loads((backfilled.folder / "json.out").read_text())
    problems = {
        (file["path"], problem["code"]): problem["line"]
        for file in report["lock_files"]
        for problem in file["problems"]
    }
    assert {code for _, code in problems} == {
        "metadata-hash",
        "metadata-key",
        "metadata-listed",
        "metadata-unfilled",
    }
    half = (backfilled.folder / "providers/a/acme/half.json").read_text().split("\n")
    line = problems["providers/a/acme/half.json", "metadata-hash"]
    assert '"os": "linux"' in half[line]
    assert ("keys/a/alone/provider.asc", "metadata-key") in problems
    assert (
        "3 metadata files, 4 versions (2 with all h1 hashes and sizes, 1 with only some), 4 packages"
        in audit_result.out
    )
    for fmt in ("markdown", "sarif", "junit"):
        text = (backfilled.folder / f"{fmt}.out").read_text()
        assert "`size` is missing" in text
        assert "blacklist but" in text
    results = json.loads((backfilled.folder / "sarif.out").read_text())["runs"][0]["results"]
    locations = [
        result["locations"][0]["physicalLocation"] for result in results if result["ruleId"] == "metadata-hash"
    ]
    assert [location["region"]["startLine"] for location in locations] == [line]
    assert backfilled.request_count == 0


def test_case_variant_json_key_is_an_error(backfilled: RegistryRun) -> None:
    """Go matches JSON keys case-insensitively and keeps the last, so registry tools could read an unaudited value."""
    backfilled.serve(Registry([complete_target("good")]))
    path = backfilled.folder / "providers/a/acme/good.json"
    original = path.read_text()
    for name, value in (("Shasum", '"ee"'), ("\u017fhasum", '"ee"'), ("H1", f'"{SAMPLE_H1}"')):
        path.write_text(original.replace('"h1":', f'"{name}": {value},\n          "h1":'))
        output = audit(backfilled, expected=1).out
        assert re.search(rf"error\[metadata-form\].*JSON key “{name}”", output)
    path.write_text(original.replace('"h1":', '"H1":'))
    output = audit(backfilled, expected=1).out
    assert re.search(r"error\[metadata-form\].*“H1”.*“h1”", output)
    assert re.search(r"warning\[metadata-form\].*“H1”", output)
    before = path.read_bytes()
    assert "JSON key “H1”" in backfilled.backfill(expected=2).err
    assert path.read_bytes() == before


def test_symlinks_and_unreadable_directories_are_reported(
    backfilled: RegistryRun,
) -> None:
    backfilled.serve(Registry([complete_target("good")]))
    assert "Passed" in audit(backfilled, expected=0).out
    root, outside = backfilled.folder, backfilled.folder.parent / "elsewhere"
    outside.mkdir()
    (outside / "evil.json").write_text('{"versions": []}')
    before = backfilled.files
    key, blacklist = root / "keys/a/acme", root / "versions_blacklist.json"
    key.mkdir(parents=True)
    messages = {
        # Expected message per symlink. The registry's own tools may follow these links.
        root / "providers/a/acme/evil.json": "providers/a/acme/evil.json is a symlink",
        root / "providers/e": "providers/e is a symlink",
        key / "provider.asc": "is a symlink",
        root / "keys/e": "is a symlink",
        blacklist: "versions_blacklist.json is a symlink",
    }
    for link, message in messages.items():
        link.symlink_to(outside / "evil.json" if link.suffix else outside)
        result = audit(backfilled, expected=1 if "keys" in link.parts else 2)
        assert message in result.out + result.err
        if "providers" in link.parts:
            assert backfilled.backfill(expected=2).err.count(message) == 1
        link.unlink()
    _create_deep_tree(root / "other")
    assert "File name too long" in audit(backfilled, expected=2).out
    assert backfilled.files == before
    assert backfilled.request_count == 0


def _create_deep_tree(folder: Path) -> None:
    """Create nested directories whose full path exceeds PATH_MAX."""
    folder.mkdir()
    fd = os.open(folder, os.O_RDONLY)
    for _ in range(20):
        os.mkdir("d" * 250, dir_fd=fd)
        inner = os.open("d" * 250, os.O_RDONLY, dir_fd=fd)
        os.close(fd)
        fd = inner
    os.close(fd)


def test_sample_redownloads_packages_and_reports_confidence(backfilled: RegistryRun) -> None:
    registry = Registry([complete_target(f"p{index}") for index in range(8)])
    backfilled.serve(registry)
    sampled = ("--sample", "5", "--seed", "7", "--host-starts", "1000")
    result = audit(backfilled, *sampled, expected=0)
    (note,) = (line for line in result.out.splitlines() if "[metadata-sampled]" in line)
    assert all(value in note for value in ("5 of 5", "from 8", "seed 7", "95%", "45.07%"))
    first = sorted(request.path for request in backfilled.server.journal.requests)
    assert len(first) == 5
    audit(backfilled, *sampled, expected=0)
    assert sorted(request.path for request in backfilled.server.journal.requests[5:]) == first

    # A wrong hash is an error. A failed download makes the sample incomplete.
    wrong = next(entry for entry in registry.targets if entry.path == first[0])
    wrong.h1 = SAMPLE_H1
    missing = first[1]
    registry.write(backfilled.folder)
    backfilled.server.serve(
        lambda host, path, headers: Response(status=404) if path == missing else registry.respond(host, path, headers)
    )
    result = audit(backfilled, *sampled, expected=1)
    (error,) = (line for line in result.out.splitlines() if "error[metadata-sample-differs]" in line)
    assert error.index(SAMPLE_H1) < error.index(wrong.expected_h1)
    assert "[metadata-sample-open]: 1 " in result.out
    assert "[metadata-sampled]: 3 of 4 " in result.out
    wrong.h1 = wrong.expected_h1
    registry.write(backfilled.folder)
    assert "metadata-sample-open" in audit(backfilled, *sampled, "--format", "json", expected=3).out

    # An empty sample is incomplete.
    for entry in registry.targets:
        entry.h1, entry.size = "", 0
    registry.write(backfilled.folder)
    assert "[metadata-sample-open]" in audit(backfilled, *sampled, expected=3).out


def test_audits_metadata_file_or_archive_from_url(backfilled: RegistryRun) -> None:
    registry = Registry([complete_target("good"), complete_target("half", size=0)])
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as archive:
        for name in ("good", "half"):
            member = tarfile.TarInfo(f"registry-main/providers/a/acme/{name}.json")
            member.size = len(registry.file("acme", name))
            archive.addfile(member, io.BytesIO(registry.file("acme", name)))
    deep = io.BytesIO()
    with tarfile.open(fileobj=deep, mode="w:gz") as archive:
        archive.addfile(tarfile.TarInfo("d/" * 1500 + "f"))
    bodies = {
        "/deep.tar.gz": deep.getvalue(),
        "/main/providers/a/acme/good.json": registry.file("acme", "good"),
        "/main.tar.gz": data.getvalue(),
    }

    def respond(host: str, path: str, headers: object) -> Response:
        return Response(body=bodies[path]) if path in bodies else Response(status=404)

    backfilled.server.serve(respond)
    base = f"https://{HOST}"
    result = audit(backfilled, f"{base}/main/providers/a/acme/good.json", expected=0)
    assert "1 metadata file, 1 version (1 with all h1 hashes and sizes, 0 with only some)" in result.out
    result = audit(backfilled, f"{base}/main.tar.gz", expected=1)
    assert f"{base}/main.tar.gz/registry-main/providers/a/acme/half.json" in result.out
    assert "error[metadata-hash]" in result.out
    assert "404" in audit(backfilled, f"{base}/main/providers/a/acme/gone.json", expected=2).err
    assert "not a metadata file" in audit(backfilled, f"{base}/x.json", expected=2).err
    assert "404" in audit(backfilled, f"{base}/gone.tar.gz", expected=2).err
    result = audit(backfilled, f"{base}/deep.tar.gz", expected=2)
    assert "more than 256" in result.err
    assert backfilled.lockwarden.leftovers() == []


def test_audit_does_not_modify_files(backfilled: RegistryRun) -> None:
    backfilled.serve(Registry([target("one")]))

    def digests() -> dict[Path, str]:
        files = (path for path in backfilled.folder.rglob("*") if path.is_file())
        return {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in files}

    before = digests()
    audit(backfilled, expected=0)
    assert digests() == before
