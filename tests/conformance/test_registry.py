"""Compare registry audits with the recorded client runs, allowing for the known differences."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass

import pytest
from builders.run_results import make_run_result
from builders.schema import find_schema_errors
from builders.tables import table
from builders.thorough import THOROUGH
from conformance.comparison import differences, installable, verdict_difference
from conformance.deviations import Area, Aspect, dead_entries, expected
from conformance.differences import DIFFERENCES
from conformance.recordings import CASES, Run, get_hash_labels, load_runs
from conformance.site import (
    ALL_PLATFORMS,
    AuditRunner,
    SourceDependencies,
    SourceFactory,
    accept_suggestions,
    get_locked_hashes,
    get_provider,
    make_in_memory_site,
    make_lock_file,
    reevaluate,
    serve_site,
)
from servers.authority import Authority

from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.review.review import Review
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.severity import Severity

RUNS = load_runs("registry")


@dataclass(frozen=True, slots=True, kw_only=True)
class RegistryAudit:
    """The results for all cases under one client's settings, starting without hashes."""

    review: Review
    """The review for the platform that the client locked."""
    written: LockFile
    """The lock file that `lockwarden lock` would write."""
    all_platforms: Review


def address(run: Run) -> str:
    return f"{run.target}/acme/{run.case}"


def direct(tools: SourceDependencies) -> RegistrySource:
    return RegistrySource(tools.http, tools.store, tools.verifier, tools.settings)


def through_host_blocks(port: int) -> SourceFactory:
    """Route the registries to localhost with `host` blocks, as in the recordings."""
    services = {"providers.v1": f"https://localhost:{port}/v1/providers/"}
    blocks = {"example.test": services, "registry.opentofu.org": services}

    return lambda tools: RegistrySource(tools.http, tools.store, tools.verifier, tools.settings, services=blocks)


def audit_registry(world: AuditRunner, settings: ClientSettings, addresses: set[str]) -> RegistryAudit:
    empty = make_lock_file(dict.fromkeys(sorted(addresses), ()), client=settings.client)
    review = world.audit(empty, direct, settings=settings)
    all_platforms = world.audit(empty, direct, settings=settings, platforms=ALL_PLATFORMS)
    return RegistryAudit(review=review, written=accept_suggestions(review), all_platforms=all_platforms)


@pytest.fixture(scope="module")
def audits() -> Mapping[ClientSettings, RegistryAudit]:
    """One audit for each recorded combination of client settings."""
    addresses: defaultdict[ClientSettings, set[str]] = defaultdict(set)
    for run in RUNS:
        addresses[run.settings].add(address(run))
    world = make_in_memory_site()
    return {settings: audit_registry(world, settings, providers) for settings, providers in addresses.items()}


def test_recording_covers_every_case_client_and_host() -> None:
    assert len(CASES["registry"]) == 48
    assert {(run.client, run.case, run.target) for run in RUNS} == {
        (client, case, host)
        for client in {run.client for run in RUNS}
        for case in CASES["registry"]
        for host in ("example.test", "registry.opentofu.org")
    }


@table("run", RUNS, ids=str)
def test_locked_hashes_and_verdicts_match_client(audits: Mapping[ClientSettings, RegistryAudit], run: Run) -> None:
    audit, names = audits[run.settings], get_hash_labels(run.case)
    actual = differences(
        get_provider(audit.review, address(run)), get_locked_hashes(audit.written, address(run)), run.result, names
    )
    locked = run.result.hashes if run.result.succeeded else tuple(names)
    review = get_provider(reevaluate(audit.all_platforms, {address(run): locked}), address(run))
    if verdicts := verdict_difference(review, run.result, names):
        actual[Aspect.VERDICTS] = verdicts
    assert actual == expected(Area.REGISTRY, run, DIFFERENCES)


@table("run", [run for run in RUNS if not run.result.succeeded], ids=str)
def test_rejected_release_reports_problem_and_adds_no_hashes(
    audits: Mapping[ClientSettings, RegistryAudit], run: Run
) -> None:
    review = get_provider(audits[run.settings].review, address(run))
    assert review.audit is not None
    assert not installable(review)
    assert get_locked_hashes(audits[run.settings].written, address(run)) == ()
    problems = [problem for result in review.audit.source_answers for problem in result.problems]
    assert any(problem.severity is not Severity.NOTE for problem in problems)


@table("run", [run for run in RUNS if run.case == "packages-lying"], ids=str)
def test_wrong_registry_h1_is_reported(audits: Mapping[ClientSettings, RegistryAudit], run: Run) -> None:
    review = get_provider(audits[run.settings].review, address(run))
    assert "registry-h1-differs" in {problem.code for problem in review.problems}
    assert review.has_failed


@pytest.mark.parametrize("client", [Client.OPENTOFU, Client.TERRAFORM])
def test_results_are_same_over_https_with_host_blocks(
    authority: Authority, audits: Mapping[ClientSettings, RegistryAudit], client: Client
) -> None:
    settings = ClientSettings(client=client)
    client_addresses = sorted({address(run) for run in RUNS if run.settings == settings})
    addresses = set(client_addresses if THOROUGH else client_addresses[::4])
    with serve_site(authority) as world:
        empty = make_lock_file(dict.fromkeys(sorted(addresses), ()), client=client)
        review = world.audit(empty, through_host_blocks(world.server.port), settings=settings)
        requests = {(request.host, request.path.split("/")[1]) for request in world.server.journal.requests}
    assert requests <= {("localhost", "v1"), ("localhost", "releases")}
    written, expected = accept_suggestions(review), audits[settings].written
    assert {name: get_locked_hashes(written, name) for name in addresses} == {
        name: get_locked_hashes(expected, name) for name in addresses
    }
    assert any(get_locked_hashes(written, name) for name in addresses)


def test_json_reports_match_schema(audits: Mapping[ClientSettings, RegistryAudit]) -> None:
    for audit in audits.values():
        for review in (audit.review, audit.all_platforms) if THOROUGH else (audit.all_platforms,):
            assert find_schema_errors(render_json_report(make_run_result(review))) == ()


def test_known_differences_are_not_stale() -> None:
    assert dead_entries(Area.REGISTRY, RUNS, DIFFERENCES) == []
