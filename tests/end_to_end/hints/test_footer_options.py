"""Each command accepts the options that its own report names."""

import re

import pytest
from builders.registry_metadata import Registry, target
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.registries.registry_runs import RegistryRun
from end_to_end.support.repositories.fix_project import REMOTE_MODULE, Project, list_commands, require_widget

from lockwarden.cli.main import lockwarden
from lockwarden.demo.world import Response

ROOTS = [f"root{number}" for number in range(5)]
COMMANDS = ["check", "fix", "upgrade --all", "lock", "resolve", "fill-mirror -o ../mirror"]


def list_named_options(output: str) -> set[str]:
    """Return the options that the text names without a command."""
    return set(re.findall(r"`(-v|-r|--[a-z-]+)`", output))


def add_roots(project: Project, *, has_conflict: bool) -> None:
    """More roots than a short report lists. Each calls a remote module that is not installed."""
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    text = project.render("old", platforms=[DARWIN])
    if has_conflict:
        text = f"<<<<<<< HEAD\n{text}=======\n{project.render('old', platforms=[LINUX])}>>>>>>> other\n"
    for root in ROOTS:
        project.write({f"{root}/main.tf": require_widget() + REMOTE_MODULE, f"{root}/{LOCK_FILE}": text})
    project.commit()


@pytest.mark.parametrize("has_outage", [False, True], ids=["remote module", "outage"])
@pytest.mark.parametrize("command", COMMANDS)
def test_command_accepts_the_options_that_it_names(project: Project, command: str, has_outage: bool) -> None:
    add_roots(project, has_conflict=command == "resolve")
    if has_outage:
        project.server.serve(lambda *_: Response.from_status(403))

    def run(*options: str) -> str:
        result = project.lockwarden.run(*command.split(), "-r", *options, folder=project.directory, expected=None)
        assert result.code != 2, result.err
        return result.out + result.err

    short, verbose = run(), run("-v")
    assert len(verbose) > len(short)
    parameters = lockwarden.commands[command.split(maxsplit=1)[0]].params
    assert list_named_options(short + verbose) <= {option for parameter in parameters for option in parameter.opts}


def test_lock_names_a_command_that_reads_remote_modules(project: Project) -> None:
    project.require("", REMOTE_MODULE)
    (command,) = list_commands(project.run("lock", "-v").out, "check")
    assert "--fetch-modules" in command
    output = project.lockwarden.run(*command, folder=project.directory, expected=3).out
    assert "acme/vpc/aws" in output
    assert not list_commands(output, "check")


def test_lock_cannot_be_quiet_and_verbose(project: Project) -> None:
    project.run("lock", "-q", "-v", expected=2)


def test_registry_audit_lists_every_location_with_verbose(backfilled: RegistryRun) -> None:
    names = [f"provider{number}" for number in range(6)]
    backfilled.serve(Registry([target(name) for name in names]))

    def audit(*options: str) -> str:
        return backfilled.lockwarden.run(
            "registry", "audit", ".", *options, folder=backfilled.folder, expected=None
        ).out

    assert list_named_options(audit()) == {"-v"}
    verbose = audit("-v")
    assert all(f"{name}.json" in verbose for name in names)
    assert not list_named_options(verbose)
