"""Keep a program's output on the screen until the user has read it. Use this only while the app is suspended."""

import asyncio
import sys
from contextlib import suppress

from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.terminal.driver import discard_unread_input


async def wait_for_enter(message: str) -> None:
    """A thread that read the line could not be cancelled, so a signal would not end the program."""
    keyboard, screen = sys.__stdin__, sys.__stderr__
    if keyboard is None or screen is None or not keyboard.isatty():
        return
    loop, has_line = asyncio.get_running_loop(), asyncio.Event()
    discard_unread_input()
    with suppress(OSError):  # The terminal may have been disconnected.
        screen.write(f"\nlockwarden: {escape_controls(message)}\nPress Enter to return to the TUI. ")
        screen.flush()
        loop.add_reader(keyboard, has_line.set)
        try:
            await has_line.wait()
        finally:
            loop.remove_reader(keyboard)
    discard_unread_input()
