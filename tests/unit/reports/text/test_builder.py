"""The report model, and its agreement across text, Markdown and HTML."""

from collections.abc import Callable, Sequence
from functools import partial

import pytest
from builders.audits import ADDRESS, LINUX, MIRROR, ORIGIN, audit, computed, make_source_result, origin_with
from builders.review_contexts import make_review_context, side
from builders.run_results import PATH, locked, make_run_result, review_entries
from builders.sample_reviews import (
    ATTACKS,
    GADGET,
    GOOD_HASHES,
    UNKNOWN_H1,
    attacked,
    clean_review,
    origin,
    partial_review,
    swapped,
    unreachable_review,
    unreadable,
)
from markdown_it import MarkdownIt
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ComputedLocally, SignedBy
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.markdown.escaping import escape_markdown
from lockwarden.core.reports.markdown.report import LIMIT, markdown_report
from lockwarden.core.reports.model.grouping import abbreviate_providers
from lockwarden.core.reports.model.report import Location
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.review_page import render_review_page
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.reports.text.styling import Line, LineWidth, Page, Style, StyledText, Table, style_for_terminal
from lockwarden.core.review.review import Review
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

OLD = Version.parse("1.2.2")
FORMATS = [render_text_report, markdown_report, partial(render_review_page, version="1")]
Render = Callable[[RunResult], str]


def build_bump(*, old_key: str | None = None, old_checked: bool = True) -> Review:
    observations = tuple(
        (hash_, replace(seen, fingerprint=old_key) if old_key and isinstance(seen, SignedBy) else seen)
        for hash_, seen in origin().observations
    )
    old_audit = replace(audit(replace(origin(), observations=observations)), version=OLD)
    return clean_review(
        make_review_context(side(locked(UNKNOWN_H1, version=OLD), audits=[old_audit] if old_checked else []))
    )


@pytest.mark.parametrize("render", FORMATS[:2])
def test_one_bump_among_92_files_is_short(render: Render) -> None:
    entry = locked(*GOOD_HASHES, address=GADGET)
    unchanged = [
        review_entries(
            [entry], audit(origin(), address=GADGET), path=f"{number}/lock", standards=make_review_context(side(entry))
        )
        for number in range(91)
    ]
    lines = render(make_run_result(*unchanged, build_bump())).replace("`", "").splitlines()
    assert len(lines) <= 8
    for expected in ("1.2.2 → 1.2.3", "same signer"):
        assert expected in "\n".join(lines[:6])


def test_same_key_requires_a_verified_earlier_signature() -> None:
    assert "not compared with the key of 1.2.2" in render_text_report(make_run_result(build_bump(old_checked=False)))
    assert "a different key from 1.2.2" in render_text_report(make_run_result(build_bump(old_key="A" * 40)))


@pytest.mark.parametrize("render", FORMATS[:2])
@pytest.mark.parametrize(
    ("result", "exit_code", "label"),
    [
        (make_run_result(), 0, "Passed"),
        (make_run_result(clean_review()), 0, "Passed"),
        (make_run_result(clean_review(), swapped()), 1, "Failed"),
        (replace(make_run_result(), files=(*make_run_result(clean_review()).files, unreadable())), 2, "Failed"),
        (make_run_result(unreachable_review()), 3, "Incomplete"),
        (make_run_result(partial_review()), 3, "Incomplete"),
    ],
)
def test_last_line_agrees_with_exit_code(render: Render, result: RunResult, exit_code: int, label: str) -> None:
    assert result.exit_code == exit_code
    assert render(result).splitlines()[-1].lstrip("*").startswith(label)
    assert bool(build_report(result).diagnostics) is bool(exit_code)


def test_mirror_only_result_does_not_claim_the_origin() -> None:
    observations = tuple(
        (hash_, replace(seen, source=MIRROR.id))
        for hash_, seen in origin_with(LINUX).observations
        if isinstance(seen, ComputedLocally)
    )
    review = review_entries(
        [locked(*GOOD_HASHES)], audit(replace(make_source_result(MIRROR), observations=observations))
    )
    text = build_report(make_run_result(review)).conclusion.text
    assert f"match {MIRROR.id}" in text
    assert "origin registry and its signatures were not checked" in text
    assert (
        f"confirmed against {ADDRESS.hostname.display}" in build_report(make_run_result(clean_review())).conclusion.text
    )


@pytest.mark.parametrize("has_mirror_only_root", [False, True])
def test_shares_are_named_only_if_the_origin_left_a_confirmed_hash_to_a_mirror(*, has_mirror_only_root: bool) -> None:
    def build_review(mirrored: Sequence[Hash], *others: SourceResult) -> Review:
        seen = ((hash_, replace(computed(LINUX), source=MIRROR.id)) for hash_ in mirrored)
        return review_entries([locked(*GOOD_HASHES)], audit(*others, make_source_result(MIRROR, *seen)))

    reviews = [build_review(GOOD_HASHES[:1], origin())]
    if has_mirror_only_root:
        reviews.append(build_review(GOOD_HASHES))
    assert ("Of these" in build_report(make_run_result(*reviews)).conclusion.text) is has_mirror_only_root


def test_diagnostic_quotes_the_source_line() -> None:
    review = review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()))
    source = f'    "{UNKNOWN_H1}",'
    review = replace(review, lock_file=replace(review.lock_file, data=b"\r\n" * 6 + source.encode() + b"\r\n"))
    (diagnostic,) = build_report(make_run_result(review)).diagnostics
    assert (diagnostic.code, diagnostic.locations) == (ProblemCode.UNEXPLAINED, (Location(PATH, 7, source),))
    assert diagnostic.hints
    assert f"  --> {PATH}:7\n   |\n 7 | {source}\n   |\n" in render_text_report(make_run_result(review))


@pytest.mark.parametrize("render", FORMATS)
def test_every_format_shows_errors_and_coverage_warnings(render: Render) -> None:
    text = render(make_run_result(swapped(), review_entries([locked(GOOD_HASHES[0])], audit(origin()))))
    for label in ("error[change-hashes-swapped]", "error[unexplained]", "warning[h1-missing]"):
        assert label in text


def test_one_failure_is_one_diagnostic() -> None:
    cause = Cause(code=ProblemCode.UNREACHABLE, source=ORIGIN.id)
    reviews = []
    for number, address in enumerate([ADDRESS, GADGET] * 5):
        problem = Problem(code=cause.code, severity=Severity.WARNING, message=f"request {number}", cause=cause)
        failed = replace(
            make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None), cause=cause, problems=(problem,)
        )
        reviews.append(
            review_entries([locked(*GOOD_HASHES, address=address)], audit(failed, address=address), path=str(number))
        )
    (diagnostic,) = build_report(make_run_result(*reviews)).diagnostics
    assert (diagnostic.code, len(diagnostic.locations)) == (cause.code, 3)
    assert "20 hashes left unchecked" in diagnostic.notes
    assert len(build_report(make_run_result(*reviews), verbose=True).diagnostics[0].locations) == 10


def test_quiet_keeps_only_problems_and_the_result() -> None:
    assert render_text_report(make_run_result(build_bump()), quiet=True).count("\n") == 1
    assert render_text_report(make_run_result(swapped()), quiet=True).startswith("error[")


def test_default_hosts_are_abbreviated_unless_ambiguous() -> None:
    expected = {"registry.terraform.io/a/one": "a/one", "registry.opentofu.org/a/two": "a/two"}
    expected |= {name: name for name in ("registry.terraform.io/a/b", "registry.opentofu.org/a/b", "example.com/a/c")}
    review = review_entries([locked(address=ProviderAddress.parse(name)) for name in expected])
    assert {str(address): name for address, name in abbreviate_providers(make_run_result(review)).items()} == expected


def test_truncated_markdown_keeps_the_result() -> None:
    problems = [
        Problem(code=ProblemCode.BASE_UNREADABLE, severity=Severity.ERROR, message=f"{number} {'x' * 900}")
        for number in range(100)
    ]
    text = markdown_report(make_run_result(clean_review(make_review_context(problems=problems))))
    assert len(text.encode()) <= LIMIT
    assert text.splitlines()[-1].startswith("**Failed**: 100 errors.")


def test_backticks_become_code_spans() -> None:
    message = "run `lockwarden lock --platform linux_amd64` (`init`'s job), or `a` `b`."
    assert escape_markdown(message) == message


@pytest.mark.parametrize("text", [*ATTACKS, "`a`[x](http://e.example)`b`", "`` <b> `", "`a\\` <b> `c`", "` ` <i>"])
def test_untrusted_text_creates_no_markup(text: str) -> None:
    parser = MarkdownIt("gfm-like")
    assert {token.type for token in parser.parseInline(escape_markdown(text))[0].children or ()} <= {
        "text",
        "code_inline",
    }
    blocks = parser.parse(markdown_report(attacked(text), verbose=True))
    assert not {token.type for block in blocks for token in block.children or ()} & {
        "link_open",
        "image",
        "html_inline",
    }


def test_colour_comes_from_structure() -> None:
    text = StyledText.from_blocks([Line("error: plain"), Line("text", "anything:", (Style.RED,))])
    assert style_for_terminal(text, Page(colours=True)) == "error: plain\n\x1b[31manything:\x1b[0m text\n"


def test_wrapping_keeps_commands_and_hashes_whole() -> None:
    blocks = [Line("to add the hashes, run `lockwarden lock -r`", "= help:"), Table((("a", "h" * 50, "b"),))]
    lines = style_for_terminal(StyledText.from_blocks(blocks), Page(lines=LineWidth(40, len))).splitlines()
    assert lines == ["= help: to add the hashes, run", "        `lockwarden lock -r`", "a  b", "    " + "h" * 50]
