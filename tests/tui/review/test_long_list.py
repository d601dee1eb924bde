"""The list of roots draws what is in view without waiting for the other rows."""

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.many_files import files_app, join_entries
from fakes.repositories import AUDITS, WIDGET, entry, lock_path

from lockwarden.tui.render import listing
from lockwarden.tui.review import review_list
from lockwarden.tui.review.review_list import ReviewList


def open_app():
    files = {lock_path(f"root{number:02}"): join_entries(entry(WIDGET)) for number in range(80)}
    return files_app(files, audit=PreparedAudit(AUDITS))


def test_jump_to_the_end_needs_no_batch(monkeypatch) -> None:
    monkeypatch.setattr(listing, "_BATCH_SIZE", 0)
    monkeypatch.setattr(review_list, "_BATCH_INTERVAL", 600)

    async def scenario(d: Driver) -> None:
        await d.press("L")
        await d.until_shown("root00", "root03")
        await d.press("G")
        await d.until_shown("root76", "root79")

    drive(open_app(), scenario, size=(120, 24))


def test_batches_fill_the_rows_that_scrolling_reaches(monkeypatch) -> None:
    monkeypatch.setattr(listing, "_BATCH_SIZE", 5)

    async def scenario(d: Driver) -> None:
        await d.press("L")
        await d.until_shown("root00")
        d.screen.query_one(ReviewList).scroll_to(y=55, animate=False)
        await d.until_shown("root56", "root60")

    drive(open_app(), scenario, size=(120, 24))
