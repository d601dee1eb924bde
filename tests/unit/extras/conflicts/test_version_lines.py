"""Which conflicts in a configuration file have only raised version constraints."""

import pytest

from lockwarden.core.extras.conflicts.version_lines import NeedsEditorError, is_raised, read_version_conflict

FILE = "terraform {{\n  required_providers {{\n{}  }}\n}}\n"


def declare(widget: str, gauge: str = "1.0.0") -> str:
    versions = {"widget": widget, "gauge": gauge}
    return "".join(
        f'    {name} = {{ source = "acme/{name}", version = "{text}" }}\n' for name, text in versions.items()
    )


def read(base: str, ours: str, theirs: str, newline: str = "\n"):
    text = FILE.format(f"<<<<<<< HEAD\n{ours}||||||| base\n{base}=======\n{theirs}>>>>>>> main\n")
    return read_version_conflict(text.replace("\n", newline).encode(), FILE.format(base).encode(), "main.tf")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("~> 1.9", "~> 1.10", True),
        ("1.0.0", "1.0.0", True),
        (">= 1.0, < 2.0", ">= 1.0, < 3.0", True),
        ("~> 1.0, != 1.0.1", "~> 1.1, != 1.0.1", True),
        ("~> 1.10", "~> 1.9", False),
        (">= 1.0, < 3.0", ">= 1.1, < 2.0", False),
        ("~> 1.0", "~> 1.1.0", False),
        ("~> 1.0", ">= 1.1", False),
        ("~> 1.0", "~> 1.1, != 1.2.0", False),
        ("!= 1.0.1", "!= 1.0.2", False),
        ("1.0.0", "1.1.0-beta", False),
        ("latest 1", "latest 2", False),
    ],
)
def test_only_higher_numbers_count_as_raised(old: str, new: str, expected: bool) -> None:
    assert is_raised(old, new) is expected


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_each_line_can_come_from_another_side(newline: str) -> None:
    conflict = read(declare("1.0.0"), declare("1.2.0", "1.1.0"), declare("1.1.0", "1.10.0"), newline)
    widget, gauge = conflict.lines
    assert (widget.local_name, widget.ours, widget.theirs) == ("widget", "1.2.0", "1.1.0")
    assert conflict.merge([gauge]).decode() == FILE.format(declare("1.2.0", "1.10.0")).replace("\n", newline)


@pytest.mark.parametrize(
    ("base", "theirs"),
    [
        (declare("1.0.0"), declare("0.9.0")),
        (declare("1.3.0"), declare("1.4.0")),
        (declare("1.0.0"), declare("1.1.0") + "    # 1.2.0 is broken\n"),
        (declare("1.0.0"), declare("1.1.0").replace("acme/widget", "evil/widget")),
        (declare("1.0.0"), declare("1.2.0") + "    # Only a comment\n"),
        (declare("1.0.0"), declare("1.1.0") + "<<<<<<< nested\n"),
        (declare("1.0.0"), ""),
        ("", declare("1.1.0")),
    ],
)
def test_any_other_edit_needs_an_editor(base: str, theirs: str) -> None:
    with pytest.raises(NeedsEditorError):
        read(base, declare("1.2.0"), theirs)
