"""Tests for the GitHub action, the pre-commit hooks and their pinned dependencies."""

import json
import re
import shlex
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from builders.three_providers import ThreeProviders
from end_to_end.support.ci.ci_action import (
    CHECK_STEP,
    INSTALL_STEP,
    ROOT,
    Runner,
    evaluate_expression,
    read_input_default,
    read_steps,
)
from end_to_end.support.ci.hostile_checkout import create_offline_action, hostile_environment, make_hostile
from end_to_end.support.repositories.pull_requests import PullRequest, lock_text
from servers.https import HttpsServer
from servers.installed import PROGRAM, CommandResult, Lockwarden

LOCK = ".terraform.lock.hcl"
PLANTED = f"zh:{'0' * 64}"


def plant_hash(text: str) -> str:
    """Add a hash that no source publishes to the lock file text."""
    return text.replace("  hashes = [\n", f'  hashes = [\n    "{PLANTED}",\n', 1)


@pytest.fixture
def change(three_providers: ThreeProviders, lockwarden: Lockwarden, served: HttpsServer, tmp_path: Path) -> PullRequest:
    files = {f"infra/{LOCK}": lock_text(three_providers.releases)}
    return PullRequest.on(tmp_path / "repository", lockwarden, files)


@pytest.fixture
def runner(change: PullRequest, tmp_path: Path) -> Runner:
    temporary = tmp_path / "runner temp"
    temporary.mkdir()
    environment = change.lockwarden.environment
    return Runner(action=ROOT, checkout=change.folder, temporary=temporary, environment=environment)


def run(runner: Runner, **inputs: str) -> tuple[subprocess.CompletedProcess[str], str, str]:
    """Run the check step and return the process, the job summary and the step outputs."""
    defaults = {
        "paths": "infra\n",
        "arguments": "--platform=linux_amd64\n--platform=darwin_arm64\n--platform=windows_amd64\n",
    }
    result = runner.installed().run(CHECK_STEP, **{**defaults, **inputs})
    return result, runner.summary.read_text() if runner.summary.exists() else "", runner.outputs.read_text()


def test_action_passes_clean_change(runner: Runner) -> None:
    result, summary, outputs = run(runner, base="HEAD")
    assert result.returncode == 0, result.stdout
    assert summary.splitlines()[-1].startswith("**Passed**")
    assert outputs == "exit-code=0\n"


def test_action_inputs_cannot_inject_shell_or_workflow_commands(runner: Runner, tmp_path: Path) -> None:
    marker = tmp_path / "marker"
    paths = f"$(touch {marker})\n; touch {marker}\n::set-output name=a::b\n"
    result, *_ = run(runner, paths=paths, base="--policy=::error::x")
    assert not marker.exists()
    assert len(read_steps()) == (ROOT / "action.yml").read_text().count(" run:")
    assert not any("${{" in step.run for step in read_steps())
    first, *rest, last = result.stdout.splitlines()
    token = re.fullmatch(r"::stop-commands::([0-9a-f]{64})", first)
    assert token is not None
    assert last == f"::{token[1]}::"
    assert rest
    assert not any(line.strip().startswith("::") for line in rest)
    assert "--policy=" in result.stdout  # treated as a revision, not as an option
    assert result.stderr == ""
    assert result.returncode == 2


COMMIT = "0123456789abcdef" * 2 + "01234567"


@pytest.mark.parametrize(
    ("context", "base"),
    [
        ({"github.event_name": "pull_request", "github.base_ref": "main"}, "refs/remotes/origin/main"),
        ({"github.base_ref": "release/v1.2-{0}"}, "refs/remotes/origin/release/v1.2-{0}"),
        ({"github.base_ref": "main", "github.event.merge_group.base_sha": COMMIT}, "refs/remotes/origin/main"),
        ({"github.event.merge_group.base_sha": COMMIT}, COMMIT),
        ({"github.event_name": "push", "github.ref": "refs/heads/main"}, ""),
        ({"github.event.pull_request.base.ref": "main"}, "refs/remotes/origin/main"),
        (
            {"github.event.pull_request.base.ref": "lower", "github.event.pull_request.stack.base.ref": "main"},
            "refs/remotes/origin/main",
        ),
    ],
    ids=[
        "pull request",
        "a branch with signs in its name",
        "both",
        "merge queue",
        "push",
        "review",
        "review in a stack",
    ],
)
def test_base_defaults_to_merge_target(context: dict[str, str], base: str) -> None:
    assert evaluate_expression(read_input_default("base"), context) == base


def test_documented_job_checks_out_the_head_commit() -> None:
    text = (ROOT / "docs" / "ci.md").read_text(encoding="utf-8")
    (ref,) = re.findall(r"\n          ref: (.*)\n", text)
    assert evaluate_expression(ref, {"github.event.pull_request.head.sha": "head", "github.sha": COMMIT}) == "head"
    assert evaluate_expression(ref, {"github.sha": COMMIT}) == COMMIT


def read_workflows(page: str) -> list[dict]:
    blocks = re.findall(r"```yaml\n(on:\n.*?)```", (ROOT / "docs" / page).read_text(encoding="utf-8"), re.DOTALL)
    return list(map(yaml.safe_load, blocks))


def test_guide_has_one_workflow_for_pull_requests_and_then_the_scheduled_one() -> None:
    triggers = [set(workflow[True]) for workflow in read_workflows("ci.md")]
    assert triggers == [{"pull_request_target", "merge_group"}, {"schedule"}]


def test_required_check_runs_again_for_a_new_base_and_has_a_name_of_its_own() -> None:
    workflows = read_workflows("ci.md") + read_workflows("ci-rules.md")
    names = [name for workflow in workflows for name in workflow["jobs"]]
    assert len(set(names)) == len(names) == 3
    triggers = [workflow[True] for workflow in workflows]  # YAML 1.1 reads `on` as a boolean.
    (required,) = [trigger["pull_request_target"] for trigger in triggers if "pull_request_target" in trigger]
    assert set(required["types"]) == {"opened", "synchronize", "reopened", "edited"}


def test_planted_hash_fails_job_and_appears_in_summary_and_sarif(
    change: PullRequest, runner: Runner, tmp_path: Path
) -> None:
    change.git("update-ref", "refs/remotes/origin/main", "HEAD")
    path = change.folder / "infra" / LOCK
    path.write_text(plant_hash(path.read_text()))
    change.git("commit", "-q", "-a", "-m", "planted")
    base = evaluate_expression(read_input_default("base"), {"github.base_ref": "main"})
    result, summary, outputs = run(runner, base=base, sarif_file=str(tmp_path / "report.sarif"))
    assert result.returncode == 1, result.stdout
    assert "changed since refs/remotes/origin/main" in result.stdout
    assert "**Failed**" in summary
    assert PLANTED in summary
    assert outputs == "exit-code=1\n"
    report = json.loads((tmp_path / "report.sarif").read_text())
    assert "disowned" in {finding["ruleId"] for finding in report["runs"][0]["results"]}


def test_action_runs_no_code_from_checkout(change: PullRequest, runner: Runner, tmp_path: Path) -> None:
    canary = tmp_path / "canary"
    action = tmp_path / "action"
    pip = create_offline_action(action)
    make_hostile(change.folder, canary)
    (change.folder / "infra" / LOCK).write_text(plant_hash((change.folder / "infra" / LOCK).read_text()))
    change.commit("a change")
    head = change.git("rev-parse", "HEAD").strip()
    change.git("config", "core.fsmonitor", str(change.folder / "bin" / "git"))
    path = change.lockwarden.environment["PATH"].partition(":")[2]
    event = tmp_path / "event.json"
    event.write_text(json.dumps({"pull_request": {"head": {"sha": head}}}))
    environment = {**runner.environment, **pip, **hostile_environment(change.folder, path)}
    environment["GITHUB_EVENT_PATH"] = str(event)
    hostile = replace(runner, action=action, environment=environment)
    result = hostile.run(INSTALL_STEP)
    assert result.returncode == 0, result.stdout + result.stderr
    result = hostile.run(CHECK_STEP, paths="infra", base="HEAD~1", arguments="--platform=linux_amd64")
    assert result.returncode == 1, result.stdout + result.stderr
    assert PLANTED in result.stdout
    assert not canary.exists(), canary.read_text()


def test_hostile_checkout_triggers_canary_without_protection(tmp_path: Path) -> None:
    checkout, canary = tmp_path / "repository", tmp_path / "canary"
    make_hostile(checkout, canary)
    environment = hostile_environment(checkout, "/usr/bin:/bin")
    for command, names in {
        (sys.executable, "-m", "venv", "x"): ("PATH", "PYTHONPATH"),
        (sys.executable, "-m", "pip", "install", "x"): ("PATH", "PYTHONPATH"),
        ("/bin/sh", "-c", "git x"): ("PATH",),
        ("bash", "-c", ":"): ("PATH", "BASH_ENV"),
    }.items():
        canary.unlink(missing_ok=True)
        env = {name: environment[name] for name in names}
        subprocess.run(command, cwd=checkout, env=env, stdin=subprocess.DEVNULL, capture_output=True, timeout=60)
        assert canary.exists(), command


def test_action_dependencies_are_pinned() -> None:
    uses = re.findall(r"uses: (\S+)", (ROOT / "action.yml").read_text())
    assert uses
    assert all(re.fullmatch(r"[\w./-]+@[0-9a-f]{40}", action) for action in uses)
    packages = re.split(r"\n(?=\S)", (ROOT / "requirements/run.txt").read_text())
    assert all("--hash=sha256:" in package for package in packages if "==" in package)
    assert "--require-hashes" in (ROOT / "action.yml").read_text()


def test_requirements_cover_project_dependencies() -> None:
    project = (ROOT / "pyproject.toml").read_text()
    needed = re.findall(r'^  "([a-z0-9-]+)[>=<]', project.split("dependencies = [")[1].split("]")[0], re.MULTILINE)
    pinned = set(re.findall(r"^([a-z0-9-]+)==", (ROOT / "requirements/run.txt").read_text(), re.MULTILINE))
    assert {*needed, "setuptools"} <= pinned


HOOKS = (ROOT / ".pre-commit-hooks.yaml").read_text().split("- id: ")[1:]
MODULES = "lockwarden-modules"


def get_hook_field(name: str, id_: str = "lockwarden") -> str:
    text = next(block for block in HOOKS if block.splitlines()[0] == id_)
    match = re.search(rf"^ +{name}: (.*)", text, re.MULTILINE)
    assert match is not None
    return match[1]


def run_hook(
    change: PullRequest, files: Sequence[str], *, args: Sequence[str] | None = None, id_: str = "lockwarden"
) -> CommandResult:
    """Run a hook as pre-commit does: its entry, then `args` or the default arguments, then the file names."""
    assert all(re.search(get_hook_field("files", id_), name) for name in files)
    hook_args = re.findall(r"[^\[\], ]+", get_hook_field("args", id_)) if args is None else args
    python, *argv = shlex.split(get_hook_field("entry", id_))
    assert [python, *argv[:3]] == ["python", "-I", "-m", "lockwarden.cli"]
    return change.lockwarden.run(*argv[3:], *hook_args, *files, folder=change.folder)


@pytest.mark.parametrize("id_", ["lockwarden", MODULES, "lockwarden-fix"])
def test_hooks_do_not_run_again_for_the_commit_message(id_: str) -> None:
    stages = get_hook_field("stages", id_).strip("[]").split(", ")
    assert "pre-commit" in stages
    assert not any(stage.endswith("-msg") or stage.startswith("post-") for stage in stages)


def test_hook_checks_given_lock_files(change: PullRequest) -> None:
    (change.folder / "notes.txt").touch()
    assert run_hook(change, ["notes.txt"]).out == ""
    # Case-insensitive file systems on macOS and Windows treat this name as the lock file.
    assert all(
        re.search(get_hook_field("files", id_), "infra/.Terraform.LOC\u212a.hcl") for id_ in ("lockwarden", MODULES)
    )
    result = run_hook(change, [f"infra/{LOCK}"], args=["--platform=all", "--"])
    assert result.code == 0, result.out + result.err
    path = change.folder / "infra" / LOCK
    path.write_text(plant_hash(path.read_text()))
    result = run_hook(change, [f"infra/{LOCK}"])
    assert result.code == 1
    assert PLANTED in result.out


def test_hook_and_action_check_modules_when_enabled(change: PullRequest, runner: Runner) -> None:
    secret = 'module "m" {\n  source = "git::https://ada:s3cret@example.test/m.git"\n}\n'
    change.write({"infra/main.tf": secret, "other/main.tf": "", "other/--help.tf": secret})
    result = run_hook(change, ["infra/main.tf"], id_=MODULES)
    assert result.code == 1, result.out + result.err
    assert "error[module-secret]: module m" in result.out
    assert "--> infra/main.tf:2" in result.out
    result = run_hook(change, ["other/--help.tf", ".lockwarden/modules.hcl"], id_=MODULES)
    assert result.code == 1, result.out + result.err
    result = run_hook(change, [f"infra/{LOCK}"], args=["--offline", "--"], id_=MODULES)
    assert f"--> infra/{LOCK}:" in result.out.partition("warning[unchecked]")[2]
    assert "✗ modules of infra" in result.out
    assert all(re.search(get_hook_field("files", MODULES), name) for name in ("a.tofu", "x/a.tf.json", "a.tftest.hcl"))
    assert "s3cret" not in result.out + result.err

    _, summary, outputs = run(runner, base="HEAD", modules="true")
    assert "error[module-secret]" in summary
    assert outputs == "exit-code=1\n"


def test_action_rejects_a_modules_input_that_may_mean_yes(runner: Runner) -> None:
    runner.installed()
    for value in ("yes", "True", "on", "1"):
        result = runner.run(CHECK_STEP, paths="infra", modules=value, fail_open="true")
        assert result.returncode == 2
        assert "modules: true" in result.stdout
    assert set(runner.outputs.read_text().split()) == {"exit-code=2"}
    for value in ("no", "", "False"):
        result = runner.run(CHECK_STEP, paths="infra", modules=value)
        assert result.returncode == 0, result.stdout


def test_incomplete_check_fails_job_unless_fail_open(change: PullRequest, runner: Runner) -> None:
    change.write({"infra/main.tf": 'module "m" {\n  source = "git::https://ada:s3cret@example.test/m.git"\n}\n'})
    result, _, outputs = run(runner, arguments="--offline", base="HEAD")
    assert result.returncode == 3
    assert outputs == "exit-code=3\n"
    assert "[module-unresolved]" not in result.stdout  # Module checks are opt-in.
    assert "s3cret" not in result.stdout
    runner.outputs.unlink()
    result = runner.run(CHECK_STEP, paths="infra\n", arguments="--offline", fail_open="true")
    assert result.returncode == 0
    assert runner.outputs.read_text() == "exit-code=3\n"


def test_hook_treats_option_like_directory_names_as_paths(
    change: PullRequest, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    three_providers.write_folder(change.folder / "m")
    text = plant_hash(lock_text(three_providers.releases))
    names = ["--source=m", "--report=text:victim", "-r", "--policy=x", "--", "--help"]
    change.write({f"{name}/{LOCK}": text for name in names} | {f"victim/{LOCK}": "# theirs\n"})
    result = run_hook(change, [f"{name}/{LOCK}" for name in names])
    assert result.code == 1, result.out + result.err
    (error,) = (block for block in result.out.split("\n\n") if block.startswith("error[disowned]"))
    for name in names:
        assert f"--> {name}/{LOCK}:" in error
    assert (change.folder / "victim" / LOCK).read_text() == "# theirs\n"


def test_hook_args_need_no_closing_separator(change: PullRequest) -> None:
    assert run_hook(change, [f"infra/{LOCK}"], args=["--offline"]).code == 3
    assert run_hook(change, [f"infra/{LOCK}"], args=["--platform", "all"]).code == 0


@pytest.mark.parametrize("id_", ["lockwarden", MODULES])
def test_hook_checks_the_first_commit(change: PullRequest, id_: str) -> None:
    change.git("update-ref", "-d", "HEAD")
    result = run_hook(change, [f"infra/{LOCK}"], id_=id_)
    assert result.code == 0, result.out + result.err
    path = change.folder / "infra" / LOCK
    path.write_text(plant_hash(path.read_text()))
    assert run_hook(change, [f"infra/{LOCK}"], id_=id_).code == 1


@pytest.mark.parametrize("ref", ["garbage", "1" * 40])
def test_hook_does_not_treat_a_corrupt_branch_as_a_first_commit(change: PullRequest, ref: str) -> None:
    change.write({".git/refs/heads/main": f"{ref}\n"})
    assert run_hook(change, [f"infra/{LOCK}"]).code == 2


def test_hook_rejects_an_option_that_is_also_a_path(change: PullRequest) -> None:
    ambiguous = f"--report=text:infra/{LOCK}"
    change.write({ambiguous: ""})
    python, *argv = shlex.split(get_hook_field("entry"))
    command: list[str | Path] = [PROGRAM.with_name(python), *argv, "--offline", ambiguous, f"infra/{LOCK}"]
    environment = dict(change.lockwarden.environment)
    result = subprocess.run(command, cwd=change.folder, env=environment, capture_output=True, text=True, timeout=120)
    assert result.returncode == 2
    assert ambiguous in result.stderr
