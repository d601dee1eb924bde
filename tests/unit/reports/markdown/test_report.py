"""The Markdown report ends with the result, fits in a pull request comment and escapes untrusted text."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import date

import pytest
from builders.audits import DARWIN, FINGERPRINT, LINUX, MIRROR, answer, audit, h1, origin_with, zh
from builders.reported import (
    ATTACKS,
    GADGET,
    RIGHT,
    STRANGE,
    attacked,
    half_answered,
    origin,
    silent,
    swapped,
    unreadable,
    well,
)
from builders.run_results import PATH, locked, review_of, run_of
from builders.standards import approval, side, standards, trusting
from markdown_it import MarkdownIt
from markdown_it.token import Token
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.markdown.escaping import escape_markdown, format_code_span, format_table_row
from lockwarden.core.reports.markdown.report import LIMIT, markdown_report
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

GITHUB = MarkdownIt("gfm-like")
OLD = Version.parse("1.2.2")


def lines(*reviews: Review) -> list[str]:
    return markdown_report(run_of(*reviews)).splitlines()


def tokens(text: str) -> Iterator[Token]:
    for token in GITHUB.parse(text):
        yield token
        yield from token.children or ()


def render(*reviews: Review) -> str:
    return markdown_report(run_of(*reviews))


def test_clean_report_has_the_provider_and_the_result() -> None:
    assert lines(well()) == [
        "- ✓ `registry.example.test/acme/widget` `1.2.3`, 2 hashes, signed by `89ABCDEF01234567`",
        "",
        "**Passed**: 2 hashes confirmed against `registry.example.test` (no policy).",
    ]


def test_last_line_is_the_result() -> None:
    assert lines(swapped())[-1].startswith("**Failed**: 2 errors")


def test_several_files_have_one_result_and_unreadable_files_come_first() -> None:
    assert [line.split("**")[1] for line in lines(well(), silent(), swapped()) if line.startswith("**")] == ["Failed"]
    text = markdown_report(RunResult(sources=(), files=(*run_of(swapped()).files, unreadable())))
    assert re.findall(r"error\[(.*?)\]", text) == ["unsupported-argument", "change-hashes-swapped", "unexplained"]


def test_errors_have_a_location_and_help() -> None:
    errors = render(swapped()).partition("#### Errors")[2].partition("####")[0]
    assert errors.count("  - `a b/.terraform.lock.hcl:6`") == 2
    assert f"hash: `{STRANGE}`" in errors
    assert "**help**: remove this hash" in errors


def test_overview_lists_versions_signers_and_hash_counts() -> None:
    gone = ProviderAddress.parse("registry.example.test/acme/gone")
    before = side(locked(zh("old"), version=OLD), locked(*RIGHT, address=GADGET), locked(*RIGHT, address=gone))
    review = review_of(
        [locked(*RIGHT), locked(*RIGHT, address=GADGET, line=20)],
        audit(origin()),
        audit(origin(), address=GADGET),
        standards=standards(before, policy=trusting()),
    )
    assert lines(review)[:8] == [
        f"#### `{PATH}` compared with `origin/main` (`c0ffee012345`)",
        "",
        "- ✓ `registry.example.test/acme/widget` `1.2.2` → `1.2.3`",
        (
            f"  - signed by `{FINGERPRINT[-16:]}` (trusted by `.lockwarden.hcl` line 3),"
            " not compared with the key of `1.2.2` (no verified signature on that version)"
        ),
        "  - 2 hashes added (all confirmed), 1 removed",
        "  - platforms: `linux_amd64`",
        "- · `registry.example.test/acme/gone` `1.2.3` (removed)",
        "- 1 provider unchanged",
    ]


def test_a_provider_that_moved_between_registries_is_not_new_in_the_table() -> None:
    earlier = locked(*RIGHT, version=OLD, address=GADGET)
    output = lines(well(standards(replace(side(earlier), moved={locked(*RIGHT).address: earlier}))))
    assert any("`1.2.2` → `1.2.3`" in line for line in output)


def test_failing_change_is_not_collapsed() -> None:
    overview = render(swapped()).partition("#### Errors")[0]
    assert "1 hash added (0 confirmed), 1 removed" in overview
    assert "<details>" not in overview


def test_new_and_renamed_lock_files_are_reported() -> None:
    assert "`1.2.3` (new)" in render(well(standards(side(present=False))))
    note = Problem(code=ProblemCode.LOCK_FILE_RENAMED, severity=Severity.NOTE, message="was old/lock.hcl")
    renamed = render(well(standards(side(locked(*RIGHT)), problems=[note])))
    assert "1 provider unchanged" in renamed
    assert "was `old/lock.hcl`" in renamed


def test_unpinned_key_is_named_in_the_overview() -> None:
    output = lines(well(standards(policy=trusting("F" * 40))))
    assert "not pinned by the policy" in output[0]
    assert output[-1].startswith("**Failed**")


def test_who_signed_nothing_and_what_is_not_known_yet_are_told_apart() -> None:
    unsigned = lines(review_of([locked(*RIGHT)], audit(origin_with(LINUX, authenticated=False))))
    assert unsigned[0].endswith("no accepted signature")
    for unknown in (review_of([locked(*RIGHT)]), silent(), review_of([locked(*RIGHT)], audit(answer(MIRROR)))):
        assert lines(unknown)[0].endswith(("signature not checked", "signature not verified"))


def test_unchecked_hashes_are_grouped_by_reason() -> None:
    text = render(silent())
    assert "2 hashes could not be checked" in text
    assert text.count("connection refused") == 1
    assert text.splitlines()[-1].startswith("**Incomplete**")


def test_a_package_that_did_not_come_is_among_what_was_not_checked() -> None:
    assert "`registry.example.test`, `darwin_arm64` package: unavailable: status 503" in render(half_answered())


def test_approved_hashes_are_told_with_who_and_until_when() -> None:
    context = standards(approvals=[approval(STRANGE, until=date(2026, 12, 31))])
    output = lines(review_of([locked(*RIGHT, STRANGE)], audit(origin()), standards=context))
    assert output[-1].startswith("**Passed**")
    assert "1 unexplained hash accepted by approval" in output[-1]
    assert "approved by Ada Example `<ada@example.test>` on `2026-05-20`, valid until `2026-12-31`" in "\n".join(output)


def test_warnings_come_before_notes() -> None:
    warning = Problem(
        code=ProblemCode.REGISTRY_WARNING, severity=Severity.WARNING, message="it moves soon", hint="ask them"
    )
    note = replace(warning, severity=Severity.NOTE, message="it says hello", hint="")
    output = lines(review_of([locked(*RIGHT)], audit(replace(origin(), problems=(warning, note)))))
    warnings, _, notes = "\n".join(output).partition("#### Notes")
    assert "it moves soon" in warnings
    assert "**help**: ask them" in warnings
    assert "it says hello" in notes


def test_new_hashes_are_a_number_and_the_command_that_adds_them() -> None:
    assert "To add 1 hash for" in render(review_of([locked(RIGHT[0])], audit(origin())))
    review = review_of([locked(RIGHT[0])], audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
    assert "run `lockwarden lock` with the same options" in render(review)


def test_a_file_that_cannot_be_read_has_its_problems() -> None:
    output = markdown_report(RunResult(sources=(), files=(unreadable(),))).splitlines()
    assert output[4:7] == [
        "- ✗ `error[unsupported-argument]`: no such thing",
        "  - `broken/.terraform.lock.hcl:7`",
        "  - **help**: go",
    ]


def test_a_run_without_files_has_an_answer_too() -> None:
    assert markdown_report(RunResult(sources=(), files=())) == "**Passed**: No lock files were checked.\n"


def many(count: int) -> Review:
    return review_of([locked(*(h1(f"strange {number}") for number in range(count)))], audit(origin()))


@pytest.mark.parametrize("count", [300, pytest.param(900, marks=pytest.mark.thorough)])
def test_the_report_stays_below_what_a_comment_can_hold_and_counts_what_it_leaves_out(count: int) -> None:
    text = markdown_report(run_of(many(count)))
    assert len(text.encode()) <= LIMIT < 65_536
    shown = text.partition("#### Warnings")[0].count(f"  - `{PATH}:")
    assert 0 < shown < count
    assert f"{count} locations in 1 file (`-v` shows {count - shown} more)" in text


def test_many_changed_providers_leave_room_for_what_speaks_against_committing() -> None:
    addresses = [ProviderAddress.parse(f"registry.example.test/acme/p{number}") for number in range(300)]
    entries = [locked(zh("odd"), address=address) for address in addresses]
    before = side(*(locked(zh("old"), address=address, version=OLD) for address in addresses))
    review = review_of(
        entries, *(audit(origin(), address=address) for address in addresses[:30]), standards=standards(before)
    )
    text = markdown_report(run_of(review))
    assert len(text.encode()) <= LIMIT
    assert text.count("error[disowned]") > 20
    assert text.splitlines()[-1].startswith("**Failed**")


def test_many_files_and_long_texts_stay_within_the_limit_too() -> None:
    text = markdown_report(RunResult(sources=(), files=tuple(unreadable(f"{n}/{'x' * 4000}") for n in range(500))))
    assert len(text.encode()) <= LIMIT
    assert "entries omitted" in text
    assert text.endswith("500 files could not be read.\n")


def test_hostile_text_makes_no_markup_whatsoever() -> None:
    text = markdown_report(attacked())
    assert "everyone" in text
    parsed = list(tokens(text))
    kinds = {token.type for token in parsed}
    assert not kinds & {"link_open", "image", "html_inline", "em_open", "s_open", "fence", "code_block", "hr"}
    assert not kinds & {"ordered_list_open", "blockquote_open", "lheading_open"}
    assert {token.content.strip() for token in parsed if token.type == "html_block"} <= html_of_ours(text)
    for token in parsed:
        if token.type == "text":
            assert_inert(token.content)


def html_of_ours(text: str) -> set[str]:
    summaries = re.findall(r"^<summary>[A-Za-z ]+: [0-9]+</summary>$", text, re.MULTILINE)
    return {"</details>", *(f"<details>\n{summary}" for summary in summaries)}


def assert_inert(content: str) -> None:
    """Assert that GitHub would not autolink any mention, reference, commit or URL in the text."""
    assert "@" not in content
    assert not re.search(r"#\d|GH-\d|://|www\.|\$|:[a-z]+:|[<>&`|\[\]\\]", content)
    assert not re.search(r"(?<!\w)[0-9a-f]{7,}(?!\w)", content)
    assert content.isprintable()


@pytest.mark.parametrize("attack", ATTACKS)
def test_each_attack_is_shown_as_code(attack: str) -> None:
    assert_shown_as_code(f"before {attack} after")
    assert_shown_as_code(attack)
    assert_shown_as_code(f"({attack}), {attack}.")


def assert_shown_as_code(text: str) -> None:
    (paragraph,) = [token for token in GITHUB.parse(escape_markdown(text)) if token.type == "inline"]
    kinds = {child.type for child in paragraph.children or ()}
    assert kinds <= {"text", "code_inline"}
    assert "code_inline" in kinds
    for child in paragraph.children or ():
        if child.type == "text":
            assert_inert(child.content)


@pytest.mark.parametrize("attack", [*ATTACKS, "a | b", "|", "a\\|b"])
def test_a_table_keeps_its_columns_whatever_a_cell_holds(attack: str) -> None:
    table = GITHUB.render(
        "| a | b | c |\n| --- | --- | --- "
        f"|\n{format_table_row((format_code_span(attack), escape_markdown(attack), 'last'))}\n"
    )
    assert table.count("<tr>") == 2
    assert table.count("<td>last</td>") == 1, "a reader leaves out what is beyond the last column"


def test_sentences_stay_readable() -> None:
    text = "version 1.2.3 stays (really), and 13 h1 hashes went: look-alike, don't merge; why?"
    assert (
        escape_markdown(text)
        == "version `1.2.3` stays (really), and 13 `h1` hashes went: look-alike, don't merge; why?"
    )
    assert escape_markdown("") == ""
    assert escape_markdown("? ✗ → ·") == "? ✗ → ·"
    assert escape_markdown("12. item") == "`12.` item"
    assert escape_markdown("... then") == "`...` then"
    assert escape_markdown("one (a/b c/d) e/f") == "one (`a/b c/d`) `e/f`"
    assert format_code_span("") == "-"


def test_long_text_is_cut_with_the_number_of_what_is_left_out() -> None:
    assert escape_markdown("a " * 1000).endswith("… (1000 more characters)")
    assert format_code_span("a" * 400) == f"`{'a' * 300}… (100 more characters)`"


def bumped(path: str, *more: LockedProvider) -> Review:
    """Build a review in which exactly one provider changed version."""
    before = side(locked(zh("old"), version=OLD), *more)
    return review_of([locked(zh("a")), *more], path=path, standards=standards(before))


def others(count: int) -> list[LockedProvider]:
    addresses = (ProviderAddress.parse(f"registry.example.test/acme/p{number:04}") for number in range(count))
    return [locked(zh("a"), address=address) for address in addresses]


def test_the_same_bump_in_many_files_is_told_once_with_the_files() -> None:
    text = markdown_report(run_of(*(bumped(f"stack{number}") for number in range(15))))
    assert text.count("`1.2.2` → `1.2.3`") == 1
    assert "  - in `stack0`, `stack1`, `stack2`, `stack3`, `stack4` and 10 more\n" in text
    assert "  - in " not in render(bumped("stack0"))


def test_unchanged_files_are_only_counted() -> None:
    quiet = review_of(others(900), path="quiet", standards=standards(side(*others(900))))
    changed = [bumped(f"stack{number}", *others(number)) for number in range(2, 40)]
    text = markdown_report(run_of(quiet, *changed))
    assert len(text.encode()) <= LIMIT
    assert "`stack6` and 33 more\n- 1 lock file unchanged\n" in text


def test_a_finding_of_several_files_is_told_once_wherever_its_line_is() -> None:
    reviews = [review_of([*others(n), locked(zh("odd"))], audit(origin()), path=f"stack{n}") for n in (1, 2)]
    text = markdown_report(run_of(*reviews))
    assert text.count("error[disowned]") == 1
    assert "signed checksums\n  - `stack1:5`\n  - `stack2:5`\n" in text
