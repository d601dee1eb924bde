"""Ask for a second confirmation before a write disables package verification."""

from collections.abc import Callable, Iterable

from textual.screen import Screen

from lockwarden.core.review.editing.write_warnings import WriteWarning, list_unprotected_providers
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import shorten
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen

_TITLE_NAME_WIDTH = 40
"""The dialog text shows the provider's full name."""


def confirm_protection_removal(
    screen: Screen[None], warnings: Iterable[WriteWarning], proceed: Callable[[], object]
) -> None:
    """Call `proceed`, prompting first if the write would leave a provider unprotected."""
    dialog = _build_confirmation(tuple(warnings))
    if dialog is None:
        proceed()
        return

    def on_dismiss(confirmed: bool | None) -> None:
        if confirmed:
            proceed()

    screen.app.push_screen(ConfirmScreen(dialog), on_dismiss)


def _build_confirmation(warnings: tuple[WriteWarning, ...]) -> Confirmation | None:
    """Return a dialog naming the unprotected providers, or None if there are none."""
    names = [format_provider_name(address) for address in list_unprotected_providers(warnings)]
    if not names:
        return None
    subject = shorten(names[0], _TITLE_NAME_WIDTH) if len(names) == 1 else format_count(len(names), "provider")
    rows = (
        (f"{format_provider_name(warning.provider)}: {warning.text}", "")
        for warning in warnings
        if warning.removes_protection
    )
    return Confirmation(
        title=f"Remove checksum protection from {subject}?",
        rows=(
            *rows,
            ("Anyone who can modify the registry or a mirror would then control which package is installed.", ""),
        ),
        safe="Cancel",
        risky="Write unprotected",
    )
