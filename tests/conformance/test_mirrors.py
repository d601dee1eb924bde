"""Compare mirror audits with the recorded client runs, allowing for the known differences."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.tables import table
from conformance.comparison import differences, installable
from conformance.deviations import Area, dead_entries, expected
from conformance.differences import DIFFERENCES
from conformance.recordings import CASES, Run, get_hash_labels, load_runs, load_single_runs
from conformance.site import (
    AuditRunner,
    SourceFactory,
    accept_suggestions,
    get_locked_hashes,
    get_provider,
    make_in_memory_site,
    make_lock_file,
    serve_site,
)
from contract.oci.kinds import MemoryRepository
from servers.authority import Authority
from servers.golden import WORLD
from servers.oci_registry import running_registry

from lockwarden.core.review.review import Review
from lockwarden.core.sources.local.mirror import FilesystemMirrorSource
from lockwarden.core.sources.network_mirror.source import NetworkMirrorSource
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci_mirror.source import OciMirrorSource
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.severity import Severity

MIRROR = "https://mirror.example.test/mirror"
HOSTS = ("example.test", "registry.opentofu.org")
TRUST = "trust_all_hashes"
RUNS = load_runs("network_mirror")
NAMES = get_hash_labels("plain")
"""All mirrors serve the packages of the `plain` case."""
DIRECTORIES = {
    "filesystem packed init": "fs-packed",
    "filesystem unpacked init": "fs-unpacked",
    "fs-packed lock": "fs-packed",
    "fs-unpacked lock": "fs-unpacked",
}
LISTS = {"network mirror init": "both", "network mirror without hashes init": "none"}
OCI_HOST = "oci.example.test"
OCI_INIT = "OCI mirror init"
"""This run needs a real OCI registry. Only OpenTofu supports OCI mirrors."""
SINGLE_RUNS = tuple(run for run in load_single_runs("filesystem") if run.case != OCI_INIT)
OCI_RUNS = tuple(run for run in load_single_runs("filesystem") if run.case == OCI_INIT)


@dataclass(frozen=True, slots=True, kw_only=True)
class MirrorAudit:
    """The result of locking both hosts' providers from one source, starting without hashes."""

    review: Review
    written: LockFile


def audit_mirror(world: AuditRunner, client: Client, source: SourceFactory) -> MirrorAudit:
    empty = make_lock_file({f"{host}/acme/plain": () for host in HOSTS}, client=client)
    review = world.audit(empty, source, settings=make_settings(client))
    return MirrorAudit(review=review, written=accept_suggestions(review))


def make_settings(client: Client) -> ClientSettings:
    return ClientSettings(client=client)


def network_mirror(name: str, *, trusted: bool = False) -> SourceFactory:
    return lambda tools: NetworkMirrorSource(
        tools.http, tools.store, f"{MIRROR}/{name}/", tools.settings, trusted=trusted
    )


def filesystem_mirror(path: Path) -> SourceFactory:
    return lambda tools: FilesystemMirrorSource(path, tools.store)


@pytest.fixture(scope="module")
def network() -> Mapping[tuple[Client, str, bool], MirrorAudit]:
    """Audits by client, mirror listing and trust setting."""
    world = make_in_memory_site()
    return {
        (client, name, trusted): audit_mirror(world, client, network_mirror(name, trusted=trusted))
        for client in Client
        for name in CASES["mirror_lists"]
        for trusted in (False, True)
    }


@pytest.fixture(scope="module")
def filesystem() -> Mapping[tuple[Client, str], MirrorAudit]:
    """Audits by client and mirror directory."""
    world = make_in_memory_site()
    return {
        (client, name): audit_mirror(world, client, filesystem_mirror(WORLD / name))
        for client in Client
        for name in ("fs-packed", "fs-unpacked")
    }


@pytest.fixture(scope="module")
def oci(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> Iterator[MirrorAudit]:
    """An audit of packages pushed to a real OCI registry in OpenTofu's layout."""
    with (
        running_registry(tmp_path_factory.mktemp("registry")) as registry,
        serve_site(authority, registry.respond) as world,
    ):
        for host in HOSTS:
            repo = MemoryRepository()
            repo.provider()
            repo.push(registry, f"providers/{host}/acme/plain")
        names = UriTemplate.parse(f"{OCI_HOST}/providers/{{hostname}}/{{namespace}}/{{type}}")
        yield audit_mirror(
            world,
            Client.OPENTOFU,
            lambda tools: OciMirrorSource(OciClient(tools.http), tools.store, names, tools.settings),
        )


@table("run", RUNS, ids=str)
def test_network_mirror_hashes_match_client(network: Mapping[tuple[Client, str, bool], MirrorAudit], run: Run) -> None:
    audit, address = network[run.client, run.case, TRUST in run.name], f"{run.target}/acme/plain"
    actual = differences(
        get_provider(audit.review, address), get_locked_hashes(audit.written, address), run.result, NAMES
    )
    assert actual == expected(Area.NETWORK_MIRROR, run, DIFFERENCES)


@table("run", [run for run in RUNS if not run.result.succeeded], ids=str)
def test_rejected_mirror_reports_problem_and_adds_no_hashes(
    network: Mapping[tuple[Client, str, bool], MirrorAudit], run: Run
) -> None:
    audit, address = network[run.client, run.case, TRUST in run.name], f"{run.target}/acme/plain"
    review = get_provider(audit.review, address)
    assert review.audit is not None
    assert not installable(review)
    assert get_locked_hashes(audit.written, address) == ()
    problems = [problem for result in review.audit.source_answers for problem in result.problems]
    assert any(problem.severity is not Severity.NOTE for problem in problems)


@table("name", ["good-zh-bad-h1", "bad-zh-good-h1", "all-wrong", "other-platform", "swapped"])
@table("trusted", [False, True], ids=["as it is", "trusted"])
@table("client", Client)
def test_wrong_listed_hash_fails_even_if_client_installs(
    network: Mapping[tuple[Client, str, bool], MirrorAudit], client: Client, trusted: bool, name: str
) -> None:
    for host in HOSTS:
        review = get_provider(network[client, name, trusted].review, f"{host}/acme/plain")
        assert {p.code for p in review.problems if p.severity is Severity.ERROR} >= {"mirror-hash-mismatch"}
        assert review.has_failed


@table("run", SINGLE_RUNS, ids=str)
def test_hashes_match_client_for_each_mirror_kind(
    network: Mapping[tuple[Client, str, bool], MirrorAudit],
    filesystem: Mapping[tuple[Client, str], MirrorAudit],
    run: Run,
) -> None:
    audit = (
        filesystem[run.client, DIRECTORIES[run.case]]
        if run.case in DIRECTORIES
        else network[run.client, LISTS[run.case], False]
    )
    for host in HOSTS:
        address = f"{host}/acme/plain"
        actual = differences(
            get_provider(audit.review, address), get_locked_hashes(audit.written, address), run.result, NAMES
        )
        assert actual == expected(Area.FILESYSTEM, run, DIFFERENCES)


@pytest.mark.parametrize("run", OCI_RUNS, ids=str)
@pytest.mark.parametrize("host", HOSTS)
def test_oci_mirror_hashes_match_client(oci: MirrorAudit, run: Run, host: str) -> None:
    address = f"{host}/acme/plain"
    actual = differences(get_provider(oci.review, address), get_locked_hashes(oci.written, address), run.result, NAMES)
    assert actual == expected(Area.FILESYSTEM, run, DIFFERENCES)


def test_oci_mirror_is_recorded_only_for_opentofu() -> None:
    assert [(run.client, run.result.succeeded) for run in OCI_RUNS] == [(Client.OPENTOFU, True)]


def test_known_differences_are_not_stale() -> None:
    assert dead_entries(Area.NETWORK_MIRROR, RUNS, DIFFERENCES) == []
    assert dead_entries(Area.FILESYSTEM, (*SINGLE_RUNS, *OCI_RUNS), DIFFERENCES) == []


def test_recording_covers_every_listing_client_and_host() -> None:
    commands = ("lock", "init", f"init {TRUST}")
    assert {(run.client, run.case, run.name) for run in RUNS} == {
        (client, name, f"{host} {command}")
        for client in Client
        for name in CASES["mirror_lists"]
        for host in HOSTS
        for command in commands
    }
