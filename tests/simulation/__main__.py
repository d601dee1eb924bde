"""Simulate many teams on all cores, or replay one seed or story with its transcript."""

import argparse
import itertools
import multiprocessing
import os
import random
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, ProcessPoolExecutor, wait
from dataclasses import astuple

from simulation.all_stories import STORIES
from simulation.expected import EXPECTED_FAILURES
from simulation.pull_requests import HABITS
from simulation.runner import Outcome, run_seed, run_steps, shrink
from simulation.setups import CHOICES, JOBS
from simulation.steps import EVENTS


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="make simulate SIMULATE=", description=__doc__)
    parser.add_argument("--pull-requests", type=int, default=500, help="stop after this many (default: 500)")
    parser.add_argument("--first-seed", type=int, default=random.randrange(10**9), help="default: a random one")
    parser.add_argument("--seed", type=int, help="replay this seed, and print every command and its output")
    parser.add_argument("--story", choices=STORIES, metavar="NAME", help="replay this story in the same way")
    parser.add_argument("--model", action="store_true", help="do not run terraform and tofu, even if they are on PATH")
    return parser.parse_args()


def search(pool: ProcessPoolExecutor, arguments: argparse.Namespace) -> list[Outcome]:
    seeds, running, outcomes = itertools.count(arguments.first_seed), set(), []
    done = 0
    while running or done < arguments.pull_requests:
        while done < arguments.pull_requests and len(running) < os.cpu_count():
            running.add(pool.submit(run_seed, next(seeds), uses_real_client=not arguments.model))
        finished, running = wait(running, return_when=FIRST_COMPLETED)
        for future in finished:
            outcome = future.result()
            outcomes.append(outcome)
            done += outcome.pull_requests
            result = outcome.transcript[-1] if outcome.failure else "passed"
            print(f"[{done}/{arguments.pull_requests}] seed {outcome.seed}: {result}", file=sys.stderr)
    return outcomes


def iter_row_names(outcome: Outcome) -> Iterator[str]:
    for step in outcome.steps:
        yield step.event
        yield from (f"{name}: {value}" for name, value in step.choices.items() if name in HABITS)


def tabulate_events(outcomes: Sequence[Outcome]) -> Iterator[str]:
    """Yield a row for each event, with a column for each part of a set-up."""
    columns = [value for values in (*CHOICES.values(), JOBS) for value in values]
    counts = {column: Counter() for column in ("total", *columns)}
    for outcome in outcomes:
        for column in ("total", *astuple(outcome.setup)):
            counts[column].update(iter_row_names(outcome))
    yield "Set-ups: " + ", ".join(f"{number} {column}" for number, column in enumerate(columns, 1))
    yield f"{'Events (- is impossible)':36}total" + "".join(f"{number + 1:>4}" for number in range(len(columns)))
    missing = 0
    rows = {name: event.impossible_with for name, event in EVENTS.items() if event.weight}
    rows |= {f"{habit}: {value}": () for habit, values in HABITS.items() for value in values[1:]}
    rows["push: True"] = ("no remote",)
    for name, impossible in rows.items():
        cells = ["-" if column in impossible else counts[column][name] for column in columns]
        missing += cells.count(0)
        yield f"{name:36}{counts['total'][name]:>5}" + "".join(f"{cell:>4}" for cell in cells)
    yield f"Possible pairs of set-up and event that did not occur: {missing}"


def summarize(outcomes: Sequence[Outcome]) -> Iterator[str]:
    seeds = [outcome.seed for outcome in outcomes]
    total = sum(outcome.pull_requests for outcome in outcomes)
    real = sum(outcome.pull_requests for outcome in outcomes if outcome.has_real_client)
    yield f"Seeds {min(seeds)} to {max(seeds)}: {total} pull requests, {real} of them with a real client."
    plain = sum(outcome.pull_requests for outcome in outcomes if outcome.setup.runs_plain_check)
    decided = sum(outcome.plain_jobs for outcome in outcomes)
    yield f"{plain} pull requests had a plain check as their job. It decided {decided} runs of that job."
    if sizes := [size for outcome in outcomes for size in outcome.report_sizes]:
        short = sum(lines <= 30 for lines, _ in sizes) / len(sizes)
        single = sum(commands <= 1 for _, commands in sizes) / len(sizes)
        yield f"{len(sizes)} honest changes failed. {short:.1%} of their reports fit 30 lines."
        yield f"{single:.1%} of those reports offer at most one command."
    given_up = sum((outcome.given_up for outcome in outcomes), Counter())
    yield f"The engineer gave up on {given_up.total()} honest pull requests ({given_up.total() / total:.1%})."
    yield from (f"{count:>6}  {reason}" for reason, count in given_up.most_common())
    failures = Counter(outcome.failure for outcome in outcomes if outcome.failure)
    for failure, count in sorted(failures.items()):
        status = EXPECTED_FAILURES.get(failure, "NOT EXPECTED")
        yield f"Promise {failure[0]}, {count} seeds: {failure[1]} ({status})"
    yield f"Seeds that broke a promise: {failures.total()}. Expected failures listed: {len(EXPECTED_FAILURES)}."


def replay(arguments: argparse.Namespace) -> Outcome:
    if arguments.story is None:
        return run_seed(arguments.seed, uses_real_client=not arguments.model)
    story = STORIES[arguments.story]
    return run_steps(story.setup, story.steps, uses_real_client=not arguments.model)


def main() -> int:
    arguments = parse_arguments()
    if arguments.seed is not None or arguments.story is not None:
        outcome = replay(arguments)
        print(outcome.setup, *outcome.transcript, sep="\n")
        return int(outcome.failure is not None)

    with ProcessPoolExecutor(mp_context=multiprocessing.get_context("spawn")) as pool:
        outcomes = search(pool, arguments)
        print(*tabulate_events(outcomes), *summarize(outcomes), sep="\n", flush=True)
        longest_first = sorted(outcomes, key=lambda outcome: -len(outcome.steps))
        examples = {outcome.failure: outcome for outcome in longest_first if outcome.is_unexpected}
        for outcome in pool.map(shrink, examples.values()):
            print(outcome.format_story(), flush=True)
    return int(bool(examples))


if __name__ == "__main__":
    sys.exit(main())
