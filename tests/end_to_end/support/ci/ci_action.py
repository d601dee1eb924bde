"""A minimal GitHub Actions runner for the steps in action.yml."""

import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import yaml
from servers.warm import CLIENT, ensure_fork_server

ROOT = Path(__file__).parents[4]
ACTION = (ROOT / "action.yml").read_text(encoding="utf-8")
RUN_WHEELS = ROOT / "build/run-wheels"
OFFLINE_PIP = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": RUN_WHEELS.as_uri(), "PIP_DISABLE_PIP_VERSION_CHECK": "1"}
_BASH = shutil.which("bash") or "/bin/bash"
_EXPRESSION = re.compile(r"\$\{\{ (.*?) \}\}")
_INPUTS = {f"inputs.{name}": declared["default"] for name, declared in yaml.safe_load(ACTION)["inputs"].items()}
_TOKEN = re.compile(r"\s*(&&|\|\||!=|!cancelled\(\)|[(),]|'(?:[^']|'')*'|[A-Za-z_][\w.-]*)")


def read_input_default(name: str) -> str:
    """Return an input's default from action.yml."""
    return _INPUTS[f"inputs.{name}"]


def expand(text: str, context: Mapping[str, str]) -> str:
    """Replace each workflow expression in the text with its value."""
    return _EXPRESSION.sub(lambda match: evaluate_expression(match[0], context), text)


def evaluate_expression(text: str, context: Mapping[str, str]) -> str:
    """Evaluate a workflow expression. Missing context values are empty, and empty values are false."""
    match = _EXPRESSION.fullmatch(text)
    assert match is not None
    tokens = _TOKEN.findall(match[1])
    assert "".join(tokens) == re.sub(r"\s", "", match[1]), "an expression that these rules do not know"
    value, rest = _evaluate_or(tokens, context)
    assert rest == []
    return value


def _evaluate_or(tokens: list[str], context: Mapping[str, str]) -> tuple[str, list[str]]:
    value, tokens = _evaluate_and(tokens, context)
    while tokens[:1] == ["||"]:
        other, tokens = _evaluate_and(tokens[1:], context)
        value = value or other
    return value, tokens


def _evaluate_and(tokens: list[str], context: Mapping[str, str]) -> tuple[str, list[str]]:
    value, tokens = _evaluate_comparison(tokens, context)
    while tokens[:1] == ["&&"]:
        other, tokens = _evaluate_comparison(tokens[1:], context)
        value = value and other
    return value, tokens


def _evaluate_comparison(tokens: list[str], context: Mapping[str, str]) -> tuple[str, list[str]]:
    value, tokens = _evaluate_operand(tokens, context)
    if tokens[:1] != ["!="]:
        return value, tokens
    other, tokens = _evaluate_operand(tokens[1:], context)
    if value.lower() == other.lower():
        return "", tokens
    return "true", tokens


def _evaluate_operand(tokens: list[str], context: Mapping[str, str]) -> tuple[str, list[str]]:
    name, *tokens = tokens
    if name == "!cancelled()":
        return "true", tokens
    if name.startswith("'"):
        return name[1:-1].replace("''", "'"), tokens
    if name != "format":
        return context.get(name, ""), tokens
    assert tokens[0] == "("
    template, tokens = _evaluate_operand(tokens[1:], context)
    arguments = []
    while tokens[0] == ",":
        value, tokens = _evaluate_operand(tokens[1:], context)
        arguments.append(value)
    assert tokens[0] == ")"
    return template.format(*arguments), tokens[1:]


@dataclass(frozen=True, kw_only=True)
class Step:
    """A `run` step of the action."""

    name: str
    folder: str
    environment: Mapping[str, str]
    run: str


def read_steps() -> tuple[Step, ...]:
    """Return the action's `run` steps in order."""
    parts = re.split(r"\n    - ", ACTION.split("\n  steps:")[1])
    return tuple(_parse_step(part) for part in parts if "\n      run: |" in part)


def _parse_step(part: str) -> Step:
    assert "\n      shell: bash\n" in part
    env = re.search(r"\n      env:\n((?: {8}.*\n)+)", part)
    directory = re.search(r"\n      working-directory: (.*)", part)
    run = re.search(r"\n      run: \|\n((?: {8}.*(?:\n|\Z))+)", part)
    assert env is not None
    assert run is not None
    pairs = (line.strip().split(": ", 1) for line in env[1].splitlines())
    return Step(
        name=part.removeprefix("name: ").partition("\n")[0],
        folder="${{ github.workspace }}" if directory is None else directory[1],
        environment={name: "" if value == '""' else value for name, value in pairs},
        run=re.sub(r"^ {8}", "", run[1], flags=re.MULTILINE),
    )


INSTALL_STEP, CACHE_STEP, CHECK_STEP = read_steps()


@dataclass(frozen=True, kw_only=True)
class Runner:
    """Runs steps with separate action, checkout and temporary directories."""

    action: Path
    checkout: Path
    temporary: Path
    environment: Mapping[str, str]

    @property
    def summary(self) -> Path:
        return self.temporary / "summary.md"

    @property
    def outputs(self) -> Path:
        return self.temporary / "outputs"

    def installed(self) -> Runner:
        """Simulate the install step with a wrapper around the preloaded test command."""
        programs = self.temporary / "lockwarden" / "bin"
        programs.mkdir(parents=True)
        python, command = shlex.quote(sys.executable), shlex.join(["-IS", CLIENT, str(ensure_fork_server())])
        (programs / "python").write_text(
            f'#!/bin/sh\ncase "$1 $2 $3" in "-I -m lockwarden.cli") shift 3; exec {python} {command} "$@" ;; esac\n'
            f'exec {python} "$@"\n'
        )
        (programs / "python").chmod(0o755)
        return self

    def build_context(self, **inputs: str) -> dict[str, str]:
        """Return the values for expressions. Underscores in input names stand for hyphens."""
        return {
            "github.action_path": str(self.action),
            "github.workspace": str(self.checkout),
            "runner.temp": str(self.temporary),
            "steps.python.outputs.python-path": sys.executable,
            **{name: expand(default, {}) for name, default in _INPUTS.items()},
            **{f"inputs.{name.replace('_', '-')}": value for name, value in inputs.items()},
        }

    def run(self, step: Step, **inputs: str) -> subprocess.CompletedProcess[str]:
        return self.run_in_context(step, self.build_context(**inputs))

    def run_in_context(self, step: Step, context: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
        script = self.temporary / "step.sh"
        script.write_text(step.run)
        return subprocess.run(
            [_BASH, "--noprofile", "--norc", "-eo", "pipefail", script],
            cwd=expand(step.folder, context),
            env={
                "RUNNER_TEMP": str(self.temporary),
                **self.environment,
                "GITHUB_STEP_SUMMARY": str(self.summary),
                "GITHUB_OUTPUT": str(self.outputs),
                **{name: expand(text, context) for name, text in step.environment.items()},
            },
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
        )
