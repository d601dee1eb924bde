"""Module findings in every report format: validity, ordering, escaping and secret redaction."""

import json
import re
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from builders.ci_reports import read_annotations, read_code_quality
from builders.junit_schema import load_junit_schema
from builders.markdown_reports import iter_tokens
from builders.module_listings import make_module_listing
from builders.run_results import make_run_result
from builders.sample_reviews import clean_review, swapped
from builders.sarif_schema import VALIDATOR
from builders.schema import violations
from msgspec.structs import replace

from lockwarden.core.reports.ci.github import render_annotations
from lockwarden.core.reports.ci.gitlab import render_code_quality
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.junit import render_junit
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.module_lines import format_module_listings
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.modules.json_listing import render_modules_json
from lockwarden.core.reports.modules.text_package_diff import render_module_diffs
from lockwarden.core.reports.sarif import relativize_paths, render_sarif
from lockwarden.core.reports.text.report import join_escaped, render_text_report
from lockwarden.core.review.contents.package_diff import PackageFile, PackageTree, diff_packages
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.modules.model.calls import ModuleCall
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.listing import DiffedCall, ListedCall, ModuleListing
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind
from lockwarden.core.review.modules.model.module_lock import LockComparison, LockedModule
from lockwarden.core.review.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.review.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.values.clients import Client

DOCS = Path(__file__).parents[4] / "docs"
SCHEMA, MODULES_SCHEMA = (
    json.loads((DOCS / name).read_text(encoding="utf-8")) for name in ("report.schema.json", "modules.schema.json")
)
LOCKED_AT = datetime(2026, 11, 28, tzinfo=UTC)
SECRET = "git::https://ada:s3cret@example.test/vpc.git?ref=v1&sshkey=s3cret"
BEFORE = LockedModule(source=SECRET, revision="a" * 40, by="Ada", at=LOCKED_AT, line=4)
AFTER = replace(BEFORE, revision="b" * 40, line=9)
RELOCKED = LockChange(kind=LockChangeKind.RELOCKED, before=BEFORE, after=AFTER)
ADDED = LockChange(kind=LockChangeKind.ADDED, before=None, after=AFTER)


def make_call(name: str, source: str = SECRET, **changes: Any) -> ListedCall:
    parsed = ModuleCall(name=name, path="infra/main.tf", line=3, source=source)
    listed = ListedCall(key=name, call=parsed, classification=parsed.classify("registry.opentofu.org"))
    return replace(listed, **changes)


LOCAL = make_call("quiet", "./local")
MOVED = make_call(
    "moved",
    lock_comparison=LockComparison(entry=BEFORE),
    resolution=Resolved(revision="b" * 40, description="its tag v1", pinned=SECRET),
)
NEWLY_LOCKED = make_call(
    "noted",
    f"oci://example.test/vpc?digest=sha256:{'a' * 64}",
    lock_comparison=LockComparison(entry=None),
    lock_change=replace(ADDED, after=replace(AFTER, revision="c" * 40)),
    resolution=Resolved(revision="c" * 40, description="x"),
    comparison=CopyComparison(state=CopyState.EQUAL, installed="h1:x", package="h1:x"),
)
UNRESOLVED = make_call("open", "oci://example.test/vpc", resolution=Unresolved(reason="it is down", hint="later"))
HOSTILE = make_call("##vso[x]\x1b[2J<b>", "https://example.test/`x`.zip", lock_change=RELOCKED, resolution=None)


def make_listing(*calls: ListedCall, path: str = "infra") -> ModuleListing:
    return ModuleListing(path=path, client=Client.OPENTOFU, calls=calls, problems=())


LOCK = LockReview(
    path=".lockwarden/modules.hcl", digest="d" * 64, revision="main", commit="e" * 40, changes=(RELOCKED, ADDED)
)
CASES = {
    "well": ModuleReview(listings=(make_listing(LOCAL, NEWLY_LOCKED),), locks=(replace(LOCK, changes=()),)),
    "moved": ModuleReview(
        listings=(make_listing(LOCAL, UNRESOLVED, MOVED, HOSTILE), make_listing(NEWLY_LOCKED, path="b"))
    ),
    "open": ModuleReview(listings=(make_listing(UNRESOLVED),), locks=(LockReview(path="x"),)),
    "unreadable": ModuleReview(listings=(make_module_listing(),)),
    "uncalled": ModuleReview(listings=(make_listing(LOCAL),), locks=(LOCK,)),
    "nothing": ModuleReview(listings=()),
}
FORMATS = {
    "text": render_text_report,
    "every hash": lambda result: render_text_report(result, every_hash=True),
    "markdown": markdown_report,
    "sarif": lambda result: render_sarif(relativize_paths(result, "/a", "/a"), version="1"),
    "junit": render_junit,
    "github": render_annotations,
    "gitlab": render_code_quality,
    "json": render_json_report,
}


def make_run(name: str, *, alone: bool = False) -> RunResult:
    base = RunResult(sources=(), files=()) if alone else make_run_result(clean_review())
    return replace(base, modules=CASES[name])


@pytest.mark.parametrize(("name", "codes"), [("well", []), ("open", ["module-unresolved"])])
def test_pull_request_reports_have_module_warnings_but_no_notes(name: str, codes: list[str]) -> None:
    run = make_run(name)
    assert [entry.code for entry in read_annotations(render_annotations(run))] == codes
    assert [entry.code for entry in read_code_quality(render_code_quality(run))] == codes


@pytest.mark.parametrize("modules_only", [False, True])
@pytest.mark.parametrize("name", CASES)
def test_every_format_is_valid_escaped_and_redacted(name: str, modules_only: bool) -> None:
    run = make_run(name, alone=modules_only)
    outputs = {format_name: render(run) for format_name, render in FORMATS.items()}
    assert list(violations(json.loads(outputs["json"]), SCHEMA)) == []
    assert [error.message for error in VALIDATOR.iter_errors(json.loads(outputs["sarif"]))] == []
    assert [str(error) for error in load_junit_schema().iter_errors(outputs["junit"])] == []
    for text in outputs.values():
        assert "s3cret" not in text
        assert "\x1b" not in text
        assert "##vso[" not in text
    tags = {token.content.strip() for token in iter_tokens(outputs["markdown"]) if token.type.startswith("html")}
    assert all(re.fullmatch(r"(</?details>|<summary>[^<]*</summary>|\n)*", tag) for tag in tags), tags


@pytest.mark.parametrize(
    ("name", "code", "answer"),
    [
        ("well", ExitCode.OK, "Nothing to object to"),
        ("moved", ExitCode.FINDINGS, "Do not commit yet"),
        ("open", ExitCode.INCOMPLETE, "Not everything was checked"),
        ("unreadable", ExitCode.UNUSABLE_INPUT, "Cannot be read"),
        ("uncalled", ExitCode.FINDINGS, "Do not commit yet"),
        ("nothing", ExitCode.OK, "Nothing to object to"),
    ],
)
def test_status_and_exit_code_reflect_the_worst_finding(name: str, code: ExitCode, answer: str) -> None:
    for run in (make_run(name), make_run(name, alone=True)):
        document = json.loads(render_json_report(run))
        assert (run.exit_code, document["exit_code"], document["answer"]) == (code, code, answer)
        assert document["modules"]["answer"] == answer
        (sarif,) = json.loads(render_sarif(run, version="1"))["runs"]
        assert sarif["invocations"][0]["executionSuccessful"] is (name in {"well", "nothing"})
    worse = replace(make_run_result(swapped()), modules=CASES[name])
    assert worse.exit_code in {ExitCode.FINDINGS, code}
    assert json.loads(render_json_report(worse))["loudest"]["code"] == "change-hashes-swapped"


def test_most_severe_finding_comes_first_with_call_location() -> None:
    document = json.loads(render_json_report(make_run("moved")))
    assert (document["loudest"]["code"], document["loudest"]["path"]) == ("module-relocked", "infra/main.tf")
    assert document["loudest"]["address"] is None
    assert json.loads(render_json_report(make_run("open")))["loudest"] is None
    lines = render_text_report(make_run("moved")).splitlines()
    assert any("module relocked in #<U+0023>" in line for line in lines)
    errors = [line.partition(":")[0] for line in lines if line.startswith("error[")]
    assert errors == ["error[module-relocked]", "error[module-moved]", "error[module-secret]"]
    assert "  --> infra/main.tf:3" in lines
    assert ' 3 |   source = "git::https://(secret)@example.test/vpc.git?ref=v1&sshkey=(secret)"' in lines
    assert lines[-1].startswith("Failed: ")
    text = render_text_report(make_run("uncalled"), every_hash=True)
    assert "  --> .lockwarden/modules.hcl:9\n" in text
    assert "= note: source: git::https://(secret)@example.test/vpc.git?ref=v1&sshkey=(secret)\n" in text
    assert "Module lock: .lockwarden/modules.hcl (main, eeeeeeeeeeee, sha256 dddddddddddd)\n" in text
    assert "  infra: 1 module call; 1 local\n" in text
    assert "0 module calls examined" in render_text_report(make_run("nothing"))
    assert "Module lock: x (working tree, not found)" in render_text_report(make_run("open"))


def test_sarif_locations_are_relative_to_repository_root() -> None:
    relative = relativize_paths(make_run("moved", alone=True), "/a", "/a/deep")
    (run,) = json.loads(render_sarif(relative, version="1"))["runs"]
    uris = {entry["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] for entry in run["results"]}
    assert uris == {"deep/infra/main.tf"}
    assert run["results"][0]["level"] == "error"
    assert [entry["level"] for entry in run["results"]][-1] == "note"
    assert len({entry["partialFingerprints"]["lockwarden/v1"] for entry in run["results"]}) == len(run["results"])


def test_uninstalled_modules_are_reported_as_unchecked() -> None:
    run = make_run("unreadable", alone=True)
    assert "4 module calls, 1 not installed (nested calls not checked)" in render_text_report(run)
    for format_name in ("markdown", "junit", "sarif"):
        assert "1 not installed (nested calls not checked)" in FORMATS[format_name](run), format_name


def test_junit_has_a_case_for_every_call() -> None:
    root = ET.fromstring(render_junit(make_run("moved", alone=True)))
    (infra, b) = root.iter("testsuite")
    assert (infra.get("name"), infra.get("tests"), infra.get("failures"), infra.get("skipped")) == (
        "modules of infra",
        "4",
        "2",
        "1",
    )
    assert {element.get("name") for element in b.iter("testcase")} == {"module noted"}
    root = ET.fromstring(render_junit(make_run("uncalled", alone=True)))
    (lock, _) = root.iter("testsuite")
    assert [element.get("name") for element in lock.iter("testcase")] == ["the configuration and the module lock"]


def test_markdown_shows_module_findings_and_the_result() -> None:
    text = markdown_report(make_run("well", alone=True))
    assert text.splitlines()[-1].startswith("**Passed**")
    assert "note[module-lock-added]" in text
    text = markdown_report(make_run("uncalled", alone=True))
    assert text.splitlines()[-1].startswith("**Failed**")
    assert re.search(r"error\[module-relocked\].*\n  - `.lockwarden/modules.hcl:9`", text)
    assert "0 module calls examined" in markdown_report(make_run("nothing", alone=True))


def test_package_diff_is_truncated_and_redacted() -> None:
    def tree(name: str, **files: bytes) -> PackageTree:
        return PackageTree(
            name=name, files={path: PackageFile.from_content(content) for path, content in files.items()}
        )

    package_diff = diff_packages(
        tree("a" * 40, main=b"1\n", same=b""), tree("b" * 40, main=b"\x1b2\n", same=b"", new=b"\0")
    )
    diffs = [
        DiffedCall(listed=MOVED, diff=replace(package_diff, omitted=3)),
        DiffedCall(listed=UNRESOLVED, diff=Unresolved(reason="it is down", hint="later")),
    ]
    text = join_escaped(render_module_diffs(diffs))
    assert "s3cret" not in text
    assert "\x1b" not in text
    assert f"  - {'a' * 40}\n  + {'b' * 40}\n  5 files differ, 1 unchanged\n  changed: main, 2 → 3 bytes\n" in text
    assert "    -1\n    +<U+001B>2\n  added: new, 1 bytes\n    … binary file\n    + sha256 6e34" in text
    assert "  … 3 more files differ\n" in text
    assert "  ? diff unavailable: it is down\n    → later\n" in text
    assert list(render_module_diffs(None)) == []
    document = json.loads(render_modules_json([make_listing(MOVED)], ExitCode.FINDINGS, diffs=diffs))
    assert list(violations(document, MODULES_SCHEMA)) == []
    assert [entry["unknown"] for entry in document["diffs"]] == [None, "it is down"]
    assert document["diffs"][0]["files"][1]["before"] is None
    unsized = diff_packages(PackageTree(name="x", files={"a": PackageFile(digest="a" * 64)}), tree("y"))
    assert "  removed: a\n" in join_escaped(render_module_diffs([DiffedCall(listed=MOVED, diff=unsized)]))
    assert "match the upstream package: h1:x" in join_escaped(format_module_listings([make_listing(NEWLY_LOCKED)]))
