"""Render hints for the TUI, naming the keys that the user has configured."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from string import Formatter
from types import MappingProxyType
from typing import Final, Protocol, runtime_checkable

from textual.keys import format_key

from lockwarden.core.reports.model.editing_commands import prefix_edits
from lockwarden.core.values import Action, Hint
from lockwarden.tui.render.hint_templates import TEMPLATES

KEYS: Final[Mapping[str, tuple[str, str]]] = MappingProxyType(
    {
        "accept": ("review.accept", "a"),
        "accept all": ("review.accept_all", "A"),
        "decide": ("review.decide", "space"),
        "fetch modules": ("review.fetch_modules", "F"),
        "fix": ("review.fix", "f"),
        "write": ("review.write", "w"),
        "commit": ("review.commit", "S"),
        "sources": ("review.sources", "s"),
        "resolve": ("review.resolve", "m"),
        "keys": ("review.keys", "K"),
        "trust key": ("keys.trust", "t"),
        "pin": ("review.trust", "t"),
        "close key tab": ("keys.close", "escape"),
        "approve package": ("review.approve_package", "C"),
        "diff": ("review.diff", "d"),
        "platforms": ("review.coverage", "c"),
        "hashes tab": ("review.tab_hashes", "1"),
        "diff tab": ("review.tab_diff", "2"),
        "key tab": ("review.tab_key", "3"),
        "platforms tab": ("review.tab_platforms", "4"),
        "versions": ("review.versions", "u"),
        "restore": ("review.restore", "U"),
        "deny key": ("keys.deny", "X"),
        "deny version": ("review.deny", "X"),
        "record": ("review.record", "R"),
        "next": ("review.finding", "n"),
        "modules": ("review.modules", "M"),
        "rerun": ("review.ask_again", "r"),
        "base": ("review.base", "b"),
        "compare branch": ("review.compare_branch", "B"),
        "browse": ("review.browse", "o"),
        "builds": ("review.builds", "p"),
        "open": ("review.detail", "enter"),
        "about": ("review.about", "i"),
        "undo": ("review.undo", "z"),
        "back": ("review.back", "escape"),
        "quit": ("review.leave", "q"),
        "right": ("review.pane_right", "right,l"),
        "query modules": ("modules.ask", "r"),
        "modules back": ("modules.back", "escape"),
        "accept module": ("modules.accept", "a"),
        "module diff": ("modules.diff", "d"),
        "pin module": ("modules.pin", "p"),
        "with origin": ("review.with_origin", "O"),
        "compare mirror": ("sources.approve_mirror", "a"),
        "run sources": ("sources.run", "r"),
        "approve mirror": ("mirror.approve", "a"),
        "select package": ("mirror.select", "space"),
        "select all packages": ("mirror.select_repackaged", "A"),
        "mirror diff": ("mirror.diff", "d"),
        "edit mirror": ("mirror.edit", "i"),
        "save mirror": ("mirror.save_source", "p"),
        "save url": ("mirror.save_url", "u"),
        "switch version": ("resolving.take", "space"),
        "reload conflict": ("resolving.read_again", "r"),
        "write resolved": ("resolving.write", "w"),
        "resolving back": ("resolving.close", "escape,q"),
    }
)
"""The binding ID and default key for each placeholder."""
_ARROWS: Final = frozenset({"left", "right", "up", "down"})
_KEY_LABELS: Final = MappingProxyType({"enter": "enter"})
"""Keys that are spelled differently in messages than in the footer."""
_PLACEHOLDER: Final = re.compile(f"⟨({'|'.join(KEYS)})⟩")
_keymap: Final[ContextVar[Mapping[str, str]]] = ContextVar("keymap", default=MappingProxyType({}))
"""The user's key overrides for the running app."""
_switch_command: Final[ContextVar[str]] = ContextVar("switch_command", default="")
"""Set if the running app shows a branch that is not checked out."""
_screen: Final[ContextVar[object]] = ContextVar("screen", default=None)
"""The screen for which text is being rendered."""
_WAYS_TO_SCREENS: Final = {
    "review": "go back to the review",
    "modules": "open the list of modules",
    "resolving": "open the merge conflict",
}
_NEED_SUBJECT: Final = frozenset({Action.DENY_VERSION, Action.PIN_KEY, Action.UPGRADE})
"""On another screen, the same key could act on another signing key or version."""


@runtime_checkable
class HasKeys(Protocol):
    def has_key(self, name: str) -> bool: ...


@contextmanager
def use_keys_of(screen: object) -> Iterator[None]:
    """Within this block, hints name only keys that the screen has."""
    token = _screen.set(screen)
    try:
        yield
    finally:
        _screen.reset(token)


def render_hint_text(text: str) -> str:
    """Return the TUI text of a `Hint` or another string."""
    return prefix_edits(_name_keys(text), _switch_command.get())


def _name_keys(text: str) -> str:
    if not isinstance(text, Hint):
        return text
    if text.action is None:
        return "".join(map(_name_keys, text.parts)) or str(text)

    template, screen = TEMPLATES[text.action], _screen.get()
    for key in list_keys(template):
        if not isinstance(screen, HasKeys) or screen.has_key(key):
            continue
        if text.action in _NEED_SUBJECT:
            return str(text)
        binding_id, _ = KEYS[key]
        template = template.replace(f"press ⟨{key}⟩", _WAYS_TO_SCREENS[binding_id.partition(".")[0]])
    if text[:1].isupper():
        template = template[0].upper() + template[1:]

    # Keys and arguments are substituted separately, because either can contain the other's delimiters.
    return "".join(
        expand_keys(literal) + (text.arguments[name] if name else "")
        for literal, name, _, _ in Formatter().parse(template)
    )


def list_keys(template: str) -> tuple[str, ...]:
    """Return the names of a template's placeholders."""
    return tuple(_PLACEHOLDER.findall(template))


def list_hint_keys(text: str) -> tuple[str, ...]:
    """Return the names of the placeholders in a hint's TUI text."""
    if not isinstance(text, Hint):
        return ()
    if text.action is not None:
        return list_keys(TEMPLATES[text.action])
    return tuple(key for part in text.parts for key in list_hint_keys(part))


def set_hint_keymap(keymap: Mapping[str, str]) -> None:
    """Set the keymap for the current context and any tasks started from it."""
    _keymap.set(keymap)


def set_hint_switch_command(command: str) -> None:
    """Like `set_hint_keymap`, for the command that must precede each command that edits files."""
    _switch_command.set(command)


def expand_keys(template: str) -> str:
    """Replace placeholders such as ⟨undo⟩ with the configured keys. The template must be trusted text."""
    return _PLACEHOLDER.sub(_format_placeholder, template)


def get_configured_keys(name: str) -> list[str]:
    binding_id, default = KEYS[name]
    return [key.strip() for key in _keymap.get().get(binding_id, default).split(",")]


def _format_placeholder(match: re.Match[str]) -> str:
    keys = get_configured_keys(match[1])
    # Prefer a letter, because an arrow could be mistaken for the hint glyph.
    preferred = next((candidate for candidate in keys if candidate not in _ARROWS), keys[0])
    modifiers, plus, key = preferred.rpartition("+") if preferred != "+" else ("", "", preferred)
    return f"{modifiers}{plus}".replace("ctrl+", "^") + _KEY_LABELS.get(key, format_key(key))
