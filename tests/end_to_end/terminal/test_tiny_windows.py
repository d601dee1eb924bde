"""Every screen survives a window that shrinks to one cell and grows again, as a tmux pane can."""

import random

import pytest
from builders.thorough import THOROUGH
from end_to_end.support.tui.hint_following import confirm
from end_to_end.support.tui.writers import WRITERS, clean, planted, take_steps
from fakes.lazy_rendering import set_rendering

from lockwarden.tui.review.screen import ReviewScreen

ROUNDS = 8 if THOROUGH else 1
WRITERS_WITH_OWN_SCREENS = (
    "decisions",
    "upgrade",
    "restore",
    "conflict",
    "pin",
    "deny a version",
    "approve a hash",
    "approve a mirror",
    "lock modules",
)
WALKS = {name: (WRITERS[name].prepare, WRITERS[name].steps) for name in WRITERS_WITH_OWN_SCREENS} | {
    "tabs": (planted, ("n", "d", "K", "p")),
    "details": (planted, ("n", "right", "enter")),
    "help": (clean, ("question_mark", "escape", "ctrl+p")),
    "sources and export": (clean, ("s", "escape", "E")),
    "base and branches": (clean, ("b", "escape", "P")),
    "commit": (planted, ("f", confirm, "S", "e")),
    "quit": (planted, ("n", "space", "q")),
}


def choose_sizes(generator):
    """A narrow pane, a flat one, and a single cell."""
    for _ in range(ROUNDS):
        yield generator.randint(2, 20), generator.randint(10, 40)
        yield generator.randint(20, 130), generator.randint(1, 8)
    yield 10, 24
    yield 1, 1


@pytest.mark.parametrize("name", WALKS)
def test_screens_survive_any_size(project, monkeypatch, name):
    prepare, steps = WALKS[name]
    generator, errors = random.Random(name), []

    async def scenario(d):
        monkeypatch.setattr(d.app, "show_internal_error", lambda error, **_: errors.append(error))
        original = d.app.size
        for step in steps:
            await take_steps(d, [step])
            await d.settle()
            if d.shows(ReviewScreen) and name != "tabs":
                continue  # That walk resizes the main screen.
            with set_rendering(enabled=True):
                for size in (*choose_sizes(generator), original):
                    await d.pilot.resize_terminal(*size)
                    await d.handled()
            assert d.text.strip()

    prepare(project)(scenario)
    assert not errors
