"""Command registration."""

from lockwarden.cli.main import lockwarden


def test_commands_are_registered_under_their_names() -> None:
    assert {name: command.name for name, command in lockwarden.commands.items()} == {
        name: name for name in lockwarden.commands
    }
    assert len(lockwarden.commands) == len(set(lockwarden.commands)) > 20


def test_every_command_has_one_color_option() -> None:
    for name, command in lockwarden.commands.items():
        assert [param.name for param in command.params].count("color") == 1, name
