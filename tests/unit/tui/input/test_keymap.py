"""Validation of custom key bindings."""

import re

import pytest

from lockwarden.core.audit.settings.user_settings import suggest_choice
from lockwarden.tui.input.keymap import KeymapError, validate_keymap
from lockwarden.tui.screens.bindings import BINDINGS_BY_ID


def test_keys_are_bound_by_action_id() -> None:
    assert validate_keymap({}) == {}
    assert validate_keymap({"review.write": "ctrl+s", "review.decide": "d , space", "review.diff": "w"}) == {
        "review.write": "ctrl+s",
        "review.decide": "d,space",
        "review.diff": "w",
    }
    assert validate_keymap({"review.filter": "?", "review.help": "f1,alt+h"})
    assert validate_keymap({"review.filter": ","}) == {"review.filter": "comma"}


def test_default_keys_do_not_conflict() -> None:
    assert validate_keymap({name: binding.key for name, binding in BINDINGS_BY_ID.items()})
    assert [name for name in BINDINGS_BY_ID if not re.fullmatch(r"[a-z]+\.[a-z_]+", name)] == []
    assert "resolving.take" in BINDINGS_BY_ID


@pytest.mark.parametrize(
    ("keymap", "entry", "message"),
    [
        ({"review.wirte": "x"}, "review.wirte", "unknown action"),
        ({"review.write": "nokey"}, "review.write", "unknown key “nokey”"),
        ({"review.write": "d,,"}, "review.write", "unknown key “”"),
        ({"review.write": "\x1b"}, "review.write", "unknown key “<U+001B>”"),
        ({"review.write": "space"}, "review.write", "space is already bound to review.decide"),
        ({"review.write": "x", "review.undo": "x"}, "review.write", "x is already bound to review.mark"),
        ({"review.write": "/"}, "review.write", "slash is already bound to review.filter"),
    ],
)
def test_invalid_keymap_names_the_entry(keymap: dict[str, str], entry: str, message: str) -> None:
    with pytest.raises(KeymapError) as caught:
        validate_keymap(keymap)
    assert caught.value.entry == entry
    assert caught.value.message.startswith(message)


@pytest.mark.parametrize(
    ("keymap", "suggestion"), [({"review.wirte": "x"}, "review.write"), ({"review.write": "spcae"}, "space")]
)
def test_typo_gets_suggestion(keymap: dict[str, str], suggestion: str) -> None:
    with pytest.raises(KeymapError) as caught:
        validate_keymap(keymap)
    assert suggest_choice(caught.value.token, caught.value.candidates) == f"did you mean {suggestion}?"


RELEASED_FILE_LIST_ACTIONS = (
    "open releases objection filter changes_only write diff drift sources ask_again edit "
    "fix export with_origin fetch_modules resolve modules previous back help leave"
)


@pytest.mark.parametrize("action", RELEASED_FILE_LIST_ACTIONS.split())
def test_file_list_setting_adds_its_key_to_the_review_action(action: str) -> None:
    renamed = {"open": "detail", "releases": "files", "objection": "finding"}
    name = f"review.{renamed.get(action, action)}"

    assert validate_keymap({f"files.{action}": "f9"}) == {name: f"{BINDINGS_BY_ID[name].key},f9"}


def test_file_list_setting_never_takes_a_key_from_the_review() -> None:
    assert validate_keymap({"files.write": "space"}) == {}
    assert validate_keymap({"files.write": "f9", "review.undo": "f9"}) == {"review.undo": "f9"}
    assert validate_keymap({"files.write": "f9", "review.write": "f8"}) == {"review.write": "f8,f9"}
