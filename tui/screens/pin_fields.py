"""The optional fields of a pin: the publisher's fingerprint, a reason and, if the registry lacks it, the key's file."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final, NamedTuple

from textual import events, on, work
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.message import Message
from textual.widgets import Input, Label, Static

from lockwarden.core.review.signers.key_use import KeyUse
from lockwarden.core.review.signers.stated_fingerprints import FingerprintMatch, compare_fingerprint
from lockwarden.core.review.verdicts.reasons import format_fingerprint
from lockwarden.core.system.typed_paths import split_typed_paths
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.widgets.line_input import TYPING_PAUSE_SECONDS, LineInput

_GOOD, _BAD, _UNFINISHED = "$text-success", "$text-error", "$text-warning"
_MATCHES: Final = {
    FingerprintMatch.NOT_STATED: ("", QUIET),
    FingerprintMatch.PRIMARY_KEY: ("✓ matches this key", _GOOD),
    FingerprintMatch.SIGNING_SUBKEY: ("✓ matches the subkey that made the signature", _GOOD),
    FingerprintMatch.DIFFERS: ("✗ differs from this key, so the key cannot be pinned", _BAD),
    FingerprintMatch.TOO_SHORT: ("! too short. Paste all 40 digits, because a key ID can be forged", _UNFINISHED),
    FingerprintMatch.NOT_HEXADECIMAL: ("! not a fingerprint. Paste only its hexadecimal digits", _UNFINISHED),
}


class SuppliedKey(NamedTuple):
    """The key in a file that signed a release whose registry has no key."""

    use: KeyUse
    keys: Mapping[str, bytes]
    """The file's content when it was verified, by fingerprint."""


type LoadKey = Callable[[Path], SuppliedKey]
"""Blocks and may raise LockwardenError."""


@dataclass(slots=True)
class PinForm:
    """The text of each field. The caller keeps it, so that going back loses nothing."""

    fingerprint: str = ""
    reason: str = ""
    key_file: str = ""
    supplied: SuppliedKey | None = None
    """The result for `key_file`."""


class _FingerprintInput(LineInput):
    def on_paste(self, event: events.Paste) -> None:
        """GnuPG and many websites break a fingerprint over two lines."""
        event.stop()
        event.prevent_default()
        self.replace(" ".join(event.text.split()), *self.selection)


class PinFields(Vertical):
    """Give it either the key, or the function that loads the key from a file."""

    DEFAULT_CSS = """
    PinFields { height: auto; }
    PinFields > Horizontal { height: 1; }
    PinFields Label { width: 13; color: $text-muted; }
    PinFields Input { width: 1fr; }
    PinFields > Static { height: auto; min-height: 1; padding: 0 0 0 13; }
    """

    class Submitted(Message):
        """The user has pressed enter, and no field is left to fill in."""

    def __init__(self, form: PinForm, key: KeyUse | LoadKey) -> None:
        super().__init__()
        self._form, self._key = form, key

    def compose(self) -> ComposeResult:
        form = self._form
        if not isinstance(self._key, KeyUse):
            with Horizontal():
                yield Label("Key file")
                yield LineInput(form.key_file, id="key-file", placeholder="the publisher's public key", compact=True)
            yield Static(id="key-status", markup=False)
        with Horizontal():
            yield Label("Fingerprint")
            hint = "optional: press tab, and paste it from the publisher"
            yield _FingerprintInput(form.fingerprint, id="fingerprint", placeholder=hint, compact=True)
        yield Static(id="match", markup=False)
        with Horizontal():
            yield Label("Reason")
            yield LineInput(form.reason, id="reason", placeholder="optional: how you confirmed the key", compact=True)

    def on_mount(self) -> None:
        for field in self.query(Input):
            field.cursor_blink = False
        self._form.supplied = None
        self._show_match()

    @property
    def _use(self) -> KeyUse | None:
        if isinstance(self._key, KeyUse):
            return self._key
        return None if self._form.supplied is None else self._form.supplied.use

    def confirm(self) -> bool:
        """Return whether the key may be pinned. If not, move the focus to the field that prevents it."""
        # The message about the last typed character may still be queued.
        self._read_fields()
        if self._use is None:
            if not self._form.key_file.strip():
                self._show("#key-status", render_plain("! enter the path of the key's file", _UNFINISHED))
            self.query_one("#key-file").focus()
            return False
        if not compare_fingerprint(self._form.fingerprint, self._use).allows_pin:
            self.query_one("#fingerprint").focus()
            return False
        return True

    @on(Input.Changed)
    def _handle_change(self, event: Input.Changed) -> None:
        event.stop()
        self._read_fields()
        if event.input.id == "key-file":
            self._load_key()

    def _read_fields(self) -> None:
        form = self._form
        values = {field.id: field.value for field in self.query(Input)}
        if values.get("key-file", "") != form.key_file:
            form.key_file, form.supplied = values["key-file"], None
        form.fingerprint, form.reason = values["fingerprint"], values["reason"]
        self._show_match()

    @on(Input.Submitted)
    def _handle_submit(self, event: Input.Submitted) -> None:
        """Enter in a filled field goes on to the next one, so that the user sees the result and can add a reason."""
        event.stop()
        if event.input.id != "reason" and event.value.strip():
            self.screen.focus_next(Input)
        else:
            self.post_message(self.Submitted())

    @work(group="key file", exclusive=True)
    async def _load_key(self) -> None:
        load, text = self._key, self._form.key_file
        if isinstance(load, KeyUse) or not text.strip():
            self._show("#key-status", Content(""))
            return
        self._show("#key-status", render_plain("verifying the signature with this key", QUIET))
        await asyncio.sleep(TYPING_PAUSE_SECONDS)
        try:
            supplied = await asyncio.to_thread(lambda: load(_require_one_path(text)))
        except LockwardenError as error:
            self._show("#key-status", render_plain(f"✗ {error.message}", _BAD))
            return
        if text != self._form.key_file:
            return
        self._form.supplied, key = supplied, supplied.use.key
        signed = render_plain(f"✓ signed by {format_fingerprint(key.fingerprint)}", _GOOD)
        owner = render_plain(f"  claimed owner: {next(iter(key.user_ids), 'none')}", QUIET)
        self._show("#key-status", Content("\n").join((signed, owner)))
        self._show_match()

    def _show_match(self) -> None:
        use = self._use
        match = FingerprintMatch.NOT_STATED if use is None else compare_fingerprint(self._form.fingerprint, use)
        self._show("#match", render_plain(*_MATCHES[match]))

    def _show(self, selector: str, text: Content) -> None:
        for widget in self.query(selector).results(Static):  # There is none while the dialog closes.
            widget.update(text)


def _require_one_path(text: str) -> Path:
    path, *others = split_typed_paths(text)
    if others:
        raise LockwardenError("enter the path of one file")
    return path
