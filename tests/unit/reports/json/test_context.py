"""Status, most severe finding, base, policy and approvals in the JSON report."""

import json
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from builders.audits import ADDRESS, FINGERPRINT, LINUX, VERSION, audit, zh
from builders.review_contexts import COMMIT, approval, build_context, make_review_context, policy_with_keys, side
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import (
    GADGET,
    GOOD_HASHES,
    UNKNOWN_H1,
    attacked,
    clean_review,
    origin,
    swapped,
    unreachable_review,
    unreadable,
)
from builders.schema import violations
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState, SignatureScheme
from lockwarden.core.reports.json.context import StandardsJson
from lockwarden.core.reports.json.keys import render_keys_json
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.policy_lines import describe_context
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import collect_key_uses
from lockwarden.core.trust.approvals.model import ApprovalSignature, DocumentVerdict
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

DOCS = Path(__file__).parents[4] / "docs"
SCHEMA = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
KEYS_SCHEMA = json.loads((DOCS / "keys.schema.json").read_text(encoding="utf-8"))


def render_report(*reviews: Review) -> Any:
    report = json.loads(render_json_report(make_run_result(*reviews)))
    assert list(violations(report, SCHEMA)) == []
    return report


def get_provider(review: Review) -> Any:
    return render_report(review)["lock_files"][0]["providers"][0]


def get_row(review: Review, hash_: str) -> Any:
    (match,) = [entry for entry in get_provider(review)["hashes"] if entry["hash"] == hash_]
    return match


def make_merge_review() -> Review:
    sides = (side(locked(zh("ours")), name="HEAD"), side(locked(zh("theirs")), name="MERGE_HEAD"))
    return clean_review(make_review_context(*sides))


@pytest.mark.parametrize(
    "review", [clean_review(), swapped(), unreachable_review(), make_merge_review(), review_entries([])]
)
def test_report_matches_schema(review: Review) -> None:
    assert render_report(review)["schema"] == "lockwarden.report/1"


def test_report_with_hostile_text_matches_schema() -> None:
    assert list(violations(json.loads(render_json_report(attacked())), SCHEMA)) == []


def test_status_and_top_finding_follow_the_schema_field() -> None:
    report = render_report(clean_review(), swapped())
    assert list(report)[:3] == ["schema", "answer", "loudest"]
    assert report["answer"] == "Do not commit yet"
    assert {name: value for name, value in report["loudest"].items() if name != "message"} == {
        "code": "change-hashes-swapped",
        "severity": "error",
        "name": "hashes swapped",
        "path": "a b/.terraform.lock.hcl",
        "address": str(ADDRESS),
        "version": str(VERSION),
    }
    assert "1.2.3" in report["loudest"]["message"]


def test_each_file_has_its_own_status() -> None:
    report = render_report(clean_review(), swapped())
    assert [file["answer"] for file in report["lock_files"]] == ["Nothing to object to", "Do not commit yet"]
    assert report["lock_files"][0]["loudest"] is None
    assert report["lock_files"][1]["loudest"] == report["loudest"]


def test_hash_verdict_can_be_the_top_finding() -> None:
    report = render_report(review_entries([locked(zh("made up"))], audit(origin())))
    assert (report["loudest"]["code"], report["loudest"]["name"]) == ("disowned", "hash not in the signed checksums")
    assert report["loudest"]["message"].startswith(zh("made up").text)


def test_unreadable_file_is_the_top_finding() -> None:
    files = (*make_run_result(swapped()).files, unreadable())
    report = json.loads(render_json_report(RunResult(sources=(), files=files)))
    assert list(violations(report, SCHEMA)) == []
    assert (report["answer"], report["exit_code"]) == ("Cannot be read", 2)
    assert (report["loudest"]["code"], report["loudest"]["address"]) == ("unsupported-argument", None)
    assert report["lock_files"][1]["base"] is None


def test_run_without_files_passes() -> None:
    report = json.loads(render_json_report(RunResult(sources=(), files=())))
    assert (report["answer"], report["loudest"]) == ("Nothing to object to", None)


def test_no_changes_are_reported_without_a_base() -> None:
    report = render_report(clean_review())
    assert report["lock_files"][0]["base"] is None
    assert get_provider(clean_review())["changes"] == []
    assert get_row(clean_review(), GOOD_HASHES[0].text)["moved"] is None


def test_base_lists_sides_and_removed_providers() -> None:
    context = make_review_context(
        side(locked(*GOOD_HASHES), locked(GOOD_HASHES[0], address=GADGET), renamed_from="old/.terraform.lock.hcl")
    )
    assert render_report(clean_review(context))["lock_files"][0]["base"] == {
        "sides": [
            {
                "name": "origin/main",
                "ref": "",
                "commit": COMMIT,
                "present": True,
                "unreadable": "",
                "renamed_from": "old/.terraform.lock.hcl",
            }
        ],
        "removed": [{"address": str(GADGET), "version": "1.2.3", "hashes": [GOOD_HASHES[0].text]}],
    }
    assert [entry["name"] for entry in render_report(make_merge_review())["lock_files"][0]["base"]["sides"]] == [
        "HEAD",
        "MERGE_HEAD",
    ]
    (new,) = render_report(clean_review(make_review_context(side(present=False))))["lock_files"][0]["base"]["sides"]
    assert new["present"] is False


def test_changes_are_sorted_by_severity() -> None:
    (changes,) = [
        entry["changes"] for entry in render_report(swapped())["lock_files"][0]["providers"] if entry["changes"]
    ]
    assert [(change["kind"], change["severity"]) for change in changes] == [
        ("hashes swapped", "error"),
        ("protection removed", "warning"),
    ]
    assert changes[0]["hint"]


def test_hashes_are_marked_added_or_removed() -> None:
    context = make_review_context(side(locked(GOOD_HASHES[0], zh("older"))))
    review = review_entries([locked(*GOOD_HASHES)], audit(origin()), standards=context)
    moved = {entry["hash"]: (entry["moved"], entry["locked"]) for entry in get_provider(review)["hashes"]}
    assert moved[GOOD_HASHES[1].text] == ("added", True)
    assert moved[zh("older").text] == ("removed", False)
    assert moved[GOOD_HASHES[0].text] == (None, True)


@pytest.mark.parametrize("until", [date(2026, 12, 31), None])
def test_approval_includes_author_dates_and_reason(until: date | None) -> None:
    context = make_review_context(approvals=[approval(UNKNOWN_H1, until=until)])
    review = review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()), standards=context)
    assert get_row(review, UNKNOWN_H1.text)["approval"] == {
        "by": "Ada Example <ada@example.test>",
        "at": "2026-05-20T10:00:00Z",
        "until": "2027-05-20" if until is None else "2026-12-31",
        "reason": "built by us from the released sources",
        "record": ".lockwarden/approvals.hcl line 2",
        "platform": None,
        "signature": None,
    }
    assert get_row(review, GOOD_HASHES[0].text)["approval"] is None
    assert render_report(review)["exit_code"] == 0


def test_signed_approval_includes_signer_and_rule() -> None:
    signature = ApprovalSignature(
        scheme=SignatureScheme.SSHSIG, signer="SHA256:lbms", owner="Ada", serial=7, rules=(".lockwarden.hcl line 3",)
    )
    record = replace(approval(UNKNOWN_H1), signature=signature, platform=LINUX)
    review = review_entries(
        [locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()), standards=make_review_context(approvals=[record])
    )
    entry = get_row(review, UNKNOWN_H1.text)
    assert entry["approval"]["platform"] == "linux_amd64"
    assert entry["approval"]["signature"] == {
        "scheme": "sshsig",
        "signer": "SHA256:lbms",
        "owner": "Ada",
        "serial": 7,
        "rules": [".lockwarden.hcl line 3"],
    }
    assert {"scheme": "sshsig", "signer": "SHA256:lbms"} in entry["signed_by"]


@pytest.mark.parametrize(
    ("verdict", "line"),
    [
        (
            DocumentVerdict(state=EvidenceState.GOOD, signer="SHA256:x", owner="Ada", serial=7),
            "signed by Ada (SHA256:x)",
        ),
        (
            DocumentVerdict(state=EvidenceState.GOOD, replayed="it is older"),
            "signature not accepted: superseded approvals file",
        ),
        (DocumentVerdict(state=EvidenceState.BAD, detail="changed"), "signature not accepted: bad signature"),
    ],
)
def test_approvals_file_includes_signature_status(verdict: DocumentVerdict, line: str) -> None:
    file = ContextFile(path=".lockwarden/approvals.hcl", digest="0" * 64, signature=verdict)
    context = build_context(make_review_context(), approval_files=(file,))
    (entry,) = StandardsJson.from_model(context).approvals
    assert entry.signature is not None
    assert (entry.signature.counts, entry.signature.detail) == (verdict.is_accepted, verdict.detail or verdict.replayed)
    assert line in describe_context(context)


@pytest.mark.parametrize(
    ("pinned", "expected"),
    [((), None), ((FINGERPRINT,), ".lockwarden.hcl line 3"), (("F" * 40,), False)],
)
def test_key_includes_the_rule_that_trusts_it(pinned: tuple[str, ...], expected: object) -> None:
    context = make_review_context(policy=policy_with_keys(*pinned)) if pinned else make_review_context()
    entry = get_provider(clean_review(context))
    assert [key["trusted"] for key in entry["keys"]] == [expected]
    assert entry["alarmed"] is (expected is False)


def test_rejected_signature_cites_the_policy_rule() -> None:
    entry = get_row(clean_review(make_review_context(policy=policy_with_keys("F" * 40))), GOOD_HASHES[0].text)
    (signed,) = [observation for observation in entry["observations"] if observation["kind"] == "signed by"]
    assert signed["vouches"] is False
    assert ".lockwarden.hcl line 3" in signed["refused"]


def test_context_problems_are_reported_on_the_file() -> None:
    changed = Problem(
        code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes, too", hint="read it"
    )
    report = render_report(clean_review(make_review_context(problems=[changed])))
    (problem,) = report["lock_files"][0]["problems"]
    assert (problem["code"], problem["line"], problem["source"]) == ("approvals-changed", None, "")
    assert (report["exit_code"], report["loudest"]["code"]) == (1, "approvals-changed")


@pytest.mark.parametrize(
    ("pinned", "expected"),
    [((), None), ((FINGERPRINT,), ".lockwarden.hcl line 3"), (("F" * 40,), False)],
)
def test_keys_report_includes_the_trusting_rule(pinned: tuple[str, ...], expected: object) -> None:
    uses = collect_key_uses([audit(origin())])
    result = make_run_result(
        clean_review(make_review_context(policy=policy_with_keys(*pinned)) if pinned else make_review_context())
    )
    document = json.loads(render_keys_json(result, uses, ExitCode.OK))
    assert list(violations(document, KEYS_SCHEMA)) == []
    assert document["keys"][0]["trusted"] == expected


def test_key_is_trusted_if_any_file_pins_it() -> None:
    uses = collect_key_uses([audit(origin())])
    result = make_run_result(
        clean_review(make_review_context(policy=policy_with_keys("F" * 40))),
        clean_review(make_review_context(policy=policy_with_keys())),
    )
    files = (*result.files, unreadable())
    document = json.loads(render_keys_json(RunResult(sources=(), files=files), uses, ExitCode.OK))
    assert document["keys"][0]["trusted"] == ".lockwarden.hcl line 3"


def test_output_is_deterministic() -> None:
    assert render_json_report(make_run_result(swapped())) == render_json_report(make_run_result(swapped()))
    assert render_json_report(
        make_run_result(clean_review(make_review_context(policy=policy_with_keys())))
    ) == render_json_report(make_run_result(clean_review(make_review_context(policy=policy_with_keys()))))
