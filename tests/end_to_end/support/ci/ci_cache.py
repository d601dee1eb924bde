"""Run the action's steps with their conditions, against a model of GitHub's cache service."""

import shutil
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from end_to_end.support.ci.ci_action import ACTION, CACHE_STEP, CHECK_STEP, Runner, evaluate_expression, expand

MAIN = "refs/heads/main"
_STEPS = yaml.safe_load(ACTION)["runs"]["steps"]
_SCRIPTS = {"cache": CACHE_STEP, "check": CHECK_STEP}


@dataclass(frozen=True)
class Event:
    name: str
    ref: str = MAIN
    target: str = ""
    default_branch: str = "main"


@dataclass
class SavedCache:
    ref: str
    key: str
    paths: list[str]
    files: dict[Path, tuple[bytes, int]]
    """Each file's content and mode."""


@dataclass
class CacheService:
    """Follows "Cache key matching" in GitHub's documentation: a run's own ref comes before the default branch."""

    saved: list[SavedCache] = field(default_factory=list)
    calls: list[str] = field(default_factory=list)

    def save(self, event: Event, inputs: Mapping[str, str]) -> None:
        self.calls.append("save")
        assert all(cache.key != inputs["key"] for cache in self.saved), "a cache cannot be overwritten"
        paths = inputs["path"].splitlines()
        files = [file for path in map(Path, paths) for file in (path, *path.rglob("*")) if file.is_file()]
        contents = {file: (file.read_bytes(), file.stat().st_mode) for file in files}
        self.saved.append(SavedCache(event.ref, inputs["key"], paths, contents))

    def restore(self, event: Event, inputs: Mapping[str, str]) -> None:
        self.calls.append("restore")
        for file, (content, mode) in self._find_files(event, inputs).items():
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            file.chmod(mode)

    def _find_files(self, event: Event, inputs: Mapping[str, str]) -> dict[Path, tuple[bytes, int]]:
        prefixes = (inputs["key"], *inputs["restore-keys"].splitlines())
        for ref in (event.ref, f"refs/heads/{event.target}", MAIN):
            for cache in reversed(self.saved):
                if cache.ref == ref and cache.paths == inputs["path"].splitlines() and cache.key.startswith(prefixes):
                    return cache.files
        return {}


def run_action(runner: Runner, service: CacheService, event: Event, *, checks: bool = True, **inputs: str) -> int:
    """Run the action on a new machine, and return the exit code of the step that failed, or 0."""
    shutil.rmtree(runner.temporary, ignore_errors=True)
    runner.installed()
    context = {
        **runner.build_context(**inputs),
        "github.event_name": event.name,
        "github.ref": event.ref,
        "github.base_ref": event.target,
        "github.event.repository.default_branch": event.default_branch,
        "github.run_id": runner.environment["GITHUB_RUN_ID"],
    }
    code = 0
    for step in _STEPS:
        condition = step.get("if", "${{ 'true' }}")
        runs_after_failure = "!cancelled()" in condition
        if not evaluate_expression(condition, context) or (code and not runs_after_failure):
            continue
        action, step_id = step.get("uses", "").partition("@")[0], step.get("id")
        step_inputs = {name: expand(str(value), context) for name, value in step.get("with", {}).items()}
        if action == "actions/cache/restore":
            service.restore(event, step_inputs)
        elif action == "actions/cache/save":
            service.save(event, step_inputs)
        elif action:
            assert action == "actions/setup-python", "another action could save a cache after the job"
        elif step_id == "cache" or (step_id == "check" and checks):
            runner.outputs.write_text("")
            code = runner.run_in_context(_SCRIPTS[step_id], context).returncode
            for line in runner.outputs.read_text().splitlines():
                name, _, value = line.partition("=")
                context[f"steps.{step_id}.outputs.{name}"] = value
    return code
