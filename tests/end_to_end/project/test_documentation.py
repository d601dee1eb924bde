"""Documented commands run as written and print the documented output."""

import difflib
import re
import shlex
import shutil
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from itertools import groupby, pairwise
from pathlib import Path
from typing import Any, Final

import click
import pytest
from end_to_end.support.documentation.doc_examples import (
    HEADING,
    PAGES,
    ROOT,
    Example,
    ExampleEnvironment,
    create_configured_home,
    create_environment,
    find_examples,
    find_steps,
    matches_sample,
    run_git_step,
    world,
)
from end_to_end.support.documentation.doc_walkthroughs import (
    WALKTHROUGHS,
    create_signing_home,
    create_walkthrough_repository,
    substitute_actual_keys,
    substitute_documented_key,
)
from end_to_end.support.documentation.example_screens import show_screen
from end_to_end.support.documentation.rule_situations import SITUATIONS
from end_to_end.support.documentation.rule_walkthroughs import RULE_WALKTHROUGHS
from msgspec.structs import replace

from lockwarden.cli.definitions.review import review_
from lockwarden.cli.main import lockwarden as program
from lockwarden.core.audit import process_runtime
from lockwarden.core.audit.runtime import Runtime
from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.transport import WorldTransport

_INLINE: Final = re.compile(r"`(?P<command>lockwarden [a-z][^`]*)`")
_PLACEHOLDER: Final = re.compile(r"[…\[\]<>|]|\b(?:PATH|FILE|DIR|REV|COMMAND|ADDRESS|URL|SOURCE|LIST|FOLDER)\b|\.\.\.")
EXAMPLES: Final = tuple(dict.fromkeys(example for page in PAGES for example in find_examples(page)))
MENTIONED: Final = sorted(
    {
        (page.name, match["command"].removeprefix("lockwarden ").replace("\n", " "))
        for page in PAGES
        for match in _INLINE.finditer(page.read_text(encoding="utf-8"))
        if not _PLACEHOLDER.search(match["command"])
    }
)


def _parse_command(args: list[str]) -> click.Context:
    """Parse a command line without running it. Raise click.UsageError if it is invalid."""
    command: click.Command = program
    ctx = click.Context(program, info_name="lockwarden", **program.context_settings)
    while isinstance(command, click.Group) and args and args[0] in command.commands:
        command = command.commands[args[0]]
        ctx, args = click.Context(command, info_name=args[0], parent=ctx, **command.context_settings), args[1:]
    command = review_ if command is program else command
    command.make_parser(ctx).parse_args(args)
    return ctx


def test_documented_commands_and_options_exist() -> None:
    errors = []
    for page, command in [*((example.page, example.command) for example in EXAMPLES), *MENTIONED]:
        try:
            _parse_command(shlex.split(command))
        except click.UsageError as error:
            errors.append(f"{page}: lockwarden {command}: {error.message}")
    assert errors == []


def test_misspelt_option_is_detected() -> None:
    with pytest.raises(click.UsageError):
        _parse_command(["check", "--bsae", "origin/main"])


@pytest.mark.parametrize(
    ("sample", "printed", "same"),
    [
        ("a\nb", "a\nb\n", True),
        ("a", "a\nb\n", False),
        ("b", "a\nb\n", False),
        ("a\n…\nc", "a\nb\nb\nc\n", True),
        ("a\n…", "a\n", True),
        ("key …, valid", "key 99AF 71DF, valid\n", True),
        ("key …, valid", "key 99AF 71DF, expired\n", False),
        ("key …, valid", "key 99AF\n, valid\n", False),
        ("a.c", "abc\n", False),
    ],
)
def test_sample_wildcards(sample: str, printed: str, same: bool) -> None:
    assert matches_sample(sample.splitlines(), printed) is same


@pytest.fixture(scope="module")
def documented(
    demo_world: DemoWorld, tmp_path_factory: pytest.TempPathFactory, refusing_address: str
) -> Iterator[ExampleEnvironment]:
    """Share one environment and cache between all examples. No connection is opened."""
    transport, runtime = WorldTransport(world(demo_world)), process_runtime.build_process_runtime

    def build_runtime(*args: Any) -> Runtime:
        return replace(runtime(*args), transport=transport)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            "lockwarden.cli.config.command.build_process_runtime", build_runtime
        )  # patch this first, so that its import does not capture the replacement
        patch.setattr(process_runtime, "build_process_runtime", build_runtime)
        patch.setattr("lockwarden.cli.interactive.demo.build_demo", lambda folder, *, now: demo_world)
        yield create_environment(tmp_path_factory.mktemp("documentation"), demo_world, refusing_address)


NOT_RUN: Final[Mapping[str, str]] = {
    'approve acme/widget=3.2.1 dist/*.zip --reason "Timeout patch"': "needs a build",
    "approve-sign": "needs an SSH key",
    "approve-sign --yes --key ~/.ssh/id_ed25519": "needs an SSH key",
    'organisation names.txt --clones "$clones" --report json:report.json "$@"': "test_organisation_script.py runs it",
}
"""Examples whose options are validated but which are not run, with the reason."""
SERVES: Final = "serve"
STANDALONE: Final = tuple(example for example in EXAMPLES if example.page not in WALKTHROUGHS)
RUN: Final = sorted(
    {example.command for example in STANDALONE if not example.command.startswith(SERVES)} - {*NOT_RUN, ""}
)


def _read_exit_code(example: Example) -> int:
    """A command must pass, unless the page shows another result."""
    if example.exit_code is not None:
        return example.exit_code
    for start, code in (("Failed: ", 1), ("Incomplete: ", 3)):
        if any(line.startswith(start) for line in example.sample):
            return code
    return 0


def _compare_with_sample(example: Example, printed: str) -> None:
    if example.sample and not matches_sample(example.sample, printed):
        lines = difflib.unified_diff(example.sample, printed.splitlines(), example.page, "printed", lineterm="", n=99)
        pytest.fail("\n".join(lines))


@pytest.mark.parametrize("command", RUN)
def test_example_runs_and_prints_the_documented_output(
    command: str, documented: ExampleEnvironment, tmp_path: Path
) -> None:
    home = (
        create_configured_home(tmp_path) if command.startswith("config") else documented.lockwarden.environment["HOME"]
    )
    result = documented.lockwarden.run(
        *shlex.split(command), folder=documented.copy(tmp_path / "repository"), HOME=str(home)
    )
    assert result.code in {0, 1, 3}, result.err
    for example in STANDALONE:
        if example.command == command:
            _compare_with_sample(example, result.out)


def _run_step(example: Example, top: Path, home: Path, documented: ExampleEnvironment, demo: DemoWorld) -> None:
    if example.is_git:
        run_git_step(top, example)
        return
    command = substitute_actual_keys(example.command, demo)
    if example.edited_file:
        with (top / example.edited_file).open("a", encoding="utf-8") as file:
            file.write(command)
        return

    arguments = shlex.split(command.replace(" ~/", f" {shlex.quote(str(home))}/"))
    variables = {"HOME": str(home), **dict(example.variables)}
    with show_screen(example.keys) if example.keys else nullcontext():
        result = documented.lockwarden.run(*arguments, folder=top, expected=_read_exit_code(example), **variables)
    printed = result.out if example.exit_code is None else result.out + result.err
    _compare_with_sample(example, substitute_documented_key(printed, demo))


@pytest.mark.parametrize("page", WALKTHROUGHS)
def test_page_can_be_followed_from_the_top_of_a_repository(
    page: str, documented: ExampleEnvironment, demo_world: DemoWorld, tmp_path: Path
) -> None:
    top = create_walkthrough_repository(tmp_path / "repository", demo_world, page)
    home = create_signing_home(tmp_path / "home")
    examples = list(find_steps(ROOT / "docs" / page))
    assert examples[0].sample, "a task page starts with a command and its output"
    for number, (section, steps) in enumerate(groupby(examples, lambda example: example.section)):
        directory = top
        if prepare := SITUATIONS.get((page, section)):
            directory = shutil.copytree(top, tmp_path / f"section-{number}", symlinks=True)
            prepare(directory, demo_world)
        for example in steps:
            if example.command not in NOT_RUN:
                _run_step(example, directory, home, documented, demo_world)


@pytest.mark.parametrize("page", RULE_WALKTHROUGHS)
def test_every_section_of_a_rule_page_has_a_tested_example(page: str) -> None:
    """A section that only introduces its subsections needs no example of its own."""
    headings = list(HEADING.finditer((ROOT / "docs" / page).read_text(encoding="utf-8")))
    introductions = {
        heading["title"]
        for heading, following in pairwise(headings)
        if heading[0].startswith("## ") and following[0].startswith("### ")
    }
    tested = {
        example.section
        for example in EXAMPLES
        if example.page == page and example.sample and example.command not in NOT_RUN
    }
    assert {heading["title"] for heading in headings} - introductions - tested == set()
    assert {section for name, section in SITUATIONS if name == page} <= tested


def test_samples_exist_and_exclusions_are_current() -> None:
    assert len([example for example in EXAMPLES if example.sample]) > 6
    assert set(NOT_RUN) <= {example.command for example in EXAMPLES}
