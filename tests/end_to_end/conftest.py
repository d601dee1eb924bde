"""Fixtures for tests of the installed command against real servers."""

import socket
import threading
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

import pytest
from builders.document_signing import ed25519
from builders.three_providers import ThreeProviders
from end_to_end.support.mirrors.company import OPENTOFU_HOST, Company, make_public_releases
from end_to_end.support.mirrors.compared_mirror import FEW_PLATFORMS, PLATFORMS, ComparedMirror, make_releases_for
from end_to_end.support.mirrors.discovered_config import OCI_HOST, MakeLockFile
from end_to_end.support.mirrors.oci_mirrors import create_locked_project, push_providers
from end_to_end.support.registries.registry_runs import RegistryRun, registry_run
from end_to_end.support.repositories.fix_project import Project, make_releases
from end_to_end.support.repositories.rule_changes import Team
from servers.authority import Authority
from servers.gpg_cache import cache_gpg_results
from servers.https import ConnectionFault, FaultMode, HttpsServer, make_world_handler
from servers.installed import Lockwarden
from servers.oci_registry import Registry, running_registry
from servers.shared import build_once
from servers.terraform import Workspace

from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.releases import Release
from lockwarden.demo.world import Response


@pytest.fixture(autouse=True)
def _share_gpg_results() -> Iterator[None]:
    """The TUI and the API, like the commands, run gpg once for each signature. `contract` tests repeated calls."""
    with cache_gpg_results():
        yield


@pytest.fixture(scope="session")
def three_providers(key_maker: KeyMaker) -> ThreeProviders:
    return ThreeProviders.make(key_maker)


@pytest.fixture
def served(three_providers: ThreeProviders, https_server: HttpsServer) -> HttpsServer:
    """The three providers over real HTTPS."""
    https_server.serve(make_world_handler(three_providers.world()))
    return https_server


@pytest.fixture
def lockwarden(program_environment: Callable[..., dict[str, str]], tmp_path: Path) -> Lockwarden:
    """The installed command, with isolated home and temporary directories and a proxy to the test servers."""
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    return Lockwarden(environment=program_environment(TMPDIR=str(temporary)), temporary=temporary)


@pytest.fixture
def backfilled(authority: Authority, tmp_path: Path) -> Iterator[RegistryRun]:
    """The command in a registry metadata directory, and a server for the packages listed there."""
    with registry_run(tmp_path, authority) as run:
        yield run


@pytest.fixture(scope="session")
def cached_lock_file(tmp_path_factory: pytest.TempPathFactory) -> MakeLockFile:
    """Cache lock files written by a real client, by name, across all workers in a session.

    Sharing is safe because lock files contain only hashes, and every worker has identical packages.
    """

    def get_or_create(name: str, make: Callable[[], bytes]) -> bytes:
        return build_once(tmp_path_factory, f"lock-file-{name}", make)

    return get_or_create


@pytest.fixture
def workspace(
    three_providers: ThreeProviders,
    lockwarden: Lockwarden,
    served: HttpsServer,
    tmp_path: Path,
    cached_lock_file: MakeLockFile,
) -> Workspace:
    """A configuration that requires the three providers, locked for linux_amd64 by Terraform."""
    configuration = Workspace.make(tmp_path / "configuration", lockwarden.environment, three_providers.required)

    def create_lock_file() -> bytes:
        configuration.run("providers", "lock", "-platform=linux_amd64")
        served.journal.clear()
        return configuration.lock_file.read_bytes()

    configuration.lock_file.write_bytes(cached_lock_file("linux_amd64", create_lock_file))
    return configuration


@pytest.fixture
def stalled(served: HttpsServer, three_providers: ThreeProviders) -> threading.Event:
    """Make package downloads stall after their first bytes. The event is set when one starts."""
    event = threading.Event()
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        response = world.respond(host, path)
        if path.endswith(".zip"):
            event.set()
            with_length = Response(headers=(("Content-Length", str(len(response.body))),), body=response.body)
            raise ConnectionFault(FaultMode.STALL, response=with_length, after=1000)
        return response

    served.serve(respond)
    return event


@pytest.fixture(scope="session")
def registry(tmp_path_factory: pytest.TempPathFactory, three_providers: ThreeProviders) -> Iterator[Registry]:
    """A real OCI registry that serves the three providers without authentication."""
    with running_registry(tmp_path_factory.mktemp("registry")) as oci_registry:
        yield push_providers(oci_registry, three_providers)


@pytest.fixture(scope="session")
def password_registry(tmp_path_factory: pytest.TempPathFactory, three_providers: ThreeProviders) -> Iterator[Registry]:
    """A real OCI registry that serves the three providers and requires a username and password."""
    with running_registry(tmp_path_factory.mktemp("password-registry"), password=True) as oci_registry:
        yield push_providers(oci_registry, three_providers)


@pytest.fixture
def folder(tmp_path: Path, three_providers: ThreeProviders) -> Path:
    """A directory with an OpenTofu lock file that has every zh hash and the h1 hash for linux_amd64."""
    return create_locked_project(tmp_path / "configuration", three_providers.releases, with_hashes=True)


@pytest.fixture
def all_sources(https_server: HttpsServer, three_providers: ThreeProviders, password_registry: Registry) -> HttpsServer:
    """Serve the provider registry, the network mirror and a password-protected OCI registry on separate hosts."""
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        return password_registry.respond(host, path, headers) if host == OCI_HOST else world.respond(host, path)

    https_server.serve(respond)
    return https_server


@pytest.fixture
def home(lockwarden: Lockwarden) -> Path:
    """The home directory of the installed command."""
    return Path(lockwarden.environment["HOME"])


@pytest.fixture(scope="module")
def refusing_address() -> Iterator[str]:
    """A reserved loopback HOST:PORT that refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


@pytest.fixture(scope="session")
def widget_releases(key_maker: KeyMaker) -> dict[str, Release]:
    return make_releases(key_maker)


@pytest.fixture
def project(widget_releases, https_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path) -> Project:
    """A root module that locks acme/widget 1.0.0 for Linux and macOS. Version 1.1.0 is also published."""
    project = Project(tmp_path / "project", dict(widget_releases), https_server, lockwarden)
    project.directory.mkdir()
    project.publish("old", "new")
    project.require("")
    project.lock_file.write_text(project.render("old"))
    return project


@pytest.fixture
def two_roots(project: Project) -> Team:
    """A repository whose base has the roots `dev` and `prod/app`. Both lock acme/widget 1.0.0."""
    team = Team.create(project, **{"dev": "old", "prod/app": "old"})
    team.merge()
    return team


@pytest.fixture(scope="session")
def public_releases(key_maker: KeyMaker) -> dict[tuple[str, str], Release]:
    return make_public_releases(key_maker)


@pytest.fixture
def company(project: Project, public_releases) -> Company:
    return Company(project, public_releases)


@pytest.fixture(scope="session")
def opentofu_releases(key_maker: KeyMaker) -> dict[tuple[str, str], Release]:
    return make_public_releases(key_maker, OPENTOFU_HOST)


@pytest.fixture
def tofu_company(project: Project, opentofu_releases, monkeypatch) -> Company:
    """The same company with OpenTofu as its client, which can install from an OCI mirror."""
    for module in ("mirrors.company", "tui.company_review"):
        monkeypatch.setattr(f"end_to_end.support.{module}.HOST", OPENTOFU_HOST)
    return Company(project, opentofu_releases)


@pytest.fixture(scope="session")
def wide_releases(key_maker: KeyMaker) -> dict[str, Release]:
    return make_releases_for(key_maker, PLATFORMS)


@pytest.fixture
def compared_mirror(project: Project, wide_releases) -> ComparedMirror:
    return ComparedMirror(project, wide_releases)


@pytest.fixture(scope="session")
def narrow_releases(key_maker: KeyMaker) -> dict[str, Release]:
    return make_releases_for(key_maker, FEW_PLATFORMS)


@pytest.fixture
def narrow_mirror(project: Project, narrow_releases) -> ComparedMirror:
    """Like `compared_mirror` with half the packages, for a test that does not depend on a real release's size."""
    return ComparedMirror(project, narrow_releases)


@pytest.fixture
def bundle(tmp_path: Path) -> Path:
    """The path of a bundle, next to a signing key and an allowed signers file."""
    directory = tmp_path / "outside"
    directory.mkdir()
    (directory / "id").write_bytes(ed25519().private)
    (directory / "id").chmod(0o600)
    (directory / "signers").write_text(f'ada@example.test namespaces="evidence@lockwarden" {ed25519().public}\n')
    return directory / "evidence.tar"
