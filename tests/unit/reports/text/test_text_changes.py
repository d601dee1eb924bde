"""Changes from the base and approvals in the text report."""

from datetime import date

from builders.audits import ADDRESS, DARWIN, LINUX, audit, origin_with, signed, zh
from builders.review_contexts import approval, make_review_context, policy_with_keys, side
from builders.run_results import PATH, locked, make_run_result, review_entries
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
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.changes import describe_base
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

OLD = Version.parse("1.2.2")
OTHER_KEY = "F" * 40


def render_lines(*reviews: Review) -> list[str]:
    return render_text_report(make_run_result(*reviews)).splitlines()


def list_labels(lines: list[str]) -> list[str]:
    return [line.partition(":")[0] for line in lines if line.startswith(("error[", "warning[", "note["))]


def test_changes_name_the_base() -> None:
    assert "a b/.terraform.lock.hcl changed since origin/main (c0ffee012345)" in render_lines(swapped())


def test_findings_of_every_file_are_reported() -> None:
    lines = render_lines(
        swapped(), clean_review(make_review_context(policy=policy_with_keys(OTHER_KEY))), unreachable_review()
    )
    assert {"error[change-hashes-swapped]", "error[key-changed]", "warning[unchecked]"} <= {*list_labels(lines)}


def test_changed_signing_key_comes_before_other_errors() -> None:
    review = review_entries(
        [locked(*GOOD_HASHES, version=OLD), locked(*GOOD_HASHES, address=GADGET, line=20)],
        audit(origin(), version=OLD),
        audit(origin(), address=GADGET),
        standards=make_review_context(
            side(locked(GOOD_HASHES[0], UNKNOWN_H1, version=OLD)), policy=policy_with_keys(OTHER_KEY)
        ),
    )
    assert list_labels(render_lines(review))[0] == "error[key-changed]"


def test_new_signer_fails() -> None:
    before = side(locked(zh("old"), version=OLD), audits=[audit(sign_with_other_key(), version=OLD)])
    lines = render_lines(clean_review(make_review_context(before)))
    assert list_labels(lines) == ["error[change-new-signer]"]
    assert "a different key from 1.2.2" in "".join(lines)
    assert lines[-1].startswith("Failed")


def sign_with_other_key() -> SourceResult:
    return replace(origin_with(LINUX), observations=((zh("old"), signed(LINUX, fingerprint=OTHER_KEY)),))


def get_changes_section(lines: list[str]) -> list[str]:
    title = next(index for index, line in enumerate(lines) if " changed since " in line)
    return lines[title + 1 : lines.index("", title)]


def test_swapped_hashes_are_reported_first_and_once() -> None:
    lines = render_lines(swapped())
    assert list_labels(lines)[:2] == ["error[change-hashes-swapped]", "error[unexplained]"]
    assert sum("hashes changed" in line for line in lines) == 1
    assert any(line.startswith("   = help: find out who changed") for line in lines)


def test_provider_with_most_severe_change_comes_first() -> None:
    before = side(locked(zh("old"), address=GADGET, version=OLD), locked(*GOOD_HASHES))
    review = review_entries(
        [locked(*GOOD_HASHES, address=GADGET), locked(GOOD_HASHES[0], UNKNOWN_H1, line=20)],
        audit(origin(), address=GADGET),
        audit(origin()),
        standards=make_review_context(before),
    )
    names = [line.split()[1] for line in get_changes_section(render_lines(review)) if not line.startswith(" ")]
    assert names == [str(ADDRESS), str(GADGET)]


def test_removed_and_new_providers_are_listed() -> None:
    before = side(locked(*GOOD_HASHES), locked(*GOOD_HASHES, address=GADGET))
    assert render_lines(clean_review(make_review_context(before)))[1] == f"· {GADGET}  1.2.3 (removed)"
    added = render_lines(clean_review(make_review_context(side(present=False))))[1]
    assert added.startswith(f"✓ {ADDRESS}  1.2.3 (new)  signed by")


def test_new_and_renamed_lock_files_are_noted_once() -> None:
    for code in (ProblemCode.LOCK_FILE_NEW, ProblemCode.LOCK_FILE_RENAMED):
        note = Problem(code=code, severity=Severity.NOTE, message="the file was not there")
        assert list_labels(render_lines(clean_review(make_review_context(side(present=False), problems=[note])))) == [
            f"note[{code}]"
        ]


def test_both_sides_of_a_merge_are_named() -> None:
    sides = (side(locked(zh("ours")), name="HEAD"), side(locked(zh("theirs")), name="MERGE_HEAD"))
    lines = render_lines(clean_review(make_review_context(*sides)))
    assert f"{PATH} changed since HEAD (c0ffee012345) and MERGE_HEAD (c0ffee012345)" in lines


def test_unchanged_providers_are_not_listed() -> None:
    lines = render_lines(clean_review(make_review_context(side(locked(*GOOD_HASHES)))))
    assert lines[0].startswith(f"{PATH} unchanged since origin/main")
    assert not any(str(ADDRESS) in line for line in lines)


def test_context_problems_come_first_and_are_counted() -> None:
    changed = Problem(
        code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes, too", hint="read it"
    )
    lines = render_lines(clean_review(make_review_context(problems=[changed])))
    assert lines[:3] == ["error[approvals-changed]: the policy changes, too", f"  --> {PATH}", "   = help: read it"]
    assert lines[-1].startswith("Failed: 1 error.")


def test_approved_hash_is_a_note_with_author_and_expiry() -> None:
    context = make_review_context(approvals=[approval(UNKNOWN_H1)])
    result = make_run_result(review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()), standards=context))
    assert "approved until 2026-12-31" in render_text_report(result)
    text = render_text_report(result, every_hash=True)
    assert list_labels(text.splitlines()) == ["note[unexplained]"]
    assert "1 hash accepted by an approval" in text
    assert "approved by Ada Example <ada@example.test> on 2026-05-20, valid until 2026-12-31" in text
    assert ".lockwarden/approvals.hcl line 2" in text


def test_approved_unsigned_hash_is_noted() -> None:
    context = make_review_context(approvals=[approval(GOOD_HASHES[0])])
    lines = render_lines(
        review_entries([locked(*GOOD_HASHES)], audit(origin_with(LINUX, authenticated=False)), standards=context)
    )
    assert "approved until 2026-12-31; no accepted signature" in lines[0]


def test_expired_approval_is_noted_and_keeps_the_error() -> None:
    context = make_review_context(approvals=[approval(UNKNOWN_H1, until=date(2026, 5, 31))])
    lines = render_lines(review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()), standards=context))
    assert list_labels(lines) == ["error[unexplained]"]
    assert any("expired" in line and "2026-05-31" in line for line in lines)


def test_approval_does_not_suppress_disowned_hash() -> None:
    context = make_review_context(approvals=[approval(zh("made up"))])
    lines = render_lines(review_entries([locked(*GOOD_HASHES, zh("made up"))], audit(origin()), standards=context))
    assert list_labels(lines) == ["error[disowned]"]


def test_approved_unchecked_hash_stays_unchecked() -> None:
    context = make_review_context(approvals=[approval(UNKNOWN_H1)])
    result = origin_with(LINUX, listed_too=[DARWIN])
    lines = render_lines(review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(result), standards=context))
    assert list_labels(lines) == ["warning[unchecked]"]
    assert any(UNKNOWN_H1.text in line for line in lines)


def test_unreadable_file_is_reported_with_other_findings() -> None:
    lines = render_text_report(
        RunResult(sources=(), files=(*make_run_result(swapped()).files, unreadable()))
    ).splitlines()
    assert "error[unsupported-argument]: no such thing" in lines
    assert "error[change-hashes-swapped]" in list_labels(lines)


def test_hostile_text_is_escaped() -> None:
    lines = render_text_report(attacked()).splitlines()
    assert all(line.isprintable() for line in lines)
    assert "line<U+000A>break<U+000D><U+000A><U+0000><U+001B>[31m" in lines[0] + lines[1]


def test_abbreviated_base_also_shows_full_ref() -> None:
    short, full = side(locked(zh("x"))), side(locked(zh("x")), name="refs/remotes/origin/main")
    resolved = [replace(base_side, ref="refs/remotes/origin/main") for base_side in (short, full)]
    assert describe_base(resolved[:1]) == "origin/main (refs/remotes/origin/main, c0ffee012345)"
    assert describe_base(resolved[1:]) == "refs/remotes/origin/main (c0ffee012345)"
    assert describe_base([short]) == "origin/main (c0ffee012345)"


def test_same_bump_in_several_files_is_grouped_and_listed_first() -> None:
    same = review_entries([locked(zh("a"))], path="quiet", standards=make_review_context(side(locked(zh("a")))))
    bumps = [
        review_entries(
            [locked(zh("a"))], path=path, standards=make_review_context(side(locked(zh("old"), version=OLD)))
        )
        for path in ("one", "two")
    ]
    text = render_text_report(make_run_result(same, *bumps))
    assert text.startswith("2 of 3 lock files changed")
    assert "1.2.2 → 1.2.3  2 roots" in text.splitlines()[1]
    assert text.count("1.2.2 → 1.2.3") == 1
    assert "    in one, two\n" in render_text_report(make_run_result(same, *bumps), every_hash=True)
