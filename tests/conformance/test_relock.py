"""Compare updates to existing lock files with the recorded client runs, including planted hashes."""

from collections.abc import Mapping

import pytest
from builders.reading import SECOND_READER, parse
from builders.tables import table
from conformance.comparison import differences
from conformance.deviations import Area, dead_entries, expected
from conformance.differences import DIFFERENCES
from conformance.initial_lock_files import PLANTED, PLANTED_CASE, initial_hashes
from conformance.recordings import Run, get_hash_labels, load_relock_runs
from conformance.site import (
    ALL_PLATFORMS,
    AUTO,
    ONLY_LINUX,
    TWO_PLATFORMS,
    AuditRunner,
    SourceDependencies,
    accept_suggestions,
    get_locked_hashes,
    get_provider,
    make_in_memory_site,
    make_lock_file,
)

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey, cycle_decision, list_allowed_decisions
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash

RUNS = load_relock_runs()
PROVIDERS = ("example.test/acme/plain", "registry.opentofu.org/acme/packages")
CASES = tuple(dict.fromkeys(run.case for run in RUNS))
CHOICES = {False: ONLY_LINUX, True: TWO_PLATFORMS}
"""Keyed by whether the command requested two platforms."""


def direct(tools: SourceDependencies) -> RegistrySource:
    return RegistrySource(tools.http, tools.store, tools.verifier, tools.settings)


def audit_case(world: AuditRunner, client: Client, case: str, platforms: PlatformChoice) -> Review:
    locked = {address: initial_hashes(case, address) for address in PROVIDERS}
    return world.audit(
        make_lock_file(locked, client=client), direct, settings=ClientSettings(client=client), platforms=platforms
    )


def has_two_platforms(run: Run) -> bool:
    return run.name.endswith("two platforms")


@pytest.fixture(scope="module")
def reviews() -> Mapping[tuple[Client, str, bool], Review]:
    """Reviews by client, lock file and whether two platforms were requested."""
    world = make_in_memory_site()
    return {
        (client, case, two): audit_case(world, client, case, choice)
        for client in Client
        for case in CASES
        for two, choice in CHOICES.items()
    }


@pytest.fixture(scope="module")
def planted() -> Mapping[tuple[Client, str], Review]:
    """Reviews of the lock file with a planted hash, by client and platform choice."""
    choices = {"auto": AUTO, "all": ALL_PLATFORMS, "linux_amd64": ONLY_LINUX}
    world = make_in_memory_site()
    return {
        (client, name): audit_case(world, client, PLANTED_CASE, choice)
        for client in Client
        for name, choice in choices.items()
    }


@table("run", RUNS, ids=str)
def test_relocked_hashes_match_client(reviews: Mapping[tuple[Client, str, bool], Review], run: Run) -> None:
    review, address = reviews[run.client, run.case, has_two_platforms(run)], run.target
    names = get_hash_labels(address.rpartition("/")[2])
    actual = differences(
        get_provider(review, address), get_locked_hashes(accept_suggestions(review), address), run.result, names
    )
    assert actual == expected(Area.RELOCK, run, DIFFERENCES)


@table("run", [run for run in RUNS if run.case == PLANTED_CASE], ids=str)
def test_clients_keep_planted_hash(run: Run) -> None:
    assert run.result.succeeded
    assert PLANTED in run.result.hashes


@table("address", PROVIDERS)
@table("choice", ["auto", "all"])
@table("client", Client)
def test_planted_hash_is_unexplained_and_can_be_dropped(
    planted: Mapping[tuple[Client, str], Review], client: Client, choice: str, address: str
) -> None:
    review = planted[client, choice]
    entry = get_provider(review, address)
    (row,) = [row for row in entry.rows if row.verdict.is_finding]
    assert (row.hash, row.verdict) == (Hash(PLANTED), Verdict.UNEXPLAINED)
    assert review.exit_code is ExitCode.FINDINGS
    assert HashKey.from_hash(entry.address, row.hash) not in dict(review.list_suggestions([entry]))

    decision = cycle_decision(
        review.get_decision(entry, row), list_allowed_decisions(row.verdict, usable=row.hash.usable)
    )
    assert decision is Decision.DROP
    decided = review.with_decisions(Decisions().decide([(HashKey.from_hash(entry.address, row.hash), decision)]))
    before = get_locked_hashes(review.lock_file, address)
    after = get_locked_hashes(parse(decided.render_lock_file(SECOND_READER), path="after"), address)
    assert after == tuple(hash_ for hash_ in before if hash_ != PLANTED)


@table("address", PROVIDERS)
@table("client", Client)
def test_planted_hash_is_unchecked_without_all_platforms(
    planted: Mapping[tuple[Client, str], Review], client: Client, address: str
) -> None:
    review = planted[client, "linux_amd64"]
    verdicts = {row.hash: row.verdict for row in get_provider(review, address).rows if row.locked}
    assert verdicts[Hash(PLANTED)] is Verdict.UNCHECKED
    assert review.exit_code is ExitCode.INCOMPLETE


@table("case", ["none", "unknown scheme"])
@table("client", Client)
def test_entry_that_accepts_any_package_fails(
    reviews: Mapping[tuple[Client, str, bool], Review], client: Client, case: str
) -> None:
    review = reviews[client, case, False]
    for address in PROVIDERS:
        assert "accepts-any-package" in {problem.code for problem in get_provider(review, address).problems}
    assert review.exit_code is ExitCode.FINDINGS


def test_recording_covers_every_case_client_and_provider() -> None:
    commands = ("providers lock", "providers lock, two platforms", "init", "init -upgrade")
    assert {(run.client, run.case, run.name) for run in RUNS} == {
        (client, case, f"{address} {command}")
        for client in Client
        for case in CASES
        for address in PROVIDERS
        for command in commands
    }
    assert len(CASES) == 9


def test_known_differences_are_not_stale() -> None:
    assert dead_entries(Area.RELOCK, RUNS, DIFFERENCES) == []
