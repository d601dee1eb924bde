"""Help, examples, suggestions and `explain`."""

import os
import shlex
from pathlib import Path

import click
import pytest
from command_docs import walk_commands
from servers.in_process import run_in_process

from lockwarden.cli.definitions import short_help
from lockwarden.cli.definitions.examples import list_examples
from lockwarden.cli.definitions.review import review_
from lockwarden.cli.main import lockwarden, main
from lockwarden.core import __version__
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.values.problem_codes import ProblemCode

COMMANDS = dict(walk_commands())


def run(arguments: str, directory: Path) -> tuple[int, str, str]:
    environment = {"HOME": str(directory), "PATH": os.environ["PATH"], "LANG": "C.UTF-8"}
    return run_in_process(lambda: main(shlex.split(arguments)), folder=directory, environment=environment)


@pytest.mark.parametrize("name", COMMANDS)
def test_help_lists_every_option_and_valid_examples(name: str, tmp_path: Path) -> None:
    command = COMMANDS[name]
    code, stdout, _ = run(f"help {name.removeprefix('lockwarden') or 'review'}", tmp_path)
    assert code == 0
    for param in command.params:
        if isinstance(param, click.Option):
            assert (param.opts[-1] in stdout) is not param.hidden
    examples = [example for example, _ in list_examples(command.name)]
    assert examples
    for example in examples:
        assert example in stdout
        assert example.startswith(name)
        command.make_context(name, shlex.split(example.removeprefix(name).partition("|")[0]))


@pytest.mark.parametrize("name", [*COMMANDS, "lockwarden ."])
def test_short_help_fits_a_screen(name: str, tmp_path: Path) -> None:
    arguments = name.removeprefix("lockwarden")
    code, short, _ = run(f"{arguments} -h", tmp_path)
    assert code == 0
    assert len(short.splitlines()) <= 42
    full = run(f"{arguments} --help", tmp_path)[1]
    assert short == full or "`--help`" in short


def test_short_help_names_only_options_that_exist() -> None:
    commands = {command.name: command for command in (*COMMANDS.values(), review_)}
    for name, options in short_help._EVERYDAY_OPTIONS.items():
        assert {option.name for option in short_help.select_everyday_options(commands[name])} == options


def test_main_help_is_short_and_starts_with_check(tmp_path: Path) -> None:
    _, stdout, _ = run("--help", tmp_path)
    assert len(stdout.splitlines()) <= 76
    assert min(lockwarden.commands, key=lambda name: stdout.index(f"\n  {name}  ")) == "check"


@pytest.mark.parametrize(
    ("arguments", "suggestion"),
    [
        ("lock -platform=linux_amd64", "--platform linux_amd64"),
        ("-platform=darwin_arm64", "--platform darwin_arm64"),
        ("check -recursive", "--recursive"),
        ("lock -fs-mirror=mirror", "--source mirror"),
        ("-net-mirror=https://mirror.example.test/", "--source https://mirror.example.test/"),
        ("check --json", "--format json"),
        ("keys -json", "--format json"),
        ("--json", "lockwarden check --format json"),
        ("-version", "lockwarden --version"),
        ("trust", "lockwarden init --write"),
        ("show", "lockwarden check -v"),
        ("check --mirror=providers", "--source providers"),
        ("fill-mirror --mirror providers", "--output"),
        ("check --lockfile a.hcl", "lockwarden check envs/dev"),
        ("--staged", "lockwarden check --affected-only"),
        ("demo -v check", "lockwarden demo check -v"),
        ("audit", "lockwarden check"),
        ("diff", "lockwarden check --base HEAD"),
        ("help chekc", "lockwarden check"),
        ("--base main check", "lockwarden check --base main"),
        ("explain disownd", "lockwarden explain disowned"),
        ("explain hashicorp/aws", "lockwarden check --explain hashicorp/aws"),
    ],
)
def test_mistakes_get_a_suggestion(arguments: str, suggestion: str, tmp_path: Path) -> None:
    code, stdout, stderr = run(arguments, tmp_path)
    assert (code, stdout) == (2, "")
    assert f"`{suggestion}`" in stderr


@pytest.mark.parametrize("arguments", ["lock --json", "keys --sarif"])
def test_unsupported_formats_are_not_suggested(arguments: str, tmp_path: Path) -> None:
    code, _, stderr = run(arguments, tmp_path)
    assert code == 2
    assert "--format" not in stderr


def test_aliases(tmp_path: Path) -> None:
    assert __version__ in run("version", tmp_path)[1]
    assert run("organization -h", tmp_path) == run("organisation -h", tmp_path)


@pytest.mark.parametrize("name", ["audit", "organization", "version"])
def test_directories_take_precedence_over_aliases(name: str, tmp_path: Path) -> None:
    (tmp_path / name).mkdir()
    (tmp_path / name / ".terraform.lock.hcl").write_text("provider {")
    assert f"{name}/.terraform.lock.hcl:1" in run(name, tmp_path)[2]


@pytest.mark.parametrize("name", ["key-changed", "KEY_CHANGED", "error[key-changed]:"])
def test_explain_describes_a_code(name: str, tmp_path: Path) -> None:
    code, stdout, _ = run(f"explain {name}", tmp_path)
    assert code == 0
    assert describe_problem_code(ProblemCode.KEY_CHANGED).action in " ".join(stdout.split())


def test_explain_lists_all_codes(tmp_path: Path) -> None:
    assert {line.split()[0] for line in run("explain", tmp_path)[1].splitlines()} == set(ProblemCode)


def test_quiet_prints_only_the_result(tmp_path: Path) -> None:
    for name in "ab":
        (tmp_path / name).mkdir()
        (tmp_path / name / ".terraform.lock.hcl").touch()
    code, stdout, _ = run("check --offline -v a b", tmp_path)
    *details, result = stdout.splitlines(keepends=True)
    assert details
    assert run("check --offline -q a b", tmp_path)[:2] == (code, result)
    assert run("check --offline -q -v a", tmp_path)[0] == 2


@pytest.mark.parametrize("output_format", ["text", "json"])
def test_missing_repository_is_reported_once(output_format: str, tmp_path: Path) -> None:
    code, stdout, stderr = run(f"organisation missing --offline --format {output_format}", tmp_path)
    assert code == 2
    assert stdout.count(str(tmp_path / "missing")) == 1
    assert bool(stderr) is (output_format != "text")


@pytest.mark.parametrize("command", ["", "check", "check -r", "lock", "list", "keys", "fill-mirror --output mirror"])
def test_empty_directory_is_reported_once(command: str, tmp_path: Path) -> None:
    code, stdout, stderr = run(command, tmp_path)
    assert (code, stdout) == (2, "")
    assert stderr.count(ProblemCode.LOCK_FILE_UNREADABLE) == 1
    assert "`lockwarden demo`" in stderr


def test_missing_lock_file_stays_in_the_other_reports(tmp_path: Path) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "a/.terraform.lock.hcl").touch()
    assert "Failed" in run("check --offline missing a", tmp_path)[1]
    assert ProblemCode.LOCK_FILE_UNREADABLE in run("check missing --format json --report text:out", tmp_path)[1]
    assert ProblemCode.LOCK_FILE_UNREADABLE in (tmp_path / "out").read_text()


def test_mirror_with_the_wrong_layout_shows_the_expected_one(tmp_path: Path) -> None:
    address, package = "example.test/acme/one", "terraform-provider-one_1.0.0_{}.zip"
    entry = f'provider "{address}" {{\n  version = "1.0.0"\n  hashes = ["zh:{"0" * 64}"]\n}}\n'
    (tmp_path / ".terraform.lock.hcl").write_text(entry)
    (tmp_path / "mirror").mkdir()
    (tmp_path / "mirror" / package.format("linux_amd64")).touch()
    assert f"{address}/{package.format('OS_ARCH')}" in run("check --offline --source mirror", tmp_path)[1]


def test_piped_demo_is_a_short_summary(tmp_path: Path) -> None:
    code, stdout, _ = run("demo", tmp_path)
    assert code == 1
    assert len(stdout.splitlines()) <= 105
    rows = [line.split() for line in stdout.splitlines()]
    assert sum(row[3:7] == ["Signed", "by", "Listed", "Verified"] for row in rows) == 1
    assert any(row[:2] == ["disowned", "unknown"] for row in rows)
    assert "error[disowned]" in stdout
    assert "warning[unchecked]" in stdout
