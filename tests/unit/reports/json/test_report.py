"""Contents of the JSON report and conformance to its published schema."""

import json
from pathlib import Path
from typing import Any

import pytest
from builders.audits import (
    DARWIN,
    FINGERPRINT,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    SUMS,
    VERSION,
    WINDOWS,
    audit,
    computed,
    h1,
    listed,
    make_source_result,
    origin_with,
    package,
    reported,
    signed,
    trusted,
    zh,
    zh_list,
)
from builders.run_results import KEY, SIGNATURE, locked, make_run_result, review_entries
from builders.schema import violations
from fakes.oci_mirrors import CREDENTIALS, OCI, WIDGET, chain, oci_mirror
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.reports.json.keys import render_keys_json
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

DOCS = Path(__file__).parents[4] / "docs"
UNKNOWN_HASH = zh("nobody made this")


def render_report(result: RunResult) -> Any:
    return json.loads(render_json_report(result))


def make_full_origin() -> SourceResult:
    """Build an origin result with every kind of evidence."""
    return SourceResult(
        source=ORIGIN,
        outcome=Outcome.ANSWERED,
        observations=(
            (zh("a"), signed(LINUX, file_name="widget_linux.zip")),
            (zh("a"), reported(LINUX)),
            (h1("a"), reported(LINUX, shape=ListShape.PACKAGES)),
            (h1("a"), computed(LINUX, package_zh=zh("a"))),
        ),
        packages=(package(LINUX, zh=zh("a"), h1=h1("a")), package(DARWIN, outcome=Outcome.NO_ANSWER, detail="503")),
        platforms=frozenset({LINUX, DARWIN}),
        lists=(zh_list(zh("a")),),
        signatures=(SIGNATURE,),
        keys=(KEY,),
        problems=(
            Problem(
                code=ProblemCode.REGISTRY_WARNING,
                severity=Severity.WARNING,
                message="odd",
                hint="look",
                source="direct",
            ),
        ),
    )


def make_full_run() -> RunResult:
    mirror = make_source_result(MIRROR, (zh("b"), listed(LINUX)), (h1("b"), trusted(LINUX)), platforms=None)
    folder = make_source_result(FOLDER, outcome=Outcome.NOT_THERE, detail="not in there", platforms=None)
    review = review_entries([locked(zh("a"), h1("a"), UNKNOWN_HASH)], audit(make_full_origin(), mirror, folder))
    note = Problem(code=ProblemCode.BYTE_ORDER_MARK, severity=Severity.NOTE, message="it begins with a mark", line=1)
    broken = Problem(
        code=ProblemCode.UNSUPPORTED_ARGUMENT, severity=Severity.ERROR, message="no such thing", hint="no", line=3
    )
    return RunResult(
        sources=(ORIGIN, MIRROR, FOLDER),
        files=(
            FileResult(path="a/.terraform.lock.hcl", review=review, problems=(note,)),
            FileResult(path="b/.terraform.lock.hcl", problems=(broken,)),
        ),
    )


def test_report_matches_schema() -> None:
    schema = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
    assert list(violations(render_report(make_full_run()), schema)) == []


def make_oci_run() -> RunResult:
    mirror = oci_mirror(WIDGET, downloaded=["linux_amd64"], listed=["darwin_arm64"])
    entry = locked(WIDGET.zh("linux_amd64"), address=WIDGET.address)
    provider_audit = Audit(address=WIDGET.address, version=VERSION, source_answers=(mirror,))
    return replace(make_run_result(review_entries([entry], provider_audit)), sources=(OCI,))


def test_report_includes_oci_digest_chain() -> None:
    report = render_report(make_oci_run())
    schema = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
    assert list(violations(report, schema)) == []
    (mirror,) = report["lock_files"][0]["providers"][0]["findings"]
    expected = chain(WIDGET, "linux_amd64")
    assert mirror["chains"][0] == {
        "repository": "registry.example.test/providers/acme/widget",
        "tag": "1.4.0",
        "index_digest": expected.index_digest,
        "platform": "linux_amd64",
        "manifest_digest": expected.manifest_digest,
        "layers": [{"digest": expected.layer_digests[0], "zh": WIDGET.zh("linux_amd64").text}],
        "credentials": CREDENTIALS,
    }
    assert [entry["platform"] for entry in mirror["chains"]] == ["linux_amd64", "darwin_arm64"]


@pytest.mark.parametrize("invalid", [{"verdict": "fine"}, {"locked": 1}, {"line": "7"}, {"reasons": [1]}, {"extra": 0}])
def test_schema_check_detects_invalid_rows(invalid: dict[str, Any]) -> None:
    schema = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
    report = render_report(make_full_run())
    report["lock_files"][0]["providers"][0]["hashes"][0].update(invalid)
    assert len(list(violations(report, schema))) == 1


def test_keys_report_matches_schema() -> None:
    schema = json.loads((DOCS / "keys.schema.json").read_text(encoding="utf-8"))
    text = render_keys_json(make_full_run(), collect_key_uses([audit(make_full_origin())]), ExitCode.OK)
    document = json.loads(text)
    assert list(violations(document, schema)) == []
    assert document["keys"][0]["fingerprint"] == FINGERPRINT
    assert document["keys"][0]["signed_hashes"] == [zh("a").text]


def test_report_has_version_1_fields() -> None:
    report = render_report(make_full_run())
    assert list(report) == [
        "schema",
        "answer",
        "loudest",
        "exit_code",
        "sources",
        "configuration",
        "lock_files",
        "drift",
        "both_registries",
        "left_out",
        "tool",
    ]
    assert report["schema"] == "lockwarden.report/1"
    assert report["sources"][0] == {"id": "direct", "kind": "direct", "location": "origin registries"}
    provider = report["lock_files"][0]["providers"][0]
    assert (provider["address"], provider["version"]) == ("registry.example.test/acme/widget", "1.2.3")
    assert provider["summary"] == "signed"
    row = next(entry for entry in provider["hashes"] if entry["hash"] == zh("a").text)
    assert row["verdict"] == "confirmed"
    assert row["decision"] == "keep"
    assert row["signed_by_fingerprints"] == [FINGERPRINT]
    assert row["signed_by_gpg_key_ids"] == [FINGERPRINT[-16:]]
    assert row["reported_by_registry"] is True
    assert row["verified_locally"] is False
    assert row["platforms"] == ["linux_amd64"]
    assert row["observations"][0]["kind"] == "signed by"
    assert row["observations"][0]["scheme"] == "gpg"
    assert row["observations"][0]["signed_at"] == "2026-05-01T00:00:00Z"


def test_finding_includes_reasons_and_line() -> None:
    rows = render_report(make_full_run())["lock_files"][0]["providers"][0]["hashes"]
    row = next(entry for entry in rows if entry["hash"] == UNKNOWN_HASH.text)
    assert (row["verdict"], row["locked"], row["line"], row["decision"]) == ("disowned", True, 7, "undecided")
    assert "signed checksum" in row["reasons"][0]


def test_report_includes_evidence_for_disowned_hash() -> None:
    source = render_report(make_full_run())["lock_files"][0]["providers"][0]["findings"][0]
    assert source["lists"][0]["documents"][0]["sha256"] == SUMS.sha256
    assert source["lists"][0]["signed_by_fingerprints"] == [FINGERPRINT]
    assert source["packages"][1] == {
        "platform": "darwin_arm64",
        "outcome": "no answer",
        "location": "",
        "basis": "archive",
        "size": None,
        "zh": None,
        "h1_archive": None,
        "h1_directory": None,
        "client_refusal": "",
        "detail": "503",
    }


def test_unreadable_file_has_problems_and_no_providers() -> None:
    report = render_report(make_full_run())
    broken = report["lock_files"][1]
    assert broken["providers"] == []
    assert broken["problems"] == [
        {
            "code": "unsupported-argument",
            "severity": "error",
            "message": "no such thing",
            "hint": "no",
            "source": "",
            "line": 3,
        }
    ]
    assert report["exit_code"] == 2


def test_hostile_text_is_escaped_and_round_trips() -> None:
    hostile = "a\x1b]0;title\x07\x7f\u202e[bold]\ud800"
    result = RunResult(
        sources=(),
        files=(
            FileResult(
                path=hostile,
                problems=(Problem(code=ProblemCode.UNSUPPORTED_ARGUMENT, severity=Severity.ERROR, message=hostile),),
            ),
        ),
    )
    text = render_json_report(result)
    assert all(char == "\n" or " " <= char < "\x7f" for char in text)
    assert json.loads(text)["lock_files"][0]["path"] == hostile


def test_output_is_deterministic() -> None:
    first = review_entries([locked(zh("linux_amd64"))], audit(origin_with(LINUX, DARWIN, WINDOWS)))
    second = review_entries([locked(zh("linux_amd64"))], audit(origin_with(LINUX, DARWIN, WINDOWS)))
    assert render_json_report(make_run_result(first)) == render_json_report(make_run_result(second))
