"""Command registration."""

from __future__ import annotations

from lockwarden.cli.main import lockwarden


def test_every_name_leads_to_the_command_of_that_name() -> None:
    assert {name: command.name for name, command in lockwarden.commands.items()} == {
        name: name for name in lockwarden.commands
    }
    assert len(lockwarden.commands) == len(set(lockwarden.commands)) > 20


def test_every_command_has_color_once() -> None:
    for name, command in lockwarden.commands.items():
        assert [param.name for param in command.params].count("color") == 1, name
