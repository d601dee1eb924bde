"""Run the benchmarks and print the results as Markdown."""

import argparse
import json
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import asdict, replace
from pathlib import Path

import platformdirs

from benchmarks.machine import describe_machine
from benchmarks.processes import RunError
from benchmarks.releases import build_releases, read_releases
from benchmarks.runner import Runner
from benchmarks.scenarios import QUICK_SCENARIOS, SCENARIOS
from benchmarks.server import serve_registry
from benchmarks.table import Row, format_table


def main() -> int:
    """Return 1 if a program failed or produced a wrong result."""
    options = _parse_arguments()
    machine = describe_machine(options.baseline)
    rows: list[Row] = []
    exit_code = 0
    for name in options.scenarios or (QUICK_SCENARIOS if options.quick else SCENARIOS):
        sys.stderr.write(f"{time.strftime('%X')} running {name}\n")
        try:
            rows += _run_scenario(name, options)
        except RunError as error:
            sys.stderr.write(f"{error}\n")
            rows.append(Row(name, {}, "**Failed.**"))
            exit_code = 1
    sys.stdout.write(f"{machine} Rounds: {options.rounds}.\n\n{format_table(rows)}")
    if options.json is not None:
        document = {"schema": "lockwarden.benchmarks/2", "machine": machine, "rows": list(map(asdict, rows))}
        options.json.write_text(json.dumps(document, indent=1) + "\n", encoding="utf-8")
    return exit_code


def _run_scenario(name: str, options: argparse.Namespace) -> Iterator[Row]:
    providers, measure, host = SCENARIOS[name]
    if name == "large" and options.large_provider is not None:
        providers = replace(providers, content=options.large_provider.resolve())
    releases = build_releases(options.cache, providers)
    with (
        tempfile.TemporaryDirectory(prefix="lockwarden-bench-") as directory,
        serve_registry(releases, Path(directory, "ca.pem"), host) as registry,
    ):
        served = read_releases(releases, host)
        yield from measure(Runner(Path(directory), registry, providers, served, options.rounds, options.baseline))


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    cache = platformdirs.user_cache_path("lockwarden-benchmarks")
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help=f"default: {', '.join(SCENARIOS)}")
    parser.add_argument("--quick", action="store_true", help=f"run only {' and '.join(QUICK_SCENARIOS)}")
    parser.add_argument("--rounds", type=int, default=3, metavar="N", help="runs of each command (default: 3)")
    parser.add_argument("--baseline", metavar="PROGRAM", help="compare with the `lockwarden` of an earlier release")
    parser.add_argument("--large-provider", type=Path, metavar="FILE", help="executable for the `large` scenario")
    parser.add_argument("--cache", type=Path, default=cache, metavar="DIR", help="where to keep packages (about 3 GB)")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also save the individual runs")
    options = parser.parse_args()
    if unknown := set(options.scenarios) - SCENARIOS.keys():
        parser.error(f"unknown scenario {min(unknown)}. Choose from {', '.join(SCENARIOS)}")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if options.large_provider is not None and not options.large_provider.is_file():
        parser.error(f"{options.large_provider} is not a file")
    if options.baseline is not None:
        program = shutil.which(options.baseline)
        if program is None:
            parser.error(f"{options.baseline} is not an executable file")
        options.baseline = str(Path(program).absolute())
    return options


if __name__ == "__main__":
    sys.exit(main())
