"""Help availability, search and glossary completeness."""

import importlib
import pkgutil
import re
from collections.abc import Iterable, Iterator
from typing import Any, Final

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from textual.screen import Screen
from textual.widgets import Input

from lockwarden import tui
from lockwarden.tui.render import glossary
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.hint_keys import HintKeysScreen
from lockwarden.tui.screens.lifecycle import GuardedDialog, GuardedScreen

SCREENS: Final = (
    ((), "Navigation"),
    (("l", "enter"), "Copy the full hash to the clipboard"),
    (("s",), "Remove the selected source"),
    (("b",), "Keep the current base revision"),
    (("R",), "Cancel the approval"),
    (("space", "w"), "Go back without writing"),
    (("q",), "Close this dialog"),
)
"""The keys that open each screen, and text expected in its help."""


async def check_f1_toggles_help(d: Driver) -> None:
    review = d.screen
    for keys, expected in SCREENS:
        await d.press(*keys)
        if keys:
            await d.until(lambda: d.screen is not review)
        previous = d.screen
        await d.press("f1")
        assert d.shows(HelpScreen)
        assert expected in d.prose
        await d.press("f1")
        assert d.screen is previous
        await d.press(*(["escape"] if keys else []))
        await d.until(lambda: d.screen is review)


async def check_help_search(d: Driver) -> None:
    await d.press("question_mark")
    d.hit("slash", *"package mismatchjq")  # typed before the input mounts; j and q are bound keys
    await d.until(lambda: isinstance(d.screen.focused, Input))
    await d.handled()
    assert isinstance(d.screen.focused, Input)
    assert d.screen.focused.value == "package mismatchjq"
    await d.fill("package mismatch")
    assert "package mismatch" in d.prose
    assert "3/5 platforms hashed" not in d.prose
    assert "Keep, add or drop the selected hashes" not in d.prose
    await d.press("enter", "escape")
    assert d.shows(HelpScreen)
    assert "Keep, add or drop the selected hashes" in d.prose
    await d.press("slash")
    await d.fill("xyzzy")
    assert "No matches." in d.prose
    await d.press("escape", "escape")
    assert d.shows(ReviewScreen)


def test_next_and_previous_problem_are_listed_together() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("question_mark")
        assert re.search(r"Go to the next finding\s+N\s+Go to the previous finding", d.prose)

    drive(app_of(every_verdict()), scenario)


def iter_screen_classes() -> Iterator[type[Screen[Any]]]:
    for module in pkgutil.walk_packages(tui.__path__, f"{tui.__name__}."):
        for cls in vars(importlib.import_module(module.name)).values():
            if isinstance(cls, type) and issubclass(cls, Screen) and cls.__module__.endswith(module.name):
                yield cls


def test_every_screen_binds_f1() -> None:
    classes = {
        cls
        for cls in iter_screen_classes()
        if cls not in {BaseScreen, GuardedDialog, GuardedScreen, HelpScreen, HintKeysScreen}
    }
    keys = {
        cls: {
            key for base in cls.__mro__ for binding in vars(base).get("BINDINGS", ()) for key in binding.key.split(",")
        }
        for cls in classes
    }
    assert len(classes) > 15
    assert [cls.__name__ for cls in classes if "f1" not in keys[cls]] == []


def iter_displayed_terms() -> Iterable[str]:
    yield from (getattr(term, "label", str(term)) for table in TABLES for term in type(next(iter(table))))
    yield from (
        "manifest",
        "not a package",
        "retries",
        "unknown",
        "package mismatch",
        "registry h1 mismatch",
        "waiting",
    )


TABLES = (
    glossary.DECISIONS,
    glossary.OUTCOMES,
    glossary.SOURCES,
    glossary.SUMMARIES,
    glossary.SIGNATURES,
    glossary.KEYS,
    glossary.COVERAGE,
    glossary.PINNING,
    glossary.INSTALLED,
)


def test_glossary_defines_every_displayed_term() -> None:
    definitions = {term: text for _, entries in glossary.iter_glossary_sections() for term, text in entries}
    assert [word for word in iter_displayed_terms() if not definitions.get(word)] == []


def test_help_navigation_and_search() -> None:
    drive(
        app_of(every_verdict()),
        check_f1_toggles_help,
        check_help_search,
    )
