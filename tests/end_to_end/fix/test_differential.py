"""Compare `check` and `fix` with Terraform and OpenTofu on seeded fresh checkouts with local and remote modules.

The clients' results are replayed from tests/conformance. On linux_amd64, set RECORD_CLIENTS to the directory that
contains `terraform` and `tofu` to run `init` after every fix. Delete the recordings first to record them again.
"""

import hashlib
import json
import os
import random
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
from builders.thorough import THOROUGH
from builders.three_providers import HOST
from builders.versioned_releases import (
    LINUX,
    LOCK_FILE,
    PLATFORMS,
    list_hashes,
    make_key,
    make_release,
    render_configuration,
    render_entry,
    render_header,
)
from end_to_end.support.modules.remote_modules import GIT_MODULE, REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.repositories.fix_project import ADDRESS
from servers.https import HttpsServer, make_world_handler
from servers.installed import Lockwarden

from lockwarden.core.values.clients import Client
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.releases import Release, build_registry_sites
from lockwarden.demo.world import World

pytestmark = pytest.mark.for_coverage

CLIENT_DIRECTORY = os.environ.get("RECORD_CLIENTS", "")
SEEDS = range(200 if CLIENT_DIRECTORY or THOROUGH else 4)
SOURCES = ("hashicorp/alpha", "acme/beta", f"{HOST}/acme/gamma")
VERSIONS = ("1.0.0", "1.2.0", "1.2.5", "1.10.0", "2.0.0", "2.1.0-rc1")
LOOSE = ("", ">= 1.0", ">=1.2", "!= 2.0.0", "< 3, >= 1", "> 1.0.0", "~> 1.0", "~>1")
CONSTRAINTS = (*LOOSE, "~> 1.2.0", "~> 1.2", "<= 1.2", "1.2.5", "= 1.10", ">= 2.0.0", "2.1.0-rc1", "< 2.0, != 1.10.0")
MODULE_FILES = {
    f"m{source_index}-{index}/main.tf": render_configuration({source: constraint})
    for source_index, source in enumerate(SOURCES)
    for index, constraint in enumerate(CONSTRAINTS)
}
Catalog = dict[tuple[str, str], Release]


@dataclass
class Case:
    files: dict[str, str]
    entries: dict[str, str]
    """Lock file blocks by address."""
    platforms: list[str]
    upgrade: str
    is_fully_locked: bool

    def write(self, directory: Path, client: Client) -> Path:
        for name, text in self.files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)
        blocks = "".join(block for _, block in sorted(self.entries.items()))
        (directory / LOCK_FILE).write_text(render_header(client.command) + blocks)
        return directory


@pytest.fixture(scope="module")
def catalog(key_maker: KeyMaker) -> Catalog:
    key = make_key(key_maker, "differential")
    return {
        (source, version): make_release(key_maker, key, f"{HOST}/{source.removeprefix(HOST + '/')}", version)
        for source in SOURCES
        for version in VERSIONS
    }


def publish(source: str, release: Release, client: Client) -> Release:
    if source.startswith(HOST):
        return release
    return replace(release, address=f"{client.default_registry}/{source}")


def generate_case(seed: int, catalog: Catalog) -> Case:
    rng = random.Random(seed)
    sources = rng.sample(SOURCES, rng.randint(1, 3))
    root = {source: rng.choice(CONSTRAINTS) for source in sources}
    files, body = {}, ""
    if rng.random() < 0.5:
        source = rng.choice(sources)
        constraint = root.pop(source) if rng.random() < 0.4 else rng.choice(LOOSE)
        body += 'module "child" {\n  source = "./child"\n}\n'
        files["child/main.tf"] = 'module "nested" {\n  source = "../nested"\n}\n'
        files[rng.choice(("child", "nested")) + "/versions.tf"] = render_configuration({source: constraint})
        files["nested/main.tf"] = ""
    for name in ("registry", "git"):
        if rng.random() < 0.4:
            subdirectory = f"m{SOURCES.index(rng.choice(sources))}-{rng.randrange(len(CONSTRAINTS))}"
            if name == "registry":
                body += render_call(f"{REGISTRY_MODULE}//{subdirectory}", "~> 1.0", name)
            else:
                body += render_call(f"{GIT_MODULE}//{subdirectory}?ref=v1.0.0", name=name)
    if SOURCES[0] in root and rng.random() < 0.4:
        legacy = f'provider "alpha" {{\n  version = "{root.pop(SOURCES[0]) or "1.0.0"}"\n}}\n'
        body += rng.choice(('resource "alpha_thing" "a" {}\n', 'data "alpha_thing" "a" {}\n', legacy))
    if root and rng.random() < 0.3:
        name = rng.choice(("override.tf", "local_override.tofu"))
        files[name] = render_configuration({rng.choice(list(root)): rng.choice(CONSTRAINTS)})
    if rng.random() < 0.2:
        required = {
            source.rpartition("/")[2]: {"source": source, "version": text or ">= 0"} for source, text in root.items()
        }
        files["versions.tf.json"] = json.dumps({"terraform": {"required_providers": required}})
    else:
        files["versions.tf"] = render_configuration(root)
    platforms = [LINUX, *rng.sample(PLATFORMS[1:], rng.randint(0, 2))]
    entries = {}
    for source in sources if rng.random() < 0.9 else ():
        if rng.random() < 0.9:
            release = catalog[source, rng.choice((*VERSIONS, "1.2.5", "1.2.5"))]
            hashes = list_hashes(release, platforms)
            entries[release.address] = render_entry(release, hashes, rng.choice(("", ">= 1.0.0", "~> 0.9")))
    upgrade = catalog[rng.choice(sources), VERSIONS[0]].address if rng.random() < 0.4 else ""
    return Case({**files, "main.tf": body}, entries, platforms, upgrade, len(entries) == len(sources))


def run_client(client: Client, lockwarden: Lockwarden, directory: Path, *arguments: str) -> tuple[bool, str]:
    command = [str(Path(CLIENT_DIRECTORY, client.command)), *arguments, "-no-color"]
    certificates = lockwarden.environment["SSL_CERT_FILE"]
    environment = {**lockwarden.environment, "CHECKPOINT_DISABLE": "1", "GIT_SSL_CAINFO": certificates}
    process = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, timeout=120)
    return process.returncode == 0, " ".join(process.stderr.split())


def hash_lock_file(directory: Path) -> str:
    return hashlib.sha256((directory / LOCK_FILE).read_bytes()).hexdigest()


def observe_client(case: Case, client: Client, lockwarden: Lockwarden, directory: Path) -> str:
    """Run `init`, then `providers lock` without the entries that are upgraded or that the client rejects."""
    accepted, errors = run_client(client, lockwarden, case.write(directory, client), "init", "-lockfile=readonly")
    dropped = {case.upgrade, *re.findall(r"locked provider (\S+)", errors)}
    kept = {address: block for address, block in case.entries.items() if address not in dropped}
    replace(case, entries=kept).write(directory, client)
    platforms = (f"-platform={platform}" for platform in case.platforms)
    locked, _ = run_client(client, lockwarden, directory, "providers", "lock", *platforms)
    return f"{'accepted' if accepted else 'rejected'} {hash_lock_file(directory) if locked else 'unsatisfiable'}"


def observe_lockwarden(case: Case, client: Client, lockwarden: Lockwarden, directory: Path) -> str:
    checked = lockwarden.run("check", "--fetch-modules", folder=case.write(directory, client))
    if not case.entries:
        (directory / LOCK_FILE).unlink()
    # Where every provider is locked, `fix` has to find the other platforms itself.
    platforms = [f"--platform={platform}" for platform in ([LINUX] if case.is_fully_locked else case.platforms)]
    upgrade = ["--upgrade", case.upgrade] if case.upgrade else []
    fixed = lockwarden.run("fix", "--client", client, *platforms, *upgrade, folder=directory)
    assert {checked.code, fixed.code} <= {0, 1}, (checked, fixed)
    if CLIENT_DIRECTORY and fixed.code == 0:
        accepted, errors = run_client(client, lockwarden, directory, "init", "-lockfile=readonly")
        assert accepted, errors
    return (
        f"{'rejected' if checked.code else 'accepted'} {'unsatisfiable' if fixed.code else hash_lock_file(directory)}"
    )


@pytest.mark.parametrize("client", Client)
def test_check_and_fix_agree_with_the_client(
    client: Client, catalog: Catalog, https_server: HttpsServer, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    catalog = {key: publish(key[0], release, client) for key, release in catalog.items()}
    modules = build_module_site({"1.0.0": MODULE_FILES}, tmp_path / "modules")
    https_server.serve(make_world_handler(World.from_sites([*build_registry_sites(tuple(catalog.values())), modules])))
    cases = {str(seed): generate_case(seed, catalog) for seed in SEEDS}
    recording = Path(__file__).parents[2] / "conformance" / f"recorded_fix_{client}.json"
    if CLIENT_DIRECTORY and not recording.exists():
        results = {
            seed: observe_client(case, client, lockwarden, tmp_path / "client" / seed) for seed, case in cases.items()
        }
        recording.write_text(json.dumps(results, indent=1) + "\n")
    expected = json.loads(recording.read_text())
    # The test's key is not HashiCorp's official one, so it needs a pin.
    alpha = catalog[SOURCES[0], VERSIONS[0]]
    for seed in cases:
        (tmp_path / seed).mkdir()
        (tmp_path / seed / POLICY).write_text(pin(alpha).replace(ADDRESS, alpha.address))
    actual = {seed: observe_lockwarden(case, client, lockwarden, tmp_path / seed) for seed, case in cases.items()}
    assert actual == {seed: expected[seed] for seed in cases}
