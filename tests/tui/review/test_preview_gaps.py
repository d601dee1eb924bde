"""A preview puts an empty line between two edits, unless that would hide a fact."""

import re

from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, drive
from fakes.lock_files import PLANTED
from fakes.many_files import files_app, join_entries
from fakes.repositories import AUDITS, OTHERS, WIDGET, entry, lock_path

RELEASES = (*OTHERS, WIDGET)


def read_summary(d: Driver) -> str:
    """Return the labels of the facts above the diff, with a bar for each gap between them."""
    above_diff = d.text.partition("╭")[0]
    labels = re.findall(r"^ (Edit|Signer|Hashes|and| +$)", above_diff, re.MULTILINE)
    return " ".join(label.strip() or "|" for label in labels).strip(" |")


def test_edits_are_separated_where_there_is_room() -> None:
    files = {lock_path("app"): join_entries(*(entry(item, PLANTED) for item in RELEASES))}

    async def scenario(d: Driver) -> None:
        for item in RELEASES:
            await d.select(item.address)
            await d.press("space")
        await d.press("w")
        await d.settle()
        assert read_summary(d) == "Edit Signer Hashes | Edit Signer Hashes | Edit Signer Hashes"

        await d.pilot.resize_terminal(80, 15)
        await d.settle()
        assert read_summary(d) == "Edit Signer Hashes Edit Edit"

    drive(files_app(files, audit=PreparedAudit(AUDITS)), scenario, size=(120, 40))
