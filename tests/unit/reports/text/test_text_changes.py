"""Changes from the base and approvals in the text report."""

from __future__ import annotations

from datetime import date

from builders.audits import ADDRESS, DARWIN, LINUX, audit, origin_with, signed, zh
from builders.reported import GADGET, RIGHT, STRANGE, attacked, origin, silent, swapped, unreadable, well
from builders.run_results import PATH, locked, review_of, run_of
from builders.standards import approval, side, standards, trusting
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem, SourceResult
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.changes import describe_base
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

OLD = Version.parse("1.2.2")
OTHER_KEY = "F" * 40


def told(*reviews: Review) -> list[str]:
    return render_text_report(run_of(*reviews)).splitlines()


def list_labels(lines: list[str]) -> list[str]:
    return [line.partition(":")[0] for line in lines if line.startswith(("error[", "warning[", "note["))]


def test_first_line_names_the_base() -> None:
    assert told(swapped())[0] == "a b/.terraform.lock.hcl compared with origin/main (c0ffee012345)"


def test_findings_of_every_file_are_reported() -> None:
    lines = told(swapped(), well(standards(policy=trusting(OTHER_KEY))), silent())
    assert {"error[change-hashes-swapped]", "error[key-changed]", "warning[unchecked]"} <= {*list_labels(lines)}


def test_changed_signing_key_comes_before_other_errors() -> None:
    review = review_of(
        [locked(*RIGHT, version=OLD), locked(*RIGHT, address=GADGET, line=20)],
        audit(origin(), version=OLD),
        audit(origin(), address=GADGET),
        standards=standards(side(locked(RIGHT[0], STRANGE, version=OLD)), policy=trusting(OTHER_KEY)),
    )
    assert list_labels(told(review))[0] == "error[key-changed]"


def test_a_change_that_only_warns_is_named_where_nothing_is_worse() -> None:
    before = side(locked(zh("old"), version=OLD), audits=[audit(stranger_signed(), version=OLD)])
    lines = told(well(standards(before)))
    assert list_labels(lines) == ["warning[change-new-signer]"]
    assert "a different key from 1.2.2" in lines[2]
    assert lines[-1].startswith("Passed")


def stranger_signed() -> SourceResult:
    return replace(origin_with(LINUX), observations=((zh("old"), signed(LINUX, fingerprint=OTHER_KEY)),))


def section_of_changes(lines: list[str]) -> list[str]:
    return lines[1 : lines.index("")]


def test_swapped_hashes_are_reported_first_and_once() -> None:
    lines = told(swapped())
    assert list_labels(lines)[:2] == ["error[change-hashes-swapped]", "error[unexplained]"]
    assert sum("hashes changed" in line for line in lines) == 1
    assert any(line.startswith("   = help: find out who changed") for line in lines)


def test_the_provider_with_the_loudest_change_comes_first() -> None:
    before = side(locked(zh("old"), address=GADGET, version=OLD), locked(*RIGHT))
    review = review_of(
        [locked(*RIGHT, address=GADGET), locked(RIGHT[0], STRANGE, line=20)],
        audit(origin(), address=GADGET),
        audit(origin()),
        standards=standards(before),
    )
    names = [line.split()[1] for line in section_of_changes(told(review)) if not line.startswith(" ")]
    assert names == [str(ADDRESS), str(GADGET)]


def test_removed_and_new_providers_are_listed() -> None:
    before = side(locked(*RIGHT), locked(*RIGHT, address=GADGET))
    assert told(well(standards(before)))[1] == f"· {GADGET}  1.2.3 (removed)"
    assert told(well(standards(side(present=False))))[1] == f"✓ {ADDRESS}  1.2.3 (new)"


def test_new_and_renamed_lock_files_are_noted_once() -> None:
    for code in (ProblemCode.LOCK_FILE_NEW, ProblemCode.LOCK_FILE_RENAMED):
        note = Problem(code=code, severity=Severity.NOTE, message="the file was not there")
        assert list_labels(told(well(standards(side(present=False), problems=[note])))) == [f"note[{code}]"]


def test_both_sides_of_a_merge_are_named() -> None:
    sides = (side(locked(zh("ours")), name="HEAD"), side(locked(zh("theirs")), name="MERGE_HEAD"))
    assert told(well(standards(*sides)))[0].endswith("HEAD (c0ffee012345) and MERGE_HEAD (c0ffee012345)")


def test_unchanged_providers_are_only_counted() -> None:
    assert section_of_changes(told(well(standards(side(locked(*RIGHT)))))) == ["  1 provider unchanged"]


def test_problems_of_policy_and_base_come_first_among_the_problems_and_are_counted() -> None:
    changed = Problem(
        code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes, too", hint="read it"
    )
    lines = told(well(standards(problems=[changed])))
    assert lines[2:5] == ["error[approvals-changed]: the policy changes, too", f"  --> {PATH}", "   = help: read it"]
    assert lines[-1].startswith("Failed: 1 error.")


def test_an_approved_finding_is_told_with_who_and_until_when_and_is_none_any_more() -> None:
    context = standards(approvals=[approval(STRANGE)])
    result = run_of(review_of([locked(*RIGHT, STRANGE)], audit(origin()), standards=context))
    text = render_text_report(result)
    assert list_labels(text.splitlines()) == ["note[unexplained]"]
    assert "1 hash accepted by an approval" in text
    assert "approved by Ada Example <ada@example.test> on 2026-05-20, valid until 2026-12-31" in text
    assert ".lockwarden/approvals.hcl line 2" in render_text_report(result, every_hash=True)


def test_an_approval_of_an_unsigned_hash_is_told_too() -> None:
    context = standards(approvals=[approval(RIGHT[0])])
    lines = told(review_of([locked(*RIGHT)], audit(origin_with(LINUX, authenticated=False)), standards=context))
    assert f"note[approved]: {ADDRESS} 1.2.3: 1 hash accepted by an approval" in lines


def test_an_expired_approval_leaves_the_finding_and_says_that_it_expired() -> None:
    context = standards(approvals=[approval(STRANGE, until=date(2026, 5, 31))])
    lines = told(review_of([locked(*RIGHT, STRANGE)], audit(origin()), standards=context))
    assert list_labels(lines) == ["error[unexplained]"]
    assert any("expired" in line and "2026-05-31" in line for line in lines)


def test_a_disowned_hash_stays_a_finding_whatever_is_approved() -> None:
    context = standards(approvals=[approval(zh("made up"))])
    lines = told(review_of([locked(*RIGHT, zh("made up"))], audit(origin()), standards=context))
    assert list_labels(lines) == ["error[disowned]"]


def test_an_approved_hash_that_was_not_checked_is_told_as_not_checked() -> None:
    context = standards(approvals=[approval(STRANGE)])
    result = origin_with(LINUX, listed_too=[DARWIN])
    lines = told(review_of([locked(*RIGHT, STRANGE)], audit(result), standards=context))
    assert list_labels(lines) == ["warning[unchecked]"]
    assert any(STRANGE.text in line for line in lines)


def test_a_file_that_cannot_be_read_says_why_beside_the_others() -> None:
    lines = render_text_report(RunResult(sources=(), files=(*run_of(swapped()).files, unreadable()))).splitlines()
    assert "error[unsupported-argument]: no such thing" in lines
    assert "error[change-hashes-swapped]" in list_labels(lines)


def test_hostile_text_stays_on_its_line_and_does_nothing() -> None:
    lines = render_text_report(attacked()).splitlines()
    assert all(line.isprintable() for line in lines)
    assert "line<U+000A>break<U+000D><U+000A><U+0000><U+001B>[31m" in lines[0] + lines[1]


def test_the_base_is_named_in_full_where_it_was_not_written_so() -> None:
    short, full = side(locked(zh("x"))), side(locked(zh("x")), name="refs/remotes/origin/main")
    resolved = [replace(base_side, ref="refs/remotes/origin/main") for base_side in (short, full)]
    assert describe_base(resolved[:1]) == "origin/main (refs/remotes/origin/main, c0ffee012345)"
    assert describe_base(resolved[1:]) == "refs/remotes/origin/main (c0ffee012345)"
    assert describe_base([short]) == "origin/main (c0ffee012345)"


def test_what_changed_comes_first_and_the_same_bump_in_several_files_is_told_once() -> None:
    same = review_of([locked(zh("a"))], path="quiet", standards=standards(side(locked(zh("a")))))
    bumps = [
        review_of([locked(zh("a"))], path=path, standards=standards(side(locked(zh("old"), version=OLD))))
        for path in ("one", "two")
    ]
    text = render_text_report(run_of(same, *bumps))
    assert text.splitlines()[1].endswith("1.2.2 → 1.2.3")
    assert text.count("1.2.2 → 1.2.3") == 1
    assert "    in one, two\n  1 lock file unchanged\n" in text
