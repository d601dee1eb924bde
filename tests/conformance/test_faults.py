"""Compare the handling of server faults with OpenTofu's, allowing for the known differences."""

import asyncio
import re
from dataclasses import dataclass

import pytest
from builders.tables import table
from builders.thorough import THOROUGH
from conformance.comparison import installable
from conformance.deviations import Area, Aspect, dead_entries, expected
from conformance.differences import DIFFERENCES
from conformance.fault_runs import (
    CONNECTION_FAULTS,
    FAULTS,
    Fault,
    audit_faults,
    count_stage_requests,
    faulty_world,
    group_by_fault,
    host_token,
)
from conformance.recordings import Run, load_runs
from conformance.site import accept_suggestions, get_locked_hashes, make_in_memory_site, reevaluate, serve_site
from servers.authority import Authority
from servers.faults import STAGES
from servers.journal import Request

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.sources.http.retries import MAX_FREE_RETRIES
from lockwarden.core.values.errors import Stage

FATAL_STAGES = {
    "versions": Stage.VERSIONS,
    "metadata": Stage.METADATA,
    "sums": Stage.SUMS,
    "signature": Stage.SIGNATURE,
    "index": Stage.INDEX,
    "archives": Stage.ARCHIVES,
}
"""The stages whose failure leaves nothing to audit."""
PACKAGES = frozenset({"package", "mirrorpackage"})
NO_JSON = frozenset({"html", "empty", "badjson", "array"})
ALTERED = frozenset({"trailing", "longer"})
HAS_TOKENS = frozenset({"versions", "metadata", "index", "archives"})
"""The stages whose requests carry a token."""
CODES = {
    "truncated": "short-body",
    "reset": "connection-reset",
    "redirectloop": "too-many-redirects",
    "redirectnowhere": "redirect-refused",
    "redirecthttp": "redirect-refused",
    "texttype": "content-type",
    "notype": "content-type",
}
"""Problem codes that do not depend on the stage."""
CONTENT_CODES = {
    "versions": "answer-malformed",
    "metadata": "answer-malformed",
    "index": "unusable-json",
    "archives": "unusable-json",
    "sums": "package-not-listed",
    "signature": "signature-undecodable",
    "package": "package-contradicts-shasum",
    "mirrorpackage": "package-not-an-archive",
}
"""The problem code for an invalid response body at each stage."""
SPECIAL_CODES = {
    ("versions", "s404"): "not-at-origin",
    ("metadata", "s404"): "platform-missing",
    ("archives", "s404"): "mirror-contradicts-itself",
    ("index", "html"): "html",
    ("archives", "html"): "html",
    ("signature", "empty"): "signature-unknown-issuer",
    ("sums", "trailing"): "signature-bad",
    ("sums", "longer"): "signature-bad",
}
CONTENT_ERRORS = frozenset({*CONTENT_CODES.values(), "signature-unknown-issuer", "signature-bad"})
ABSENT = {("versions", "s404"), ("index", "s404")}
"""Responses that mean "provider not found" rather than a failed request."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultResult:
    review: Review
    requests: tuple[Request, ...]


@pytest.fixture(scope="module")
def fault_results(authority: Authority) -> dict[Fault, FaultResult]:
    """Audit each fault on its own host and check that no other host was contacted.

    Faults in response content use the in-memory transport, except in thorough runs.
    """
    network_faults = [fault for fault in FAULTS if THOROUGH or fault.fault in CONNECTION_FAULTS]
    in_memory = make_in_memory_site(faulty_world())
    with serve_site(authority, faulty_world()) as world:
        reviews = asyncio.run(audit_faults(world, network_faults))
        journal = world.server.journal.requests
        refused = world.proxy.refused.requests
    reviews |= asyncio.run(audit_faults(in_memory, [fault for fault in FAULTS if fault not in reviews]))
    journal += in_memory.journal.requests
    assert refused == (), "plain http, or a host that is not of the tests, was asked for"
    assert {request.scheme for request in journal} == {"https"}
    requests = group_by_fault(journal)
    return {fault: FaultResult(review=review, requests=requests[fault]) for fault, review in reviews.items()}


def recorded_without_fault(fault: Fault) -> tuple[str, ...]:
    """Return the hashes that OpenTofu locks if the fault is absent or undetected."""
    area, case, name = (
        ("network_mirror", "both", "example.test init")
        if fault.at_mirror
        else (
            "registry",
            "plain",
            "example.test init",
        )
    )
    (run,) = [run for run in load_runs(area) if (run.client, run.case, run.name) == (fault.run.client, case, name)]
    if fault.stage == "mirrorpackage" and fault.fault in ALTERED:
        # The archive differs but its content does not, so only the h1 matches and is locked.
        return tuple(hash_ for hash_ in run.result.hashes if hash_.startswith("h1:"))
    return run.result.hashes


def find_token_recipients(fault: Fault, requests: tuple[Request, ...]) -> frozenset[str]:
    """Return the origins that received a token, naming the faulty host `localhost` as in the recording."""
    servers = {f"{request.scheme}://{request.host}" for request in requests if request.authorization is not None}
    return frozenset(server.replace(fault.host, "localhost") for server in servers)


def get_expected_code(fault: Fault) -> str:
    key = (fault.stage, fault.fault)
    if key in SPECIAL_CODES:
        return SPECIAL_CODES[key]
    if fault.fault in {"s401", "s403"} and fault.stage in HAS_TOKENS:
        return "credentials-rejected"
    if re.match(r"s\d{3}", fault.fault):
        return "http-status"
    return CODES.get(fault.fault) or CONTENT_CODES[fault.stage]


@table("fault", FAULTS, ids=str)
def test_outcome_and_requests_match_client(fault_results: dict[Fault, FaultResult], fault: Fault) -> None:
    review, requests = fault_results[fault].review, fault_results[fault].requests
    actual: dict[Aspect, str] = {}
    provider = review.providers[0]
    if installable(provider) != fault.is_survived:
        actual[Aspect.REFUSAL] = "installed" if installable(provider) else "refused"
    written = get_locked_hashes(accept_suggestions(review), fault.address)
    if written != (recorded_without_fault(fault) if fault.is_survived else ()):
        actual[Aspect.HASHES] = ", ".join(written) or "nothing"
    count = count_stage_requests(fault, requests)
    # These two files are requested together. A refusal of one costs no retry while the host serves the other.
    has_free_retries = fault.stage in {"sums", "signature"} and fault.fault in {"s429", "s503"}
    if has_free_retries:
        assert fault.requests <= count <= fault.requests + MAX_FREE_RETRIES
    elif count != fault.requests:
        actual[Aspect.REQUESTS] = str(count)
    if (recipients := find_token_recipients(fault, requests)) != fault.token_sent_to:
        actual[Aspect.TOKENS] = ", ".join(sorted(recipients))
    assert actual == expected(Area.FAULTS, fault.run, DIFFERENCES)


@table("fault", FAULTS, ids=str)
def test_token_is_sent_only_to_own_host_for_metadata(fault_results: dict[Fault, FaultResult], fault: Fault) -> None:
    for request in fault_results[fault].requests:
        if request.authorization is not None:
            assert (request.scheme, request.host) == ("https", fault.host)
            assert request.authorization == f"Bearer {host_token(fault.host)}"
            assert not re.search(r"\.zip$|SHA256SUMS(\.sig)?$", request.path)


@table("fault", [fault for fault in FAULTS if not fault.is_survived or fault.fault == "redirecthttp"], ids=str)
def test_failure_is_attributed_to_its_stage(fault_results: dict[Fault, FaultResult], fault: Fault) -> None:
    provider = fault_results[fault].review.providers[0]
    assert provider.audit is not None
    (result,) = provider.audit.source_answers
    if (fault.stage, fault.fault) in ABSENT:
        assert result.outcome is Outcome.NOT_THERE
        assert result.detail
        return
    problems = [problem for problem in provider.problems if problem.code == get_expected_code(fault)]
    assert problems, [problem.code for problem in provider.problems]
    assert all(problem.hint for problem in problems)
    if fault.stage in PACKAGES:
        assert result.outcome is Outcome.ANSWERED
        assert result.platforms
        assert "package" in problems[0].message
    elif result.outcome is Outcome.NO_ANSWER:
        assert problems[0].cause is not None
        assert problems[0].cause.stage is FATAL_STAGES[fault.stage]
        assert FATAL_STAGES[fault.stage].label in problems[0].message
    else:
        assert fault.stage in {"sums", "signature"} or fault.fault == "s404"


@table("fault", [fault for fault in FAULTS if not fault.is_survived], ids=str)
def test_not_found_is_distinct_from_no_response(fault_results: dict[Fault, FaultResult], fault: Fault) -> None:
    provider = fault_results[fault].review.providers[0]
    assert provider.audit is not None
    (result,) = provider.audit.source_answers
    outcomes = {result.outcome, *(package.outcome for package in result.packages)}
    not_found = (fault.stage, fault.fault) in {*ABSENT, ("metadata", "s404")}
    assert (Outcome.NOT_THERE in outcomes) == not_found
    if fault.stage not in {"sums", "signature"} and not not_found and fault.fault not in NO_JSON | ALTERED:
        assert Outcome.NO_ANSWER in outcomes
        assert provider.incomplete


@table("fault", [fault for fault in FAULTS if fault.stage == "mirrorpackage"], ids=str)
def test_altered_mirror_package_fails_despite_matching_h1(
    fault_results: dict[Fault, FaultResult], fault: Fault
) -> None:
    codes = {problem.code for problem in fault_results[fault].review.providers[0].problems}
    assert ("mirror-hash-mismatch" in codes) == (fault.fault in NO_JSON | ALTERED)


@table("fault", FAULTS, ids=str)
def test_correct_hashes_are_confirmed_only_with_evidence(fault_results: dict[Fault, FaultResult], fault: Fault) -> None:
    locked = recorded_without_fault(fault)
    review = reevaluate(fault_results[fault].review, {fault.address: locked})
    confirmed = {row.hash.text for row in review.providers[0].rows if row.verdict is Verdict.CONFIRMED}
    altered = fault.stage == "mirrorpackage" and fault.fault in ALTERED
    if fault.is_survived and fault.fault != "redirecthttp":
        assert confirmed == set(locked)
        assert review.exit_code is (ExitCode.FINDINGS if altered else ExitCode.OK)
        return
    # The signed checksums confirm zh hashes even if the package is unavailable or does not match.
    assert confirmed == {hash_ for hash_ in locked if fault.stage == "package" and hash_.startswith("zh:")}
    has_findings = fault.stage in {"sums", "signature", *PACKAGES} and get_expected_code(fault) in CONTENT_ERRORS
    assert review.exit_code is (ExitCode.FINDINGS if has_findings else ExitCode.INCOMPLETE)


def test_recording_covers_every_stage_and_fault() -> None:
    by_stage = {stage: {fault.fault for fault in FAULTS if fault.stage == stage} for stage in STAGES}
    assert len(FAULTS) == 256
    assert len({frozenset(faults) for faults in by_stage.values()}) == 1


def test_known_differences_are_not_stale() -> None:
    recorded: list[Run] = [fault.run for fault in FAULTS]
    assert dead_entries(Area.FAULTS, recorded, DIFFERENCES) == []
