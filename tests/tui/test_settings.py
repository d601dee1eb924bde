"""User settings for key bindings, columns and the theme."""

from contextvars import copy_context

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from msgspec.structs import replace

from lockwarden.core.review.model.decisions import Decision
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.input.keymap import validate_keymap
from lockwarden.tui.state.ports import Appearance

DARK = Appearance(theme="lockwarden-dark")


def test_custom_keys_and_columns_are_applied() -> None:
    async def scenario(d: Driver) -> None:
        assert "f2 Keep or drop" in d.lines[-1]
        await d.press("space")
        assert not d.review.decisions.current
        await d.press("f2")
        assert d.decision is Decision.DROP
        assert "Signed by" not in d.text
        assert "Listed" not in d.text
        assert "Platform" in d.text
        assert d.row.hash.text[:40] in d.text

    appearance = replace(DARK, keymap={"review.decide": "f2"}, columns=("platform",))
    drive(app_of(every_verdict(), look=appearance), scenario, size=(110, 36))


def test_hints_and_other_screens_use_custom_keys() -> None:
    async def scenario(d: Driver) -> None:
        assert "Press f2 to drop the selected hash" in d.detail
        await d.press("i", "f2")
        assert "no hash is shown here; go back, select a hash and press f4" in d.prose
        await d.press("escape", "l", "f4", "space")
        assert not d.review.decisions.current
        await d.press("f2")
        assert d.decision is Decision.DROP
        await d.press("escape", "f1", "slash", *"fit", "enter")
        assert "do not fit in the column; press f4 to see them" in d.prose

    keys = {"review.decide": "f2", "review.detail": "f4", "review.pane_left": "left,u"}
    # Use a copied context so that the keymap does not leak into other tests.
    copy_context().run(lambda: drive(app_of(every_verdict(), look=replace(DARK, keymap=keys)), scenario, size=(60, 20)))


def test_theme_is_saved_only_when_changed() -> None:
    app, saved = app_of(every_verdict()), []

    def save_theme(name: str) -> str:
        saved.append(name)
        return "also the next time"

    async def scenario(d: Driver) -> None:
        d.app.setup = replace(d.app.setup, save_theme=save_theme)
        await d.settle()
        assert saved == []
        for theme in ("lockwarden-light", "lockwarden-dark"):
            d.app.theme = theme
            await d.settle()
        assert saved == ["lockwarden-light", "lockwarden-dark"]
        assert "lockwarden-dark: also the next time" in d.message

    drive(app, scenario)
    assert isinstance(app, LockwardenApp)


def test_key_of_a_new_action_stays_with_the_user_and_a_message_expires() -> None:
    async def scenario(d: Driver) -> None:
        await d.press("u")
        assert d.decision is Decision.DROP
        assert d.message

        d.app.message_seconds = 0.01
        await d.press("z")
        await d.until(lambda: not d.message)

    appearance = replace(DARK, keymap=validate_keymap({"review.decide": "u", "review.edit": "X", "keys.trust": "T"}))
    copy_context().run(lambda: drive(app_of(every_verdict(), look=appearance), scenario))
