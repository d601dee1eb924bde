"""Run every everyday command in one large repository, and compare its CPU time with that of `check`."""

import json
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.packages import write_package
from benchmarks.processes import LOCKWARDEN, Usage
from benchmarks.releases import NAMESPACE, PLATFORMS, ProviderSet, Release
from benchmarks.roots import LOCK_FILE, verify_lock_file, write_resources, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row

LONG_LIVED_PROVIDERS: Final = ProviderSet("listed", 5, PLATFORMS[:5], 100_000, versions=3)
_LOCKED: Final = PLATFORMS[:3]
_ADDED: Final = PLATFORMS[3]
_ROOTS: Final = 200
_OLDER_VERSIONS: Final = 500
_BANS: Final = 20
_UNTRACKED_FILES: Final = 40_000
_GIT: Final = "git -c user.name=B -c user.email=b@b.test -c gc.auto=0"
_CHECK: Final = "`check -r`, no change"
_CHECK_BASE: Final = "`check -r --base`, every root upgraded"
_CHECK_BUMPED: Final = "`check -r --base`, a bump in every root"
_CHECK_ALL: Final = "`check -r --base`, every provider upgraded"
_AFFECTED: Final = "`check -r --affected-only`, one upgrade"
_PINNED: Final = "`check --no-base`, every root upgraded with a pin"
_JOB_VARIABLES: Final = "CI=true", "GITHUB_BASE_REF=main"
_API_CHECK: Final = (
    "import sys; from lockwarden import api; sys.exit(api.check('.', api.Options(recursive=True)).exit_code)"
)


@dataclass(frozen=True)
class Command:
    title: str
    arguments: Sequence[str]
    branch: str = "main"
    prepare: Callable[[], object] | None = None
    """Runs after the branch is checked out, and is not measured."""
    verify: Callable[[], object] | None = None
    reference: str = _CHECK
    """The title of the command that this one is compared with."""
    same_change: str = ""
    """For a second comparison, the title of the `check --base` of the change that this command makes."""
    is_job: bool = False
    """Whether it runs with the variables of a pull request's job."""


class Repository:
    """Every root locks all providers. The branches `one`, `ours` and `theirs` upgrade the first provider.

    `pinned` adds that provider's pin to `theirs`, and `bumped` requires its new version. `all` upgrades every provider.
    """

    def __init__(self, runner: Runner, roots: int) -> None:
        self._runner = runner
        self.top = runner.create_directory("repository")
        self.roots = [self.top / f"root{number:04}" for number in range(roots)]
        versions = sorted({release.version for release in runner.releases})
        self.oldest, middle, self.newest = (
            [release for release in runner.releases if release.version == version] for version in versions
        )
        self.upgraded = [self.newest[0], *self.oldest[1:]]
        """What a root locks after an upgrade of the first provider."""

        self._run_shell("git init -q --template= -b main && git config user.name B && git config user.email b@b.test")
        self._write_policy()
        self._commit("main", self.roots, self.oldest)
        self._commit("one", self.roots[:1], self.upgraded)
        self._commit("ours", self.roots, [middle[0], *self.oldest[1:]])
        self._commit("all", self.roots, self.newest)
        self._commit("theirs", self.roots, self.upgraded)

        self._run_shell("git switch -qc bumped theirs")
        self.raise_constraints()
        self.raise_constraints(LOCK_FILE)
        self._run_shell(f"{_GIT} commit -qam bump")

        self._run_shell("git switch -qc pinned theirs && git update-ref refs/remotes/origin/main main")
        first = self.oldest[0]
        with (self.top / ".lockwarden.hcl").open("a", encoding="utf-8") as policy:
            policy.write(
                f'signing_key "{_read_fingerprint(runner, first)}" {{\n  providers = ["{first.address}"]\n}}\n'
            )
        self._run_shell(f"{_GIT} commit -qam pin")

    def switch(self, branch: str) -> None:
        """Discard what the previous command wrote."""
        self._run_shell(f"git reset -q --hard && git clean -qfdx && git switch -q {branch}")

    def start_merge(self) -> None:
        self._run_shell(f"! {_GIT} merge theirs")

    def stage_one_upgrade(self) -> None:
        write_root(self.roots[0], self.upgraded, _LOCKED)
        self._run_shell("git add .")

    def add_untracked_files(self) -> None:
        self.stage_one_upgrade()
        for number in range(_UNTRACKED_FILES):
            file = self.top / f"scratch/package{number // 40}/lib{number // 5 % 8}/{number}.js"
            file.parent.mkdir(parents=True, exist_ok=True)
            file.touch()

    def raise_constraints(self, name: str = "versions.tf") -> None:
        """Require the newest version of the first provider in one file of each root, as a bot would."""
        for root in self.roots:
            path = root / name
            path.write_text(path.read_text("utf-8").replace("~> 1.0", self.newest[0].version, 1), "utf-8")

    def stage_raised_constraints(self) -> None:
        self.raise_constraints()
        self._run_shell("git add .")

    def verify(self, releases: Sequence[Release], platforms: Sequence[str] = _LOCKED) -> None:
        for root in self.roots:
            verify_lock_file(root, releases, platforms)

    def _write_policy(self) -> None:
        providers = f'providers = ["{self.oldest[0].host}/{NAMESPACE}/*"]'
        bans = (
            f'deny {{\n  {providers}\n  versions = "= 0.{number + 1}.0"\n  reason = "Broken"\n}}\n'
            for number in range(_BANS)
        )
        (self.top / ".lockwarden.hcl").write_text("".join(bans), "utf-8")

    def _commit(self, branch: str, roots: Sequence[Path], releases: Sequence[Release]) -> None:
        if branch != "main":
            self._run_shell(f"git switch -qc {branch} main")
        for root in roots:
            write_root(root, releases, _LOCKED)
            write_resources(root, releases)
        self._run_shell(f"git add . && {_GIT} commit -qm {branch}")

    def _run_shell(self, script: str) -> None:
        self._runner.run(self.top, "sh", "-c", script)


def measure_commands(runner: Runner) -> Iterator[Row]:
    list_older_versions(runner)
    repository = Repository(runner, _ROOTS)
    commands = list_commands(runner, repository)
    runner.repeat_with_baseline(partial(fill_cache, runner), 0)

    ours: dict[str, list[Usage]] = {command.title: [] for command in commands}
    baseline: dict[str, list[Usage]] = {command.title: [] for command in commands}
    for round_number in range(runner.rounds):
        for command in commands:
            usage, earlier = runner.repeat_with_baseline(
                partial(run_command, runner, repository, command), round_number
            )
            assert usage is not None  # noqa: S101 - only the baseline can lack a command
            ours[command.title].append(usage)
            if earlier is not None:
                baseline[command.title].append(earlier)
            _report_progress(command, usage, earlier)

    for command in commands:
        note = _describe_cost(command, ours)
        if baseline[command.title]:
            note += f" Baseline: {_describe_cost(command, baseline)}"
        yield Row(command.title, {"lockwarden": ours[command.title]}, note)


def list_commands(runner: Runner, repository: Repository) -> list[Command]:
    first = repository.oldest[0]
    archive = runner.directory / first.get_file_name(f"{_LOCKED[0]}.zip")
    write_package(archive, 1000)
    affected = "check", "-r", "--affected-only"
    hook = "check", "--names-follow", "--base=HEAD", "--", f"{repository.roots[0].name}/.terraform.lock.hcl"
    fix_hook = "fix", "--names-follow", "--", *(f"{root.name}/versions.tf" for root in repository.roots)
    has_upgrade = partial(repository.verify, repository.upgraded)
    return [
        Command(_CHECK, ["check", "-r"]),
        Command("Plain `check` on a branch with one upgrade", ["check"], "one"),
        Command("`check --branch` with one upgrade", ["check", "--branch=one"]),
        Command(_CHECK_BASE, ["check", "-r", "--base=main"], "theirs"),
        Command(_CHECK_BUMPED, ["check", "-r", "--base=main"], "bumped"),
        Command(_CHECK_ALL, ["check", "-r", "--base=main"], "all"),
        Command(_PINNED, ["check", "--no-base"], "pinned"),
        Command("The same as a pull request's job", ["check"], "pinned", reference=_PINNED, is_job=True),
        Command("The hook, one upgrade", hook, prepare=repository.stage_one_upgrade),
        Command(_AFFECTED, affected, prepare=repository.stage_one_upgrade),
        Command(
            f"The same beside {_UNTRACKED_FILES:,} untracked files",
            affected,
            prepare=repository.add_untracked_files,
            reference=_AFFECTED,
        ),
        Command("`api.check`", ["-c", _API_CHECK]),
        Command("`list`", ["list", "-r"]),
        Command("`keys`", ["keys", "-r"]),
        Command("`init`", ["init", "-r"]),
        Command("`modules`", ["modules", "-r"]),
        Command("`bundle`", ["bundle", "-r", "-o", "evidence.tar"]),
        Command("`pin`", ["pin", first.address, _read_fingerprint(runner, first)]),
        Command("`approve`", ["approve", f"{first.address}={first.version}", str(archive), "--reason=Patched"]),
        Command("`fix`, nothing to repair", ["fix", "-r"]),
        Command("`fix` after a bump", ["fix", "-r"], prepare=repository.raise_constraints, verify=has_upgrade),
        Command(
            "The fix hook, a bump in every root",
            fix_hook,
            prepare=repository.stage_raised_constraints,
            verify=has_upgrade,
            same_change=_CHECK_BUMPED,
        ),
        Command("`upgrade` of one provider", ["upgrade", first.address, "-r"], verify=has_upgrade),
        Command(
            "`upgrade --all`",
            ["upgrade", "--all", "-r"],
            verify=partial(repository.verify, repository.newest),
            same_change=_CHECK_ALL,
        ),
        Command("`lock`, nothing to add", ["lock", "-r"]),
        Command(
            "`lock` of another platform",
            ["lock", "-r", f"--platform={_ADDED}"],
            verify=partial(repository.verify, repository.oldest, (*_LOCKED, _ADDED)),
        ),
        Command(
            "`resolve`, a conflict in every root",
            ["resolve", "-r", "--take=higher", "--write"],
            "ours",
            prepare=repository.start_merge,
            verify=has_upgrade,
            reference=_CHECK_BASE,
        ),
    ]


def run_command(runner: Runner, repository: Repository, command: Command) -> Usage | None:
    """Return None if the baseline lacks the command."""
    program = runner.program
    if command.arguments[0] == "-c":
        program = str(Path(program).with_name(Path(sys.executable).name))
    elif program != LOCKWARDEN and not _has_command(program, command.arguments[0]):
        return None
    repository.switch(command.branch)
    if command.prepare is not None:
        command.prepare()
    launcher = ("env", *_JOB_VARIABLES) if command.is_job else ()
    usage = runner.run(repository.top, *launcher, program, *command.arguments)
    if command.verify is not None:
        command.verify()
    return usage


def list_older_versions(runner: Runner) -> None:
    """Give each provider a long history. No command downloads these releases."""
    documents = runner.registry.documents
    for path in [path for path in documents if path.endswith("/versions")]:
        listed = json.loads(documents[path])["versions"]
        older = [listed[0] | {"version": f"0.{number + 1}.0"} for number in range(_OLDER_VERSIONS)]
        documents[path] = json.dumps({"versions": older + listed}).encode()


def fill_cache(runner: Runner) -> None:
    root = runner.create_directory("root")
    for version in sorted({release.version for release in runner.releases}):
        write_root(root, [release for release in runner.releases if release.version == version], PLATFORMS[:5])
        runner.run(root, LOCKWARDEN, "check")


def _has_command(program: str, name: str) -> bool:
    return subprocess.run([program, "help", name], capture_output=True, check=False).returncode == 0


def _read_fingerprint(runner: Runner, release: Release) -> str:
    command = ["gpg", "--batch", "--with-colons", "--show-keys"]
    listing = subprocess.check_output(
        command, input=release.public_key, stderr=subprocess.DEVNULL, text=True, env=runner.environ
    )
    return next(line for line in listing.splitlines() if line.startswith("fpr:")).split(":")[9]


def _report_progress(command: Command, usage: Usage, earlier: Usage | None) -> None:
    """The table comes only at the end, so an interrupted run would otherwise leave no figures."""
    baseline = "" if earlier is None else f" (baseline: {earlier.cpu_seconds:.2f})"
    sys.stderr.write(f"{command.title}: {usage.cpu_seconds:.2f} CPU seconds{baseline}\n")


def _describe_cost(command: Command, runs: dict[str, list[Usage]]) -> str:
    """The machine's speed drifts, so each run is compared only with the reference's run of its round."""
    seconds = statistics.median(usage.cpu_seconds for usage in runs[command.title])
    if command.title == command.reference:
        return f"{seconds:.1f} CPU seconds."
    references = filter(None, (command.reference, command.same_change))
    ratios = " and ".join(_describe_ratio(command.title, reference, runs) for reference in references)
    return f"{seconds:.1f} CPU seconds, {ratios}."


def _describe_ratio(title: str, reference: str, runs: dict[str, list[Usage]]) -> str:
    pairs = zip(runs[title], runs[reference], strict=True)
    ratio = statistics.median(usage.cpu_seconds / other.cpu_seconds for usage, other in pairs)
    return f"**{ratio:.1f}x** {reference.partition(',')[0]}"
