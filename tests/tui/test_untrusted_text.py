"""Untrusted text is displayed literally, never interpreted as markup or escape sequences."""

import re
from pathlib import Path

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.hostile import hostile
from fakes.many_files import EDGE_ENTRY, files_app, join_entries

from lockwarden.tui import app
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.diff import DiffScreen
from lockwarden.tui.sources.screen import SourcesScreen

SIZES = [(60, 20), (120, 40), (80, 24)]
KEY_SEQUENCES = [
    (),
    ("l",),
    ("l", "enter"),
    ("i",),
    ("d",),
    ("K",),
    ("c",),
    ("s",),
    ("l", "j", "j", "space", "w"),
    ("d",),
]


def assert_inert(d: Driver) -> None:
    assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]", d.text)
    assert not [text for text, meta in d.segments if "@click" in meta]


@pytest.mark.parametrize("size", SIZES)
def test_hostile_text_is_inert_on_every_screen(size: tuple[int, int]) -> None:
    async def scenario(d: Driver) -> None:
        initial_state, seen = d.state, set()
        for keys in KEY_SEQUENCES:
            await d.press(*keys)
            await d.settle()
            assert_inert(d)
            seen.add(type(d.screen))
            while not d.shows(ReviewScreen):
                await d.press("escape")
            d.review_screen.navigate(initial_state)
        assert seen == {ReviewScreen, DetailScreen, SourcesScreen, DiffScreen}

    drive(app_of(hostile()), scenario, size=size)


def test_hostile_root_names_are_inert() -> None:
    names = ("[@click=app.quit]a[/]", "b\x1b]0;owned\x07", "c\u202e")
    files = {Path(name, ".terraform.lock.hcl"): join_entries(EDGE_ENTRY) for name in names}

    async def scenario(d: Driver) -> None:
        for key in ("z", "enter", "j", "j", "space", "d", "L", "j", "i", "escape", "D", "escape", "w"):
            await d.press(key)
            assert_inert(d)
        assert d.shows(DiffScreen)

    drive(files_app(files), scenario, size=(80, 24))


def test_control_characters_and_markup_are_shown_literally() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("i")
        for expected in (
            "<U+001B>]0;owned<U+0007>",
            "<U+202E>",
            "[@click=app.quit]click[/]",
            "linux[amd64]",
            "<U+009B>",
        ):
            assert expected in d.text

    drive(app_of(hostile()), scenario, size=(160, 90))


def test_screenshot_of_hostile_text_is_valid_svg() -> None:
    import xml.etree.ElementTree as ET

    async def scenario(d: Driver) -> None:
        assert ET.fromstring(d.app.export_screenshot()).tag.endswith("svg")

    drive(app_of(hostile()), scenario)


def test_tui_does_not_use_markup_apis() -> None:
    tui = Path(app.__file__).parent
    forbidden = re.compile(
        r"from_markup\(|notify\(f\"|Text\.from_markup|markup=True|escape\(|Markdown\(|highlight_regex"
    )
    violations = [
        f"{path.name}:{number}"
        for path in sorted(tui.rglob("*.py"))
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if forbidden.search(line)
    ]
    assert not violations


def test_static_widgets_disable_markup() -> None:
    tui = Path(app.__file__).parent
    violations = [
        f"{path.name}:{number}"
        for path in sorted(tui.rglob("*.py"))
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if re.search(r"\bStatic\((?!.*markup=False)(?=.)", line) and "class " not in line
    ]
    assert not violations
