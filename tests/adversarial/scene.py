"""Test harness that serves releases, writes a lock file and runs `lockwarden` on it."""

import contextlib
import io
import json
import os
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.three_providers import HOST, MIRROR
from servers.gpg_cache import cache_gpg_results
from servers.https import HttpsServer, Respond, make_world_handler
from servers.in_process import run_in_process
from servers.installed import COMMAND_TIMEOUT, PROGRAM, CommandResult
from servers.socket_bypass import bypass_sockets

from lockwarden.cli.main import lockwarden, main
from lockwarden.demo.lockfile import NAME, LockEntry, render_demo_lock_file
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.packages import DemoPackage, build_provider_package
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.world import Response, World

NOW = datetime.now(UTC)
BUILT = datetime(2026, 3, 4, 5, 6, tzinfo=UTC)
PLATFORMS = ("linux_amd64", "darwin_arm64")
LINUX = ("--platform", "linux_amd64")
BOTH = (*LINUX, "--platform", "darwin_arm64")
MIB = 1024 * 1024
MEMORY_LIMIT = 300 * MIB
"""Maximum resident memory in bytes for any input. A small input needs about a quarter of this."""
CPU_SECONDS_LIMIT = 30.0
"""Maximum CPU time for any input. A small input needs about one second."""


def days_ago(days: float) -> datetime:
    return NOW - timedelta(days=days)


def packages(name: str, version: str = "1.0.0", *, build: str = "", size: int = 2000) -> dict[str, DemoPackage]:
    """Build a package for each of PLATFORMS. A different `build` gives different contents."""
    return {
        platform: build_provider_package(name, version, platform, size=size, modified=BUILT, build=build)
        for platform in PLATFORMS
    }


def unsigned(name: str, *, version: str = "1.0.0", host: str = HOST, build: str = "") -> Release:
    """A release of HOST/acme/NAME without a signature."""
    return Release(address=f"{host}/acme/{name}", version=version, packages=packages(name, version, build=build))


def entry(release: Release, *hashes: str, constraints: str = "") -> LockEntry:
    """Return a lock entry with `hashes`, or by default with all of the release's hashes."""
    all_hashes = [text for package in release.packages.values() for text in package.hashes]
    return LockEntry(
        address=release.address, version=release.version, hashes=tuple(hashes or all_hashes), constraints=constraints
    )


def with_documents(release: Release, sums: bytes, signature: bytes) -> Callable[[World], World]:
    """Override the checksums file and signature served for a release."""
    documents = {release.sums_path: Response.from_bytes(sums), release.signature_path: Response.from_bytes(signature)}
    return lambda world: world.with_responses(release.files_host, documents)


@dataclass(frozen=True, slots=True, kw_only=True)
class SceneResult(CommandResult):
    """A command result with accessors for the providers in its JSON report."""

    @property
    def debug_output(self) -> str:
        """A summary of the run for assertion messages."""
        if not self.out.startswith("{"):
            return f"{self.code}: {self.out[:4000]}\n{self.err[:2000]}"
        lines = [f"{self.code}: {self.err[:2000]}"]
        for lock_file in self.report["lock_files"]:
            lines += [f"  {problem}" for problem in lock_file["problems"]]
            for provider in lock_file["providers"]:
                lines.append(provider["address"])
                lines += [f"  {row['verdict']} {row['hash']} {row['reasons']}" for row in provider["hashes"]]
                lines += [
                    f"  {problem['severity']} {problem['code']}: {problem['message']}"
                    for problem in provider["problems"]
                ]
        return "\n".join(lines)

    def codes(self, name: str) -> set[str]:
        """The codes of a provider's problems."""
        return {problem["code"] for problem in self.provider(name)["problems"]}

    def confirmed(self, name: str) -> set[str]:
        """Return the provider's confirmed hashes."""
        return {text for text, verdict in self.verdicts(name).items() if verdict == "confirmed"}


@dataclass(frozen=True, slots=True, kw_only=True)
class MeasuredResult(SceneResult):
    """A subprocess result with its resource usage."""

    seconds: float
    """CPU time, including child processes."""
    memory: int
    """Peak resident set size of the process or any child, in bytes."""


@dataclass(slots=True, kw_only=True)
class Scene:
    """The server, environment and working directory of a test."""

    server: HttpsServer
    environment: dict[str, str]
    folder: Path

    @property
    def lock_file(self) -> Path:
        return self.folder / NAME

    def serve(
        self,
        *releases: Release,
        at_mirror: Sequence[MirroredRelease] = (),
        answers: Callable[[World], World] = lambda world: world,
        through: Callable[[Respond], Respond] = lambda respond: respond,
    ) -> None:
        """Serve releases and a mirror. `answers` overrides responses and `through` wraps the request handler."""
        world = World.from_sites([*build_registry_sites(releases), build_mirror_site(MIRROR, at_mirror)])
        self.server.serve(through(make_world_handler(answers(world))))

    def lock(self, *entries: LockEntry) -> bytes:
        """Write the lock file as a client would, and return its bytes."""
        self.lock_file.write_text(render_demo_lock_file(entries), encoding="utf-8", newline="\n")
        return self.lock_file.read_bytes()

    def requested_paths(self, suffix: str) -> list[str]:
        """Return the requested paths that end with `suffix`."""
        return [request.path for request in self.server.journal.requests if request.path.endswith(suffix)]

    def check(self, *arguments: str | Path, expected: int, form: str = "json") -> SceneResult:
        """Run `check` in process, and assert the exit code and that the lock file is unchanged."""
        result = self.check_any(*arguments, form=form)
        assert result.code == expected, result.debug_output
        return result

    def check_any(self, *arguments: str | Path, form: str = "json") -> SceneResult:
        """Like `check`, but accept any exit code."""
        before = self.lock_file.read_bytes()
        result = self.run("check", *arguments, "--format", form)
        assert self.lock_file.read_bytes() == before
        return result

    def run(self, *arguments: str | Path) -> SceneResult:
        """Run a command in process and let exceptions propagate."""
        out, err = io.StringIO(), io.StringIO()
        with (
            pytest.MonkeyPatch.context() as patch,
            contextlib.redirect_stdout(out),
            contextlib.redirect_stderr(err),
            bypass_sockets(),
            cache_gpg_results(),
        ):
            patch.chdir(self.folder)
            for name in tuple(os.environ):
                patch.delenv(name)
            for name, value in self.environment.items():
                patch.setenv(name, value)
            code = lockwarden.main(list(map(str, arguments)), prog_name="lockwarden", standalone_mode=False)
        return SceneResult(code=code, out=out.getvalue(), err=err.getvalue())

    def check_main(self, *arguments: str | Path, expected: int, form: str = "json", **extra: str) -> SceneResult:
        """Like `check`, but run through `main` and also assert that no temporary files remain."""
        before = self.lock_file.read_bytes()
        result = self.run_main("check", *arguments, "--format", form, **extra)
        assert result.code == expected, result.debug_output
        self._assert_unchanged(before)
        return result

    def run_main(self, *arguments: str | Path, **extra: str) -> SceneResult:
        """Run a command through `main`, which turns errors into a message and an exit code."""
        code, out, err = run_in_process(
            lambda: main(list(map(str, arguments))), folder=self.folder, environment={**self.environment, **extra}
        )
        result = SceneResult(code=code, out=out, err=err)
        assert "Traceback" not in result.err, result.debug_output
        assert "internal error" not in result.err, result.debug_output
        return result

    def check_measured(self, *arguments: str | Path, expected: int, form: str = "json") -> MeasuredResult:
        """Run `check` in a subprocess and assert that it stays within the memory and CPU limits."""
        before = self.lock_file.read_bytes()
        command = [PROGRAM, "check", *arguments, "--format", form]
        result = run_measured(command, folder=self.folder, environment=self.environment)
        assert result.code == expected, result.debug_output
        assert "Traceback" not in result.err, result.debug_output
        assert "internal error" not in result.err, result.debug_output
        assert result.memory < MEMORY_LIMIT, result.memory
        assert result.seconds < CPU_SECONDS_LIMIT, result.seconds
        self._assert_unchanged(before)
        return result

    def _assert_unchanged(self, before: bytes) -> None:
        assert self.lock_file.read_bytes() == before
        assert sorted(path.name for path in self.folder.iterdir() if path.suffix == ".tmp") == []


_MEASURE = """
import json, resource, subprocess, sys
done = subprocess.run(sys.argv[2:], stdin=subprocess.DEVNULL, capture_output=True, timeout=float(sys.argv[1]))
used = resource.getrusage(resource.RUSAGE_CHILDREN)
json.dump([done.returncode, done.stdout.decode(), done.stderr.decode(), used.ru_utime + used.ru_stime, used.ru_maxrss],
          sys.stdout)
"""


def run_measured(command: Sequence[str | Path], *, folder: Path, environment: Mapping[str, str]) -> MeasuredResult:
    """Run a command as the only child of a wrapper process that measures its resource usage."""
    result = subprocess.run(
        [sys.executable, "-I", "-S", "-c", _MEASURE, str(COMMAND_TIMEOUT), *map(str, command)],
        cwd=folder,
        env=dict(environment),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT + 10,
    )
    assert result.returncode == 0, result.stderr
    code, out, err, seconds, kibibytes = json.loads(result.stdout)
    unit = 1 if sys.platform == "darwin" else 1024
    return MeasuredResult(code=code, out=out, err=err, seconds=seconds, memory=kibibytes * unit)
