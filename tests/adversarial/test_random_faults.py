"""With 30% of responses failing at random, verdicts may be incomplete but are never wrong."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

import pytest
from adversarial.parties import Parties
from adversarial.scene import LINUX, Scene, SceneResult, entry, packages, unsigned
from hypothesis import settings
from servers.in_process import skip_retry_delays
from servers.random_faults import FaultInjector, RandomFault

RUNS = 30 if settings.get_current_profile_name() == "quick" else 2_000
PROBABILITY = 0.3
PLATFORM = "linux_amd64"
DENIALS = frozenset({"not-at-origin", "version-withdrawn"})
"""Codes for a valid registry response that says the service, provider or version does not exist."""


@pytest.fixture
def no_waiting() -> Iterator[None]:
    """Retry without delay."""
    with skip_retry_delays():
        yield


@pytest.mark.usefixtures("no_waiting")
def test_random_failures_never_cause_wrong_verdicts(scene: Scene, parties: Parties) -> None:
    draft = unsigned("widget")
    release = parties.sign(replace(draft, packages={PLATFORM: draft.packages[PLATFORM]}))
    hostile = packages("widget", build="by nobody")[PLATFORM]
    good = release.packages[PLATFORM].hashes
    scene.lock(entry(release, *good, *hostile.hashes))
    scene.serve(release)
    baseline = scene.check(*LINUX, "--no-cache", expected=1)
    expected = {hostile.zh: "disowned", hostile.h1: "unexplained"} | dict.fromkeys(good, "confirmed")
    assert baseline.verdicts("widget") == expected
    assert baseline.codes("widget") == set()

    faults: Counter[RandomFault] = Counter()
    outcomes: Counter[str] = Counter()
    violations: list[str] = []
    for seed in range(RUNS):
        chance = FaultInjector(seed=seed, probability=PROBABILITY)
        scene.serve(release, through=chance.wrap)
        result = scene.check_any(*LINUX, "--no-cache")
        faults += chance.happened
        outcomes[classify_outcome(result, expected)] += 1
        violations += [
            f"seed {seed}: {violation}\n{result.debug_output}" for violation in find_violations(result, expected)
        ]
    assert violations == [], "\n".join(violations)
    assert set(faults) == set(RandomFault)
    assert faults.total() > RUNS
    assert min(outcomes["as undisturbed"], outcomes["incomplete"], outcomes["partly"]) > RUNS // 20, outcomes


def classify_outcome(result: SceneResult, expected: dict[str, str]) -> str:
    verdicts = result.verdicts("widget")
    if verdicts == expected:
        return "as undisturbed"
    return "incomplete" if set(verdicts.values()) == {"unchecked"} else "partly"


def find_violations(result: SceneResult, expected: dict[str, str]) -> Iterator[str]:
    """Yield each invariant that the result violates."""
    codes, verdicts = result.codes("widget"), result.verdicts("widget")
    if not verdicts.keys() >= expected.keys():
        yield "a hash went"
    for text in verdicts.keys() - expected.keys():
        if verdicts[text] != "offered":
            yield f"{text}, which is not locked, is {verdicts[text]}"
    for text, correct in expected.items():
        verdict = verdicts[text]
        if verdict in (correct, "unchecked"):
            continue
        if correct != "confirmed" and verdict in ("disowned", "unexplained"):
            continue  # a planted hash is still flagged, with a different verdict
        if verdict == "unexplained" and codes & DENIALS:
            continue
        yield f"{text} is {verdict} instead of {correct}"
    if verdicts != expected and not codes:
        yield "nobody is told why something is missing"
    failed = {"disowned", "unexplained"} & set(verdicts.values()) or "error" in severities(result)
    if result.code != (1 if failed else 3):
        yield f"the exit code is {result.code}"
    if result.err:
        yield "stderr is not empty"


def severities(result: SceneResult) -> set[str]:
    return {problem["severity"] for problem in result.provider("widget")["problems"]}
