"""The Diff tab: every hash line has a result, and only lines without a fault of their own are folded."""

import pytest
from builders.reading import parse
from builders.review_contexts import build_context
from fakes.lock_files import HEADER, MADE_UP, PLANTED
from fakes.releases import audit, origin
from fakes.repositories import (
    AMD,
    ARM,
    AUDITS,
    OLD,
    OLDEST,
    OTHERS,
    ROTATED,
    WIDGET,
    Root,
    audit_roots,
    build_view,
    entry,
    lock_path,
    pin,
)
from fakes.sessions import SETTINGS, load_files

from lockwarden.core.reports.model.diffs import Sign
from lockwarden.core.reports.model.hash_results import HashResult
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.values import Hash
from lockwarden.tui.render.entry_diffs import render_diffs
from lockwarden.tui.state.entry_diffs import list_entry_diffs

GAUGE = OTHERS[0]


def list_diffs(files):
    return list_entry_diffs(build_view(files).overview, files.sessions, ())[1]


def render(files, *, is_unfolded=False):
    lines = render_diffs(build_view(files).overview, list_diffs(files), (), (), 200, is_unfolded=is_unfolded)
    return [line.plain for line in lines]


def find_row(diff, hash_):
    (row,) = (row for row in diff.rows if hash_.text in row.text)
    return row


def test_every_hash_line_has_a_result_or_its_old_version():
    (diff,) = list_diffs(audit_roots({"a": Root(entry(WIDGET, PLANTED, MADE_UP), entry(OLD))}))
    hash_rows = [row for row in diff.rows if '"zh:' in row.text or '"h1:' in row.text]
    added = [row.result for row in hash_rows if row.sign is Sign.ADDED]

    assert (len(added), added.count(HashResult.CONFIRMED)) == (7, 5)
    assert find_row(diff, PLANTED).result is HashResult.NOT_SIGNED
    assert find_row(diff, MADE_UP).result is HashResult.NO_PACKAGE
    assert [row.old_version for row in hash_rows if row.sign is Sign.REMOVED] == [OLD.version] * 5


def test_bad_and_unchecked_lines_are_never_folded():
    audits = (audit(WIDGET, origin(WIDGET, failed=[AMD, ARM])),)
    files = audit_roots({"a": Root(entry(WIDGET, PLANTED), entry(OLD))}, audits)
    lines = render(files)

    for hash_, mark in ((PLANTED, "✗"), (WIDGET.h1(AMD), "?"), (WIDGET.h1(ARM), "?")):
        assert [line[:3] for line in lines if hash_.text in line] == [f"{mark} +"]
    assert not any(OLD.manifest.text in line for line in lines)
    assert any(OLD.manifest.text in line for line in render(files, is_unfolded=True))


def audit_new_key(text, audits=AUDITS):
    return audit_roots({"a": Root(text, entry(OLD), policy=pin(OLD.key.fingerprint))}, audits)


def list_added_hash_lines(files, **options):
    return [line for line in render(files, **options) if line[2:3] == "+" and "version" not in line]


def test_hashes_that_only_lack_a_pin_fold_into_one_line_below_the_planted_ones():
    planted = [PLANTED, MADE_UP, *(Hash.parse(f"zh:{digit * 64}") for digit in "18f")]
    files = audit_new_key(entry(ROTATED, *planted))
    *own_lines, folded = list_added_hash_lines(files)

    assert {line.split('"')[1] for line in own_lines} == {hash_.text for hash_ in planted}
    assert folded.split(None, 2) == ["✗", "+", f"… 5 hashes, all {HashResult.KEY_NOT_PINNED.text}"]

    # The unfolded diff has the file's order.
    unfolded = [line.split('"')[1] for line in list_added_hash_lines(files, is_unfolded=True)]
    assert unfolded == [locked.hash.text for locked in files.session.review.lock_file.providers[0].hashes]


def test_only_a_fault_of_its_own_makes_a_hash_bold():
    files = audit_new_key(entry(ROTATED, MADE_UP))
    lines = render_diffs(build_view(files).overview, list_diffs(files), (), (), 200, is_unfolded=True)
    bold = [line.plain[span.start : span.end] for line in lines for span in line.spans if span.style == "bold"]

    assert [text.strip(' ",') for text in bold if '"' in text] == [MADE_UP.text]


def test_new_key_does_not_fold_an_unchecked_hash():
    audits = (audit(ROTATED, origin(ROTATED, failed=[AMD, ARM])),)
    *own_lines, folded = list_added_hash_lines(audit_new_key(entry(ROTATED), audits))

    assert {line.split('"')[1] for line in own_lines} == {ROTATED.h1(AMD).text, ROTATED.h1(ARM).text}
    assert "3 hashes" in folded


@pytest.mark.parametrize("is_first", [True, False])
def test_new_key_does_not_hide_a_planted_hash_on_the_same_line(is_first):
    good = ROTATED.manifest
    both = f'"{MADE_UP}", "{good}"' if is_first else f'"{good}", "{MADE_UP}"'
    (diff,) = list_diffs(audit_new_key(entry(ROTATED).replace(f'"{good}"', both)))

    assert find_row(diff, MADE_UP).result is HashResult.NO_PACKAGE


def test_removed_bad_hash_is_neither_offered_nor_ticked():
    files = audit_roots({"a": Root(entry(WIDGET, h1=[AMD]), entry(WIDGET, PLANTED))})
    (diff,) = list_diffs(files)
    (line,) = (line for line in render(files) if PLANTED.text in line)

    assert find_row(diff, PLANTED).result is HashResult.REMOVED_BAD
    assert find_row(diff, WIDGET.h1(ARM)).result is HashResult.REMOVED
    assert line.startswith("  - ")
    assert "offered" not in line


@pytest.mark.parametrize("is_first", [True, False])
def test_line_with_several_hashes_gets_the_worst_result(is_first):
    good = WIDGET.manifest
    both = f'"{PLANTED}", "{good}"' if is_first else f'"{good}", "{PLANTED}"'
    files = audit_roots({"a": Root(entry(WIDGET).replace(f'"{good}"', both), entry(OLD))})

    assert [line[0] for line in render(files) if both in line] == ["✗"]


def test_good_hash_with_other_text_on_its_line_is_not_folded():
    text = entry(WIDGET).replace('",\n', '", # reviewed\n')
    assert sum("# reviewed" in line for line in render(audit_roots({"a": Root(text, entry(OLD))}))) == 5


def test_change_to_crlf_is_visible_and_keeps_the_results():
    (diff,) = list_diffs(audit_roots({"a": Root(entry(WIDGET, PLANTED).replace('",\n', '",\r\n'), entry(WIDGET))}))
    added = [row for row in diff.rows if row.sign is Sign.ADDED]

    assert [row.text[-1] for row in added] == ["␍"] * 6
    assert [row.result for row in added if not row.is_foldable] == [HashResult.NOT_SIGNED]


def test_unchanged_block_is_shown_only_if_it_has_a_problem():
    for gauge, expected in ((entry(GAUGE), [WIDGET]), (entry(GAUGE, PLANTED), [GAUGE, WIDGET])):
        diffs = list_diffs(audit_roots({"a": Root(gauge + entry(WIDGET), gauge + entry(OLD))}))
        assert [diff.entry.key.address for diff in diffs] == [item.address for item in expected]


def test_identical_diffs_are_shown_once_and_the_selected_one_comes_first():
    good, bad = Root(entry(WIDGET), entry(OLD)), Root(entry(WIDGET, PLANTED), entry(OLD))
    files = audit_roots({"a": good, "b": good, "c": bad})
    selected, others = list_entry_diffs(build_view(files).overview, files.sessions, [(lock_path("b"), WIDGET.address)])

    assert [diff.paths for diff in selected] == [[lock_path("a"), lock_path("b")]]
    assert [diff.paths for diff in others] == [[lock_path("c")]]
    assert list_diffs(files)[0].paths == [lock_path("c")]


def test_merge_has_a_diff_for_each_side():
    files = audit_roots({"a": Root(entry(WIDGET, PLANTED))})
    sides = tuple(
        BaseSide(name=name, commit="0" * 40, lock_file=parse((HEADER + text).encode(), path="x"), audits=AUDITS)
        for name, text in (("ours", entry(OLDEST)), ("theirs", entry(WIDGET, PLANTED, MADE_UP)))
    )
    context = build_context(files.session.review.context, sides=sides)
    ours, theirs = list_diffs(load_files(files, {lock_path("a"): (files.session.review.lock_file, SETTINGS, context)}))

    assert (ours.base, theirs.base) == ("ours", "theirs")
    assert [find_row(diff, PLANTED).sign for diff in (ours, theirs)] == [Sign.ADDED, Sign.SAME]
    assert [find_row(diff, PLANTED).result for diff in (ours, theirs)] == [HashResult.NOT_SIGNED] * 2
    assert find_row(theirs, MADE_UP).result in {HashResult.REMOVED, HashResult.REMOVED_BAD}
