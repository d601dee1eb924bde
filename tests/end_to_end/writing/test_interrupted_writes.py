"""After Ctrl+C, a command says which lock files it wrote, and updates Terragrunt's copies of them."""

import os
import re
import signal

import pytest
from builders.versioned_releases import DARWIN, LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, require_widget

from lockwarden.cli.commands import fix as fix_command
from lockwarden.core.commands import lock
from lockwarden.core.commands.fix import saving
from lockwarden.core.extras.conflicts import loading
from lockwarden.demo.world import Response

UNITS = ("a", "b", "c")
CACHED = f".terragrunt-cache/unit/source/{LOCK_FILE}"
COMMANDS = {"lock": lock, "resolve --write": loading, "fix": saving, "upgrade widget": saving}
"""Each with the module that saves its lock files."""


def add_units(project: Project, command: str) -> str:
    """Return the text of the units' lock files, which the command would change."""
    project.publish("old", "new")
    text = project.render("old", platforms=[DARWIN])
    if command.startswith("resolve"):
        text = f"<<<<<<< HEAD\n{text}=======\n{project.render('old')}>>>>>>> other\n"
    for unit in UNITS:
        files = {"terragrunt.hcl": 'terraform_binary = "terraform"\n', "main.tf": require_widget()}
        project.write(
            {f"{unit}/{name}": content for name, content in (files | {LOCK_FILE: text, CACHED: text}).items()}
        )
    return text


def interrupt_after(monkeypatch, owner, name: str) -> None:
    function = getattr(owner, name)

    def call_and_interrupt(*arguments, **options):
        result = function(*arguments, **options)
        signal.raise_signal(signal.SIGINT)
        return result

    monkeypatch.setattr(owner, name, call_and_interrupt)


@pytest.mark.parametrize("command", COMMANDS)
def test_written_files_are_listed_and_their_copies_updated(project: Project, monkeypatch, command: str) -> None:
    before = add_units(project, command)
    interrupt_after(monkeypatch, COMMANDS[command], "save_lock_file")

    errors = project.run(*command.split(), *UNITS, expected=130).err

    changed = [unit for unit in UNITS if project.read_lock(unit) != before]
    assert changed
    if len(changed) == len(UNITS):
        assert f"Changed {len(UNITS)} lock files" in errors
    else:
        assert f"Changed {len(changed)} of {len(UNITS)} lock files" in errors
    assert re.findall(rf"^  (\w)/{LOCK_FILE}$", errors, re.MULTILINE) == changed
    assert "Terragrunt's cached lock file" in errors
    assert all((project.directory / unit / CACHED).read_text() == project.read_lock(unit) for unit in UNITS)


@pytest.mark.parametrize("command", COMMANDS)
def test_interrupted_audit_says_that_nothing_was_written(project: Project, command: str) -> None:
    before = add_units(project, command)

    def interrupt(*_request) -> Response:
        os.kill(os.getpid(), signal.SIGINT)
        return Response.from_status(404)

    project.server.serve(interrupt)

    result = project.run(*command.split(), *UNITS, expected=130)

    assert (result.out, result.err) == ("", "lockwarden: interrupted. No lock file was changed\n")
    assert all(project.read_lock(unit) == before for unit in UNITS)


@pytest.mark.parametrize(("options", "outcome"), [((), "Changed 3 lock files"), (("--dry-run",), "No lock file")])
def test_interrupted_report_of_fix_tells_what_was_really_written(
    project: Project, monkeypatch, options, outcome
) -> None:
    add_units(project, "fix")
    interrupt_after(monkeypatch, fix_command, "summarize_edits")
    assert outcome in project.run("fix", *UNITS, *options, expected=130).err


def test_edited_constraints_are_listed_too(project: Project, monkeypatch) -> None:
    project.publish("old", "new")
    project.require("1.0.0")
    project.commit()
    interrupt_after(monkeypatch, saving, "save_lock_file")
    errors = project.run("upgrade", "widget", "--edit-constraints", expected=130).err
    assert errors.splitlines() == [
        "lockwarden: interrupted. Changed 1 lock file and 1 configuration file:",
        f"  {LOCK_FILE}",
        "  main.tf",
    ]
