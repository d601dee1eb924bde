"""Recording approvals in the TUI, and their effect on the review."""

import threading
from unittest.mock import patch

from fakes.driver import Driver, drive
from fakes.lock_files import MADE_UP
from fakes.pull_request import ANVIL, GAUGE, KILN, UNPUBLISHED_H1, build_change_store, change_app, record
from textual.widgets import Input

from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.tui.render import styles as looks
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.approval import ApprovalScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen


def count_blocking(review: Review) -> int:
    return sum(row.is_blocking for provider in review.providers for row in provider.rows)


def test_approval_is_validated_written_and_applied() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.select_hash(ANVIL.address)
        assert d.row.hash == MADE_UP
        before = count_blocking(d.review)
        await d.press("R")
        await d.reach(ApprovalScreen)
        await d.settle()
        assert MADE_UP.text in d.text
        await d.press("enter")
        assert "enter a reason" in d.text
        await d.fill("built by us")
        await d.press("tab")
        await d.fill("2026-13-01")
        await d.press("enter")
        assert "enter the date as YYYY-MM-DD" in d.text
        await d.fill("2026-05-31")
        await d.press("enter")
        assert "in the past (today is 2026-06-01 in UTC)" in d.text
        await d.fill("2026-12-31")
        await d.press("enter")
        await d.reach(FileDiffScreen)
        assert f'hashes  = ["{MADE_UP.text}"]' in d.text
        assert not store.approvals
        await d.press("right", "enter")
        await d.settle()
        for part in ('by      = "Ada Example <ada@example.test>"', 'verdict = "unexplained"', "2026-12-31"):
            assert part in store.approvals.decode()
        assert "signed_by" not in store.approvals.decode()
        assert d.provider.has_failed, "the cursor moves to an open problem"
        await d.select_hash(ANVIL.address, MADE_UP)
        assert looks.describe_row_verdict(d.row)[1] == "approved"
        assert count_blocking(d.review) == before - 1
        assert "Ada Example <ada@example.test> on 2026-06-01" in d.detail
        assert not d.review.get_provider(ANVIL.address).has_failed
        for _ in range(12):
            await d.press("n")
            assert d.row.hash != MADE_UP, "an approved hash is not a problem"

    drive(change_app(store), scenario)


def test_approval_in_signed_file_prompts_to_sign_again() -> None:
    store = build_change_store(approvals=b"document {\n  serial = 3\n}\n")

    async def scenario(d: Driver) -> None:
        await d.select_hash(ANVIL.address)
        await d.press("R")
        await d.reach(ApprovalScreen)
        await d.settle()
        await d.fill("built by us")
        await d.press("enter")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert MADE_UP.text in store.approvals.decode()
        assert "re-sign the file with `approve-sign`" in d.text

    drive(change_app(store), scenario)


def test_review_passes_when_all_findings_are_approved() -> None:
    store = build_change_store(policy=b"", approvals=record(ANVIL, MADE_UP) + record(GAUGE, UNPUBLISHED_H1))

    async def scenario(d: Driver) -> None:
        assert "Passed" in d.text
        assert "2 approved hashes" in d.lines[0]
        await d.apply_filter("verdict:approved")
        assert set(d.listed) == {ANVIL.address, GAUGE.address}
        await d.press("l", "enter")
        assert "✓ approved by Ada" in d.text

    drive(change_app(store, against=""), scenario)


def test_approval_requires_single_finding_and_author() -> None:
    store = build_change_store(who="")

    async def scenario(d: Driver) -> None:
        # Mark a range of hashes in a provider whose signing key changed.
        await d.select_hash(KILN.address)
        await d.press("x", "j", "R")
        assert "must be approved one at a time" in d.message
        await d.press("x")
        await d.select_hash(ANVIL.address)
        await d.press("j", "R")
        assert "needs no approval" in d.message
        assert d.shows(ReviewScreen)
        await d.press("k", "R")
        await d.settle()
        assert d.shows(ApprovalScreen)
        assert "Enter your name for the approval" in d.prose
        assert "user.name" in d.prose
        await d.press("enter")
        await d.fill("built by us")
        await d.press("enter")
        assert "enter your name" in d.text
        assert "built by us" in d.text
        await d.fill("Ada \u202eExample")
        await d.press("enter", "enter")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert 'by      = "Ada <U+202E>Example"' in store.approvals.decode()

    drive(change_app(store), scenario)


def test_form_receives_input_during_identity_lookup() -> None:
    store, ready = build_change_store(), threading.Event()

    def slow(_: LockFile) -> str:
        assert ready.wait(30)
        return "Ada Example <ada@example.test>"

    async def scenario(d: Driver) -> None:
        await d.select_hash(ANVIL.address)
        await d.press("R", *"Asw", "enter")
        assert d.shows(ApprovalScreen)
        assert d.screen.query_one("#reason", Input).value == "Asw"
        assert not d.review.decisions.current
        ready.set()
        await d.reach(FileDiffScreen)
        assert 'reason  = "Asw"' in d.text

    with patch.object(store, "get_identity", slow):
        drive(change_app(store), scenario)


def test_approving_hash_does_not_approve_changed_key() -> None:
    store = build_change_store()

    async def scenario(d: Driver) -> None:
        await d.select_hash(KILN.address)
        await d.press("enter", "R")
        await d.settle()
        assert "The signing key has changed. Approving hashes does not approve the new key." in d.text
        await d.fill("x")
        await d.press("enter")
        await d.reach(FileDiffScreen)
        await d.press("right", "enter")
        await d.settle()
        assert d.review.get_provider(KILN.address).approved_count == 1
        assert d.review.get_provider(KILN.address).key_changed
        assert d.review.get_provider(KILN.address).has_failed
        assert b"signed_by" not in store.approvals, "no signature counted"

    drive(change_app(store), scenario, size=(100, 40))


def test_text_that_follows_a_tab_at_once_reaches_the_next_field() -> None:
    async def scenario(d: Driver) -> None:
        await d.select_hash(ANVIL.address)
        await d.press("R")
        d.hit(*"ours", "tab", "tab", *"dist", "shift+tab", *"2099")
        await d.settle()
        values = [d.screen.query_one(f"#{name}", Input).value for name in ("reason", "until", "own-build")]
        assert values == ["ours", "2099", "dist"]

    drive(change_app(build_change_store()), scenario)


def test_hash_is_approved_only_if_it_is_the_named_build(tmp_path) -> None:
    for name in ("other", "same"):
        (tmp_path / name).mkdir()

    async def scenario(d: Driver) -> None:
        await d.select_hash(ANVIL.address)
        archive = f"terraform-provider-{ANVIL.address.type}_{d.provider.entry.version}_plan9_arm.zip"
        for name in ("other", "same"):
            (tmp_path / name / archive).touch()
        await d.press("R")
        await d.fill("built by us")
        await d.press("tab", "tab")
        await d.fill(str(tmp_path / "other"))
        await d.settle()
        await d.press("enter")
        await d.until_shown("approve only hashes of your build")
        await d.fill(str(tmp_path / "same"))
        await d.settle()
        await d.until_shown("same as your build")
        await d.press("enter")
        await d.reach(FileDiffScreen)

    def hash_archive(path, _):
        return MADE_UP if path.parent.name == "same" else UNPUBLISHED_H1

    with patch("lockwarden.core.commands.mirrors.own_archives._hash", hash_archive):
        drive(change_app(build_change_store()), scenario)
