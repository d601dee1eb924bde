"""Compare registry audits with the recorded client runs, allowing for the known differences."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass

import pytest
from builders.run_results import run_of
from builders.schema import undescribed
from builders.tables import table
from builders.thorough import THOROUGH, cases_of_this_run
from conformance.comparison import differences, installable, verdict_difference
from conformance.deviations import Area, Aspect, dead_entries, expected
from conformance.differences import DIFFERENCES
from conformance.recordings import CASES, Run, runs, true_hashes
from conformance.site import (
    EVERY,
    Auditing,
    SourceMaker,
    Tools,
    accepted,
    hashes,
    lock_file,
    played,
    provider,
    rejudged,
    site,
)
from servers.authority import Authority

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.review.review import Review
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.severity import Severity

RUNS = runs("registry")
COMMON = cases_of_this_run(RUNS, lambda run: run.columns)
"""Covers each case with both clients and both hosts. One of the four combinations is left to thorough runs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Audited:
    """The results for all cases under one client's settings, starting without hashes."""

    review: Review
    """The review for the platform that the client locked."""
    written: LockFile
    """The lock file that `lockwarden lock` would write."""
    every: Review


def address(run: Run) -> str:
    return f"{run.place}/acme/{run.case}"


def direct(tools: Tools) -> RegistrySource:
    return RegistrySource(tools.http, tools.store, tools.verifier, tools.settings)


def through_host_blocks(port: int) -> SourceMaker:
    """Route the registries to localhost with `host` blocks, as in the recordings."""
    services = {"providers.v1": f"https://localhost:{port}/v1/providers/"}
    blocks = {"example.test": services, "registry.opentofu.org": services}

    return lambda tools: RegistrySource(tools.http, tools.store, tools.verifier, tools.settings, services=blocks)


def audited(world: Auditing, settings: ClientSettings, addresses: set[str]) -> Audited:
    empty = lock_file(dict.fromkeys(sorted(addresses), ()), client=settings.client)
    review = world.audit(empty, direct, settings=settings)
    all_platforms = world.audit(empty, direct, settings=settings, platforms=EVERY)
    return Audited(review=review, written=accepted(review), every=all_platforms)


@pytest.fixture(scope="module")
def audits() -> Mapping[ClientSettings, Audited]:
    """One audit for each recorded combination of client settings."""
    addresses: defaultdict[ClientSettings, set[str]] = defaultdict(set)
    for run in COMMON:
        addresses[run.settings].add(address(run))
    world = played()
    return {settings: audited(world, settings, providers) for settings, providers in addresses.items()}


def test_every_case_of_the_world_was_run_by_both_clients_for_both_hosts() -> None:
    assert len(CASES["registry"]) == 48
    assert {(run.client, run.case, run.place) for run in RUNS} == {
        (client, case, host)
        for client in {run.client for run in RUNS}
        for case in CASES["registry"]
        for host in ("example.test", "registry.opentofu.org")
    }


@table("run", COMMON, ids=str)
def test_lock_writes_and_the_audit_says_what_the_client_did(audits: Mapping[ClientSettings, Audited], run: Run) -> None:
    audit, names = audits[run.settings], true_hashes(run.case)
    actual = differences(provider(audit.review, address(run)), hashes(audit.written, address(run)), run.result, names)
    locked = run.result.hashes if run.result.succeeded else tuple(names)
    review = provider(rejudged(audit.every, {address(run): locked}), address(run))
    if verdicts := verdict_difference(review, run.result, names):
        actual[Aspect.VERDICTS] = verdicts
    assert actual == expected(Area.REGISTRY, run, DIFFERENCES)


@table("run", [run for run in COMMON if not run.result.succeeded], ids=str)
def test_what_the_client_refuses_or_crashes_on_offers_nothing_and_is_a_problem(
    audits: Mapping[ClientSettings, Audited], run: Run
) -> None:
    review = provider(audits[run.settings].review, address(run))
    assert review.audit is not None
    assert not installable(review)
    assert hashes(audits[run.settings].written, address(run)) == ()
    problems = [problem for result in review.audit.source_answers for problem in result.problems]
    assert any(problem.severity is not Severity.NOTE for problem in problems)


@table("run", [run for run in COMMON if run.case == "packages-lying"], ids=str)
def test_a_lying_registry_h1_is_named(audits: Mapping[ClientSettings, Audited], run: Run) -> None:
    review = provider(audits[run.settings].review, address(run))
    assert "registry-h1-differs" in {problem.code for problem in review.problems}
    assert review.has_failed


@pytest.mark.parametrize("client", [Client.OPENTOFU, pytest.param(Client.TERRAFORM, marks=pytest.mark.thorough)])
def test_neither_real_https_nor_a_host_block_that_leads_to_this_machine_changes_an_answer(
    authority: Authority, audits: Mapping[ClientSettings, Audited], client: Client
) -> None:
    settings = ClientSettings(client=client)
    client_addresses = sorted({address(run) for run in COMMON if run.settings == settings})
    addresses = set(client_addresses if THOROUGH else client_addresses[::4])
    with site(authority) as world:
        empty = lock_file(dict.fromkeys(sorted(addresses), ()), client=client)
        review = world.audit(empty, through_host_blocks(world.server.port), settings=settings)
        requests = {(request.host, request.path.split("/")[1]) for request in world.server.journal.requests}
    assert requests <= {("localhost", "v1"), ("localhost", "releases")}
    written, expected = accepted(review), audits[settings].written
    assert {name: hashes(written, name) for name in addresses} == {name: hashes(expected, name) for name in addresses}
    assert any(hashes(written, name) for name in addresses)


def test_every_report_of_them_is_what_the_published_schema_describes(audits: Mapping[ClientSettings, Audited]) -> None:
    for audit in audits.values():
        for review in (audit.review, audit.every) if THOROUGH else (audit.every,):
            assert undescribed(render_json_report(run_of(review))) == ()


def test_the_table_names_only_runs_that_there_are() -> None:
    assert dead_entries(Area.REGISTRY, RUNS, DIFFERENCES) == []
