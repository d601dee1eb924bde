"""Compare predicted install and runtime coverage with the recorded client runs."""

from collections.abc import Mapping

import pytest
from builders.tables import table
from conformance.initial_lock_files import initial_hashes
from conformance.recordings import Run, load_relock_runs, load_runs
from conformance.site import LINUX, TWO_PLATFORMS, Site, SourceFactory, get_provider, make_lock_file, serve_site
from contract.oci.kinds import MemoryRepository
from servers.authority import Authority
from servers.golden import WORLD, GoldenWorld
from servers.https import Respond
from servers.oci_registry import running_registry

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.coverage.cells import compute_coverage
from lockwarden.core.review.coverage.outcomes import Coverage, CoverageOutcome
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci_mirror.source import OciMirrorSource
from lockwarden.core.sources.registry.source import RegistrySource
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.oci_templates import UriTemplate

ADDRESS = "example.test/acme/plain"
RUNS = load_runs("grid")
CASES = tuple(dict.fromkeys(run.case for run in RUNS))
INITS = tuple(run for run in load_relock_runs() if run.name == f"{ADDRESS} init")
"""Runs of `init` against the registry, without -lockfile=readonly."""
INSTALLED = frozenset({CoverageOutcome.ACCEPTED, CoverageOutcome.ACCEPTS_ANYTHING})
OCI = "OCI mirror"
OCI_HOST = "oci.example.test"


def network_mirror(name: str, *, id: str) -> SourceFactory:  # noqa: A002 - matches the source's parameter
    url = f"https://mirror.example.test/mirror/{name}/"
    return lambda tools: NetworkMirrorSource(tools.http, tools.store, url, tools.settings, id=id)


def filesystem_mirror(name: str, *, id: str) -> SourceFactory:  # noqa: A002 - matches the source's parameter
    return lambda tools: FilesystemMirrorSource(WORLD / name, tools.store, id=id)


NAMES = UriTemplate.parse(f"{OCI_HOST}/providers/{{hostname}}/{{namespace}}/{{type}}")
SOURCES: Mapping[str, SourceFactory] = {
    "registry": lambda tools: RegistrySource(tools.http, tools.store, tools.verifier, tools.settings, id="registry"),
    "network mirror": network_mirror("both", id="network mirror"),
    "network mirror without hashes": network_mirror("none", id="network mirror without hashes"),
    "filesystem packed": filesystem_mirror("fs-packed", id="filesystem packed"),
    "filesystem unpacked": filesystem_mirror("fs-unpacked", id="filesystem unpacked"),
    OCI: lambda tools: OciMirrorSource(OciClient(tools.http), tools.store, NAMES, tools.settings, id=OCI),
}
"""Lockwarden's equivalent of each recorded source."""


def with_oci(registry: Respond) -> Respond:
    """Route the OCI host to `registry` and all other hosts to the recorded responses."""
    world = GoldenWorld()
    return lambda host, path, headers: (registry if host == OCI_HOST else world.respond)(host, path, headers)


@pytest.fixture(scope="module")
def audits(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> Mapping[Client, Audit]:
    """One audit of all sources per client. The audits do not depend on the locked hashes."""
    with (
        running_registry(tmp_path_factory.mktemp("registry")) as registry,
        serve_site(authority, with_oci(registry.respond)) as world,
    ):
        repo = MemoryRepository()
        repo.provider()
        repo.push(registry, f"providers/{ADDRESS}")
        return {client: audit_sources(world, client) for client in Client}


def audit_sources(world: Site, client: Client) -> Audit:
    empty, settings = make_lock_file({ADDRESS: ()}, client=client), ClientSettings(client=client)
    audit = get_provider(
        world.audit(empty, *SOURCES.values(), settings=settings, platforms=TWO_PLATFORMS), ADDRESS
    ).audit
    assert audit is not None
    return audit


def predict_coverage(client: Client, case: str, source: str, audits: Mapping[Client, Audit]) -> Coverage:
    """Compute the linux_amd64 coverage of a recorded lock file."""
    (entry,) = make_lock_file({ADDRESS: initial_hashes(case, ADDRESS)}, client=client).providers
    cells = compute_coverage(entry, audits[client], settings=ClientSettings(client=client), platforms=[LINUX])
    (cell,) = [cell for cell in cells if cell.source == source]
    return cell


@table("run", RUNS, ids=str)
def test_install_and_runtime_outcomes_match_client(audits: Mapping[Client, Audit], run: Run) -> None:
    cell = predict_coverage(run.client, run.case, run.name, audits)
    assert cell.outcome in {*INSTALLED, CoverageOutcome.REFUSED}
    assert (cell.outcome in INSTALLED) is run.result.succeeded
    assert (None if cell.runtime is None else cell.runtime in INSTALLED) is run.result.ran


@table("run", INITS, ids=str)
def test_writable_init_adds_predicted_h1(audits: Mapping[Client, Audit], run: Run) -> None:
    cell = predict_coverage(run.client, run.case, "registry", audits)
    assert (cell.outcome in INSTALLED) is run.result.succeeded
    before = set(initial_hashes(run.case, ADDRESS))
    if cell.completing_h1 is not None:
        assert cell.completing_h1.text in set(run.result.hashes) - before
    elif run.result.succeeded:
        assert not {hash_ for hash_ in set(run.result.hashes) - before if hash_.startswith("h1:")}


def test_recording_covers_every_lock_file_and_source() -> None:
    assert {(run.client, run.case, run.name) for run in RUNS} == {
        (client, case, name)
        for client in Client
        for case in CASES
        for name in SOURCES
        if not (client is Client.TERRAFORM and name == OCI)
    }
    assert len(CASES) == 9
    assert {(run.client, run.case) for run in INITS} == {(client, case) for client in Client for case in CASES}


@table("case", CASES)
def test_terraform_rejects_oci_mirrors(audits: Mapping[Client, Audit], case: str) -> None:
    cell = predict_coverage(Client.TERRAFORM, case, OCI, audits)
    assert cell.outcome is CoverageOutcome.REFUSED
    assert "OCI mirrors" in cell.reason
