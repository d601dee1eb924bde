"""Tests for tags that move, disappear or redirect during an audit."""

import time
from collections.abc import Callable

import pytest
from builders.mirrors import DARWIN, LINUX, PLAIN, VERSION, WINDOWS, zh
from contract.oci.harness import (
    HOST,
    OciHarness,
    ScriptedRegistry,
    error_response,
    make_in_memory_harness,
    manifest_response,
    redirect,
)
from contract.oci.kinds import LINUX_ZIP, ZIPS, MemoryRepository
from contract.oci.providers import NAME, TAG, codes, is_hashed, make_provider_repo, serve_and_query

from lockwarden.core.authentication.evidence.events import ignore_event
from lockwarden.core.authentication.evidence.observations import ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci_mirror.source import OciMirrorSource
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.severity import Severity
from lockwarden.demo.world import Response


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


def query_changing_tag(harness: OciHarness, second: Callable[[], Response]) -> SourceResult:
    """Query a tag whose response changes after the first request."""
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    scripted.overrides[TAG] = lambda headers: (
        scripted.default_response(TAG) if len(harness.list_requests(TAG)) == 1 else second()
    )
    return serve_and_query(harness, scripted.respond)


def test_moved_tag_is_an_error(harness: OciHarness) -> None:
    other = MemoryRepository()
    moved_to = other.provider(zips={"linux_amd64": ZIPS["darwin_arm64"]})["digest"]
    result = query_changing_tag(harness, lambda: manifest_response(*other.manifests[moved_to]))
    (problem,) = result.problems
    assert (problem.code, problem.severity) == ("oci-tag-moved", Severity.ERROR)
    assert make_provider_repo().tags["1.2.3"] in problem.message
    assert moved_to in problem.message
    assert is_hashed(result)  # the audit used the original digest
    assert {chain.index_digest for chain in result.chains} == {make_provider_repo().tags["1.2.3"]}


def test_tag_moved_and_restored_is_reported_once(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    other = MemoryRepository()
    moved_to = manifest_response(*other.manifests[other.provider(zips={"linux_amd64": LINUX_ZIP})["digest"]])
    scripted.overrides[TAG] = lambda headers: (
        moved_to if len(harness.list_requests(TAG)) == 2 else scripted.default_response(TAG)
    )

    async def work(registries: OciClient) -> SourceResult:
        async with PackageStore(None, now=time.time) as store:
            source = OciMirrorSource(registries, store, UriTemplate.parse(f"{HOST}/{NAME}"), ClientSettings())
            release = await source.open(PLAIN, VERSION, platforms=(LINUX,), report=ignore_event)
            assert release.claimed == {platform: frozenset({zh(platform)}) for platform in (LINUX, DARWIN, WINDOWS)}
            for platform in (LINUX, DARWIN, LINUX):
                await release.check(platform)
            return release.build_result()

    harness.server.serve(scripted.respond)
    assert codes(harness.run(work)) == ["oci-tag-moved"]
    assert len(harness.list_requests(TAG)) == 2


def test_deleted_tag_is_an_error(harness: OciHarness) -> None:
    result = query_changing_tag(harness, lambda: error_response(404, "MANIFEST_UNKNOWN"))
    assert [(problem.code, problem.severity) for problem in result.problems] == [("oci-tag-gone", Severity.ERROR)]


def test_failed_tag_recheck_is_a_warning(harness: OciHarness) -> None:
    result = query_changing_tag(harness, lambda: error_response(403, "DENIED"))
    assert [(problem.code, problem.severity) for problem in result.problems] == [("oci-tag-unread", Severity.WARNING)]
    assert any(
        isinstance(observation, ComputedLocally) and observation.vouches for _, observation in result.observations
    )


def test_listed_but_missing_tag_is_reported(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()}, {TAG: error_response(404, "MANIFEST_UNKNOWN")})
    result = serve_and_query(harness, scripted.respond)
    assert (result.outcome, codes(result)) == (Outcome.NO_ANSWER, ["oci-tag-missing"])


def test_tag_redirect_is_followed(harness: OciHarness) -> None:
    scripted = ScriptedRegistry({NAME: make_provider_repo()})
    scripted.overrides[TAG] = redirect(f"https://{HOST}/cached{TAG}", 302)
    scripted.overrides[f"/cached{TAG}"] = lambda headers: scripted.default_response(TAG)
    assert is_hashed(serve_and_query(harness, scripted.respond))
    assert harness.list_requests("/cached") == [f"HEAD /cached{TAG}"] * 2
