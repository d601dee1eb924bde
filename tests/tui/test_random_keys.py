"""Seeded random keys, sent without waiting for repaints while results arrive, never crash the TUI."""

import asyncio
import random
from collections import Counter
from collections.abc import Callable, Sequence
from unittest.mock import patch

import pytest
from fakes.audit_runner import PreparedAudit
from fakes.driver import Driver, app_of, drive
from fakes.lazy_rendering import set_rendering
from fakes.lock_files import every_verdict
from fakes.many_files import AUDITS, NULL_ENTRY, PerPathStore, files_app, join_entries, repository
from fakes.pull_request import change_app, changed, earlier
from textual.events import Key, Resize
from textual.geometry import Size

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.review.screen import ReviewScreen

KEYS = (
    *["escape"] * 9,
    *["enter"] * 5,
    *["space", "j", "y"] * 3,
    *("up", "down", "left", "right", "pageup", "pagedown", "home", "end", "tab", "shift+tab", "backspace"),
    *("question_mark", "slash", "f1", "ctrl+p"),
    *"aAbcdDeEfFgGhikKlLmMnNoOqrRstTuUvwwxXzZ",
)
DIALOG_KEYS = (
    *["escape"] * 6,
    *["ctrl+p"] * 3,
    *["enter", "pagedown", "slash"] * 2,
    *("pageup", "question_mark", "f1", "j", "k"),
)
"""Keys that open, search and close the palette and the help, whose messages can outlive their widgets."""
CHARACTERS = {"space": " ", "slash": "/", "question_mark": "?"}
SIZES = ((80, 24), (120, 40), (60, 20), (200, 50), (40, 12))
SECONDS_PER_RESULT = 0.1
RESIZE_CHANCE = 0.02


def open_one_file() -> LockwardenApp:
    return app_of(every_verdict(), audit=PreparedAudit(every_verdict().audits, delay=SECONDS_PER_RESULT))


def open_one_change() -> LockwardenApp:
    return change_app(audit=PreparedAudit(changed().audits, earlier=earlier(), delay=SECONDS_PER_RESULT))


def open_many_files() -> LockwardenApp:
    return files_app(repository(), audit=PreparedAudit(AUDITS, delay=SECONDS_PER_RESULT))


def open_many_changes() -> LockwardenApp:
    store = PerPathStore(dict.fromkeys(repository(), join_entries(NULL_ENTRY)))
    return files_app(repository(), audit=PreparedAudit(AUDITS, delay=SECONDS_PER_RESULT), keeper=store, base="main")


APPS = (open_one_change, open_many_changes, open_one_file, open_many_files)


def send_random_keys(
    app: LockwardenApp, *, seed: int, count: int, size: tuple[int, int], keys: Sequence[str] = KEYS
) -> Counter[str]:
    """Return how many keys were sent on each kind of screen, and how many during an audit."""
    generator = random.Random(seed)
    app.reaction_seconds = generator.choice((0, 0.05))  # Only a reaction time starts the timers that delay keys.
    sent: list[str] = []
    counts = Counter[str]()

    def choose_burst(d: Driver) -> list[str]:
        burst = generator.choices(keys, k=generator.randint(1, 5))
        if d.shows(ReviewScreen) and not app.files.progress.running and generator.random() < 0.5:
            return ["r", *burst]  # Keep results arriving.
        return burst

    def has_unread_keys() -> bool:
        return app.is_running and (app.message_queue_size > 0 or app.key_order.next_key is not None)

    async def scenario(d: Driver) -> None:
        with set_rendering(enabled=True):
            while len(sent) < count:
                for key in choose_burst(d)[: count - len(sent)]:
                    app.post_message(Key(key, key if len(key) == 1 else CHARACTERS.get(key)))
                    sent.append(key)
                    counts[type(app.screen).__name__] += 1
                    counts["during an audit"] += app.files.progress.running
                if generator.random() < RESIZE_CHANCE:
                    new_size = Size(*generator.choice(SIZES))
                    app.post_message(Resize(new_size, new_size))
                # Let the app take the keys from its queue, but not wait for its widgets to handle them.
                while has_unread_keys():  # noqa: ASYNC110 - the queue has no event
                    await asyncio.sleep(0)
                await asyncio.sleep(generator.choice((0, 0, 0.001, 0.02)))
                assert app.is_running, (app.crash_reason, sent[-30:])
                if show_internal_error.called:
                    raise AssertionError(sent[-30:]) from show_internal_error.call_args.args[0]
            await d.handled()

    with patch.object(app.quitter, "_start"), patch.object(app, "show_internal_error") as show_internal_error:
        drive(app, scenario, size=size, settled=False)
    assert not show_internal_error.called
    assert not app.crash_reason
    return counts


@pytest.mark.parametrize("open_app", APPS[:2])
def test_random_keys_do_not_crash(open_app: Callable[[], LockwardenApp]) -> None:
    counts = send_random_keys(open_app(), seed=APPS.index(open_app), count=80, size=(80, 24))
    assert counts["during an audit"]


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.thorough) for seed in (0, *range(2, 16)))])
def test_random_keys_in_the_palette_and_help_do_not_crash(seed: int) -> None:
    counts = send_random_keys(open_one_file(), seed=seed, count=120, size=(60, 20), keys=DIALOG_KEYS)
    assert counts["ReviewPalette"]


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(1, 40))])
def test_many_random_keys_do_not_crash(seed: int) -> None:
    """Sends 20,000 keys in all, to every pair of app and size. Run with `-s` to see where they went."""
    counts = send_random_keys(APPS[seed % len(APPS)](), seed=seed, count=500, size=SIZES[seed % len(SIZES)])
    print(dict(counts))
    assert counts["during an audit"]
