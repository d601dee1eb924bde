"""The names in docs/public-names.txt keep working."""

import public_names
import pytest

from lockwarden.core.values.hints import Action, add_fix_arguments, suggest_fix, suggests

PROMISED = public_names.LIST.read_text(encoding="utf-8").splitlines()


def test_promised_names_and_parameters_still_exist() -> None:
    assert {line: reason for line in PROMISED if (reason := public_names.find_break(line))} == {}


def test_list_covers_the_whole_api() -> None:
    listed = [line for line in PROMISED if line.startswith(f"{public_names.API}:")]
    assert listed == public_names.describe_api(), "run: .venv/bin/python scripts/public_names.py"


@pytest.mark.parametrize(
    ("line", "is_break"),
    [
        ("hints:suggest_fix(purpose, arguments=)", False),
        ("hints:suggest_fix(purpose)", False),
        ("gone:suggest_fix(purpose)", True),
        ("hints:Action.GONE", True),
        ("hints:Action.FIX()", True),
        ("hints:suggest_fix(purpose, *, gone=)", True),
        ("hints:suggest_fix(arguments, purpose)", True),
        ("hints:suggest_fix(purpose=)", True),
        ("hints:suggest_fix()", True),
        ("platforms:Platform(os, arch)", False),
        ("platforms:Platform(os)", True),
        ("clients:ClientSettings(client=)", True),
    ],
)
def test_breaks_are_detected(line: str, is_break: bool) -> None:
    assert bool(public_names.find_break(f"lockwarden.core.values.{line}")) is is_break


def test_restored_hint_functions_work() -> None:
    hint = add_fix_arguments("first, " + suggest_fix("repair it"), "-r infra")
    assert hint == "first, " + suggest_fix("repair it", "-r infra")
    assert "`lockwarden fix -r infra`" in hint
    assert suggests(hint, Action.CREATE_LOCK_FILE)
