"""Reviewing changes against a base revision, and choosing that revision."""

from __future__ import annotations

from datetime import UTC, datetime

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.pull_request import (
    BASE,
    GAUGE,
    KILN,
    LANTERN,
    UNPUBLISHED_H1,
    build_change_store,
    change_app,
    changed,
    earlier,
)

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.git.model import PastRevision, Revision, Suggestion
from lockwarden.core.review.decisions import Decision
from lockwarden.core.review.rows import Moved
from lockwarden.core.values.errors import ToolError
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.base_picker import BasePickerScreen
from lockwarden.tui.screens.confirm import ConfirmScreen
from lockwarden.tui.state.review_state import get_visible_providers, get_visible_rows

COMMIT = "4fc4a99d" * 5
SUGGESTED = Suggestion(
    revision=Revision(id="a" * 40, short="aaaaaaa", name=BASE, subject="Pin", authored=None),
    reason="the default branch",
)
PAST = PastRevision(
    revision=Revision(
        id=COMMIT,
        short=COMMIT[:7],
        name=COMMIT[:7],
        subject="Bump\N{RIGHT-TO-LEFT OVERRIDE} providers [/b]",
        authored=datetime(2026, 4, 2, tzinfo=UTC),
    ),
    path="infra/.terraform.lock.hcl",
)
RENAMED = Problem(
    code=ProblemCode.LOCK_FILE_RENAMED, severity=Severity.NOTE, message="at origin/main the lock file was old"
)
POLICY_CHANGED = Problem(
    code=ProblemCode.APPROVALS_CHANGED,
    severity=Severity.ERROR,
    message="the policy .lockwarden.hcl changes together with the lock file",
    hint="review the policy on its own first",
)


def test_unreadable_base_hides_no_providers() -> None:
    async def scenario(d: Driver) -> None:
        assert len(get_visible_providers(d.state, d.review)) == len(d.review.providers)
        assert "Chg" not in d.text
        await d.press("v")
        assert "press b to choose" in d.lines[-1]
        await d.press("i")
        assert "before this change unknown (the lock file cannot be read) at origin/main" in d.prose

    drive(change_app(build_change_store(bases={BASE: None}, unreadable="it cannot be read")), scenario, size=(120, 40))


def test_review_summarizes_changes_and_removed_providers() -> None:
    async def scenario(d: Driver) -> None:
        assert "against origin/main" in d.lines[0]
        assert "✗ signing key changed  ✗ hashes swapped  ✗ 9 unexplained" in d.text
        assert d.provider.address == KILN.address
        assert "was 1.3.2, new signer" in d.text
        assert d.text.index("acme/gauge") < d.text.index("tools/anvil") < d.text.index("tools/signal")
        assert next(line for line in d.lines if "acme/lantern" in line).startswith("│− acme/lantern")
        await d.press("h", "end", "down")
        assert d.provider.address != LANTERN.address
        await d.press("i", "end")
        assert "acme/lantern 5.1.0 was removed from the lock file" in d.text

    drive(change_app(), scenario, size=(130, 36))


async def check_v_toggles_unchanged_providers(d: Driver) -> None:
    assert "acme/null" not in d.text
    assert "1 hidden (press v)" in d.text
    assert "tools/anvil" in d.text, "what is not changed and yet a finding is listed"
    await d.press("v")
    assert "acme/null" in d.text
    assert "hidden (press v)" not in d.text
    await d.press("v")
    assert "acme/null" not in d.text


async def check_added_and_removed_markers(d: Driver) -> None:
    await d.press("h", "j", "l")
    assert d.row.hash == UNPUBLISHED_H1
    moved = {row.hash: row.moved for row in d.provider.rows if row.moved}
    assert moved == {UNPUBLISHED_H1: Moved.ADDED, GAUGE.h1("linux_amd64"): Moved.REMOVED}
    assert UNPUBLISHED_H1.text[:8] in next(line for line in d.lines if "unexplained  +  " in line)
    assert GAUGE.h1("linux_amd64").text[:8] in next(line for line in d.lines if "  -   " in line)
    assert "added in this change" in d.text
    await d.press("j", "enter")
    assert "not in the lock file, removed in this change" in d.text
    await d.press("escape", "slash")
    await d.fill("change:out")
    await d.press("enter")
    visible = [row.hash for p in get_visible_providers(d.state, d.review) for row in get_visible_rows(d.state, p)]
    assert visible == [GAUGE.h1("linux_amd64")]


def test_bulk_accept_skips_provider_with_changed_key() -> None:
    async def scenario(d: Driver) -> None:
        assert d.provider.address == KILN.address
        await d.press("a")
        assert "the signing key changed" in d.text
        await d.press("A")
        assert {key.address for key in d.review.decisions.current} == {str(GAUGE.address)}
        # The first space drops the range. The second skips "keep", which none of these hashes allow.
        await d.press("g", "x", "G", "space", "space")
        decided = {decision for key, decision in d.review.decisions.current.items() if key.address == str(KILN.address)}
        assert decided == {Decision.UNDECIDED}
        assert "undecided: 7 hashes; “keep” skipped: hashes that fail the check" in d.text

    drive(change_app(), scenario, size=(80, 24))


def test_policy_change_banner_and_change_count_filter() -> None:
    async def scenario(d: Driver) -> None:
        assert (
            "✗ the policy .lockwarden.hcl changes together with the lock file (and 1 more, press i to see all)"
            in d.text
        )
        assert "  review the policy on its own first" in d.text
        assert "✗ approvals changed" in d.text
        y, line = next((y, line) for y, line in enumerate(d.lines) if "▲ new signer" in line)
        count = (line.index("▲ new signer"), y)
        await d.click(offset=count)
        await d.settle()
        assert d.state.filter.problems == ("change-new-signer",)
        assert "acme/gauge" not in d.text
        assert "tools/signal" in d.text
        await d.click(offset=count)
        await d.settle()
        assert not d.state.filter.active
        await d.press("i", "end")
        assert "· at origin/main the lock file was old" in d.text

    drive(change_app(build_change_store(problems=(POLICY_CHANGED, RENAMED))), scenario, size=(150, 36))


def test_base_picker_selects_and_clears_revision() -> None:
    runs = PreparedAudit(changed().audits, earlier=earlier())

    async def scenario(d: Driver) -> None:
        assert "against" not in d.lines[0]
        assert "Chg" not in d.text
        await d.press("v")
        assert "press b to choose" in d.lines[-1]
        await d.press("b")
        await d.settle()
        assert d.shows(BasePickerScreen)
        assert "HEAD  last commit (review uncommitted changes)" in d.text
        assert "origin/main  the default branch" in d.text
        assert "4fc4a99  2026-04-02  Bump<U+202E> providers [/b]" in d.text
        assert "review the whole lock file" not in d.text
        await d.press("j", "enter")
        await d.settle()
        assert d.app.session.base == BASE
        assert "✗ hashes swapped" in d.text
        assert len(runs.runs) == 2
        await d.press("b")
        await d.settle()
        await d.press("enter")
        await d.settle()
        assert (d.app.session.base, len(runs.runs)) == (BASE, 2), "the one in force is selected"
        await d.press("b")
        await d.settle()
        await d.press("home", "enter")
        await d.settle()
        assert d.app.session.base == ""
        assert "swapped" not in d.text

    drive(change_app(build_change_store(suggested=(SUGGESTED,), past=(PAST,)), against="", audit=runs), scenario)


def test_base_picker_uses_full_commit_id() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("b")
        await d.settle()
        await d.press("j", "enter")
        await d.settle()
        assert d.app.session.base == COMMIT
        assert f"against {COMMIT[:12]}  " in d.lines[0]
        assert d.text.count("new provider") >= 3, "the lock file was not there"

    drive(change_app(build_change_store(past=(PAST,), bases={COMMIT: None}), against=""), scenario)


def test_base_picker_reports_bad_revision_and_git_error() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.press("b")
        await d.settle()
        assert "This lock file has not been committed yet." in d.text
        await d.press("tab")
        await d.fill("nowhere")
        await d.press("enter")
        await d.settle()
        assert d.shows(ConfirmScreen)
        assert "there is no revision nowhere in this repository" in d.text
        await d.press("enter")
        assert d.app.session.base == ""
        store.refusal = ToolError("git cannot be run", hint="install git")
        await d.press("b")
        await d.settle()
        assert "✗ git cannot be run" in d.text
        assert "→ install git" in d.text
        await d.press("escape")
        assert d.shows(ReviewScreen)

    drive(change_app(store, against=""), scenario, size=(80, 24))


def test_invalid_policy_is_reported_with_line() -> None:
    async def scenario(d: Driver) -> None:
        assert "✗ Cannot load .lockwarden.hcl" in d.text
        assert "line 1" in d.text

    drive(
        change_app(build_change_store(policy=b'signing_key "ABCD" {\n  providers = ["*/*/*"]\n}\n')),
        scenario,
        size=(80, 24),
    )


def test_verdicts_and_top_finding_fit_small_terminals() -> None:
    async def scenario(d: Driver) -> None:
        for width, height in ((80, 24), (69, 24), (60, 20)):
            await d.pilot.resize_terminal(width, height)
            await d.settle()
            assert "against origin/main" in d.lines[0] or width < 80
            rows = [line for line in d.lines if " +   " in line]
            assert len(rows) >= 3
            assert "2.2.0 → 2.3.0" in d.text
            assert all("✗ unexplained  +  " in line for line in rows)
            summary = "\n".join(d.lines[1:3])
            assert "✗ signing key changed" in summary
            assert "…" not in summary.replace(" …", "")
            assert " f Fix  space Keep/drop  a Add new" in d.lines[-1]
            assert "w Write" in d.lines[-1] or width < 69
            assert "? Help  q Quit" in d.lines[-1]

    drive(change_app(), scenario, size=(100, 30))


def test_changed_providers_and_hashes_are_marked() -> None:
    drive(
        change_app(),
        check_v_toggles_unchanged_providers,
        check_added_and_removed_markers,
    )
