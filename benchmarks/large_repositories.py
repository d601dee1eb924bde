"""Repositories that have grown large or old, where work that is repeated for each root or commit would dominate."""

import statistics
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.processes import LOCKWARDEN, Usage
from benchmarks.releases import PLATFORMS, ProviderSet, Release
from benchmarks.roots import LOCK_FILE, verify_lock_file, write_root, write_tree
from benchmarks.runner import Runner
from benchmarks.table import Row

THREE_VERSIONS: Final = ProviderSet("grown", 1, PLATFORMS[:3], 100_000, versions=3)
_LOCKED: Final = THREE_VERSIONS.platforms
_APPROVALS: Final = ".lockwarden/approvals.hcl"
_SIGNER: Final = "ada@example.test"
_NAMESPACE: Final = "approved-hashes@lockwarden"
_GIT: Final = "git -c user.name=B -c user.email=b@b.test -c gc.auto=0"
_COMMIT: Final = f"git add . && {_GIT} commit -qm B"
_UNIT: Final = 'include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n'
_APPROVAL: Final = """
approval "{address}" {{
  version = "0.{number}.0"
  hashes  = ["zh:{number:064x}"]
  verdict = "repackaged"
  by      = "Ada <ada@example.test>"
  at      = "{today}T00:00:00Z"
  reason  = "Our mirror repacks this release."
}}
"""

type _Command = Callable[[], Usage]


def measure_large_repositories(runner: Runner) -> Iterator[Row]:
    cases = {
        "`check -r`, 50 roots, 1,000 approvals": _prepare_approvals,
        "`check --base` after 100 signings": _prepare_signings,
        "`resolve`, 50 Terragrunt units": _prepare_conflicts,
        "`check -r`, a stack of 42 units in a file over 64 KiB": _prepare_stack,
        "The hook, one bump beside 100,000 files": _prepare_many_files,
        "The hook, one bump beside 500 units": _prepare_many_units,
    }
    for release in runner.releases:
        root = runner.create_directory("root")
        write_root(root, [release], _LOCKED)
        runner.repeat_with_baseline(partial(runner.run, root, LOCKWARDEN, "check"), 0)  # fills the cache
    for title, prepare in cases.items():
        top = runner.create_directory("repository")
        _run_shell(runner, top, "git init -q --template= -b main")
        runs = runner.measure({"lockwarden": prepare(runner, top)})
        yield Row(title, runs, _describe_cost(runs["lockwarden"]))


def _describe_cost(runs: list[Usage]) -> str:
    """CPU time depends less on the machine's load than the table's wall-clock time does."""
    note = f"{statistics.median(usage.cpu_seconds for usage in runs):.1f} s of CPU time."
    pairs = [(usage, usage.baseline) for usage in runs if usage.baseline is not None]
    if not pairs:
        return note
    cpu = statistics.median(usage.cpu_seconds / baseline.cpu_seconds for usage, baseline in pairs)
    memory = statistics.median(usage.peak_bytes / baseline.peak_bytes for usage, baseline in pairs)
    return f"{note} {cpu:.2f} of the baseline's CPU time, and {memory:.2f} of its peak memory."


def _prepare_approvals(runner: Runner, top: Path) -> _Command:
    write_tree(top, runner.releases[:1], _LOCKED, roots=50)
    _write(top / _APPROVALS, _render_approvals(runner.releases[0], 1000))
    _run_shell(runner, top, _COMMIT)
    return partial(runner.run, top, LOCKWARDEN, "check", "-r")


def _prepare_signings(runner: Runner, top: Path) -> _Command:
    """Each signing adds three approvals. The last one is the change under review."""
    write_tree(top, runner.releases[:1], _LOCKED, roots=1)
    _run_shell(runner, top, "ssh-keygen -q -t ed25519 -N '' -f ../approver")
    public_key = (top.parent / "approver.pub").read_text("utf-8")
    _write(top / "signers", f'{_SIGNER} namespaces="{_NAMESPACE}" {public_key}')
    _write(top / ".lockwarden.hcl", 'approvals {\n  allowed_signers = "signers"\n}\n')
    sign = f"ssh-keygen -q -Y sign -n {_NAMESPACE} -f ../approver < {_APPROVALS} > {_APPROVALS}.sig"
    for serial in range(1, 102):
        document = f'document {{\n  serial = {serial}\n  signer = "{_SIGNER}"\n}}\n'
        _write(top / _APPROVALS, document + _render_approvals(runner.releases[0], 3 * serial))
        _run_shell(runner, top, f"{sign} && {_COMMIT}")
    return partial(runner.run, top, LOCKWARDEN, "check", "-r", "--base=HEAD~")


def _prepare_conflicts(runner: Runner, top: Path) -> _Command:
    old, ours, theirs = runner.releases
    _write_units(top, old, 50)
    _run_shell(runner, top, f"{_COMMIT} && git switch -qc other")
    _write_units(top, theirs, 50)
    _run_shell(runner, top, f"{_COMMIT} && git switch -q main")
    _write_units(top, ours, 50)
    _run_shell(runner, top, _COMMIT)

    def resolve() -> Usage:
        _run_shell(runner, top, f"git reset -q --hard && ! {_GIT} merge other")
        usage = runner.run(top, LOCKWARDEN, "resolve", "-r", "--write")
        for unit in (top / "live").iterdir():
            verify_lock_file(unit, [theirs], _LOCKED)
        return usage

    return resolve


def _prepare_stack(runner: Runner, top: Path) -> _Command:
    write_root(top / "units/app", runner.releases[:1], _LOCKED)
    _write(top / "units/app/terragrunt.hcl", "")
    values = "".join(f"    service{number:02} = {{ ports = [80, 443] }}\n" for number in range(45))
    stack = ""
    for number in range(42):
        stack += f'unit "app{number}" {{\n  source = "../units/app"\n  path = "app{number}"\n'
        stack += f"  values = {{\n{values}  }}\n}}\n"
    _write(top / "live/terragrunt.stack.hcl", stack)
    _run_shell(runner, top, _COMMIT)
    return partial(runner.run, top, LOCKWARDEN, "check", "-r")


def _prepare_many_files(runner: Runner, top: Path) -> _Command:
    """An application has 10,000 directories, each with one JSON file and nine source files."""
    write_tree(top / "infra", runner.releases[:1], _LOCKED, roots=10)
    names = ["messages.json", *(f"part{number}.ts" for number in range(9))]
    for number in range(10_000):
        for name in names:
            _write(top / f"web/package{number // 100}/component{number}" / name, "{}\n")
    _run_shell(runner, top, _COMMIT)
    write_root(top / "infra/root0000", runner.releases[1:2], _LOCKED)
    return _prepare_hook(runner, top, f"infra/root0000/{LOCK_FILE}")


def _prepare_many_units(runner: Runner, top: Path) -> _Command:
    _write_units(top, runner.releases[0], 500)
    _run_shell(runner, top, _COMMIT)
    _write_units(top, runner.releases[1], 1)
    return _prepare_hook(runner, top, f"live/unit0/{LOCK_FILE}")


def _prepare_hook(runner: Runner, top: Path, edited: str) -> _Command:
    runner.run(top, "git", "add", edited)
    return partial(runner.run, top, LOCKWARDEN, "check", "--names-follow", "--base=HEAD", "--", edited)


def _write_units(top: Path, release: Release, count: int) -> None:
    """Write Terragrunt units that share one include and one module."""
    module = top / "modules/app"
    write_root(module, [release], _LOCKED)
    lock_text = (module / LOCK_FILE).read_text("utf-8")
    (module / LOCK_FILE).unlink()
    _write(top / "root.hcl", 'terraform {\n  source = "${get_parent_terragrunt_dir()}/modules/app"\n}\n')
    for number in range(count):
        unit = top / f"live/unit{number}"
        _write(unit / "terragrunt.hcl", f'{_UNIT}inputs = {{\n  name = "{unit.name}"\n}}\n')
        _write(unit / LOCK_FILE, lock_text)


def _render_approvals(release: Release, count: int) -> str:
    today = datetime.now(UTC).date()
    return "".join(_APPROVAL.format(address=release.address, number=number, today=today) for number in range(count))


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, "utf-8")


def _run_shell(runner: Runner, top: Path, script: str) -> None:
    runner.run(top, "sh", "-c", script)
