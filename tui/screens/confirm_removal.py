"""Ask for a second confirmation before a write disables package verification."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from textual.screen import Screen

from lockwarden.core.review.editing.write_warnings import WriteWarning, stripped
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.render.text import shorten
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen

_NAME = 40
"""The dialog text shows the provider's full name."""


def once_stripping_is_confirmed(
    below: Screen[None], warnings: Iterable[WriteWarning], go_on: Callable[[], object]
) -> None:
    """Call `proceed`, prompting first if the write would leave a provider unprotected."""
    dialog = _question(tuple(warnings))
    if dialog is None:
        go_on()
        return

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            go_on()

    below.app.push_screen(ConfirmScreen(dialog), on_dismiss)


def _question(warnings: tuple[WriteWarning, ...]) -> Confirmation | None:
    """Return a dialog naming the unprotected providers, or None if there are none."""
    names = [provider_name(address) for address in stripped(warnings)]
    if not names:
        return None
    subject = shorten(names[0], _NAME) if len(names) == 1 else counted(len(names), "provider")
    rows = ((f"{provider_name(warning.provider)}: {warning.text}", "") for warning in warnings if warning.strips)
    return Confirmation(
        title=f"Remove checksum protection from {subject}?",
        rows=(*rows, ("Anyone who can modify a source would then control which package is installed.", "")),
        safe="Cancel",
        risky=f"Write {subject} without protection",
    )
