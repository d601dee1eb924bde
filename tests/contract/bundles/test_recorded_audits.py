"""Tests for replaying audits from evidence bundles, including tampered bundles."""

import dataclasses
import random
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest
from builders.evidence import CREATED_AT, Case, comparable_report, confirmed, make_loaded_file, tamper_bundle, verdicts
from builders.policies import key as pinned
from builders.policies import mirror as trusted_mirror
from builders.policies import requirement
from builders.reading import SECOND_READER
from builders.review_contexts import build_context
from builders.thorough import THOROUGH
from builders.three_providers import HOST, MIRROR, ThreeProviders
from conformance.recordings import CASES
from msgspec.structs import replace
from servers.golden import GoldenWorld

from lockwarden.cli.interactive.demo import build_demo_options, build_demo_runtime
from lockwarden.core.audit.bundles.archive import read_bundle
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import DIRECT, SourceKind
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.policy.model import OtherKey, Policy, Rule
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.discovery.lock_files import load_lock_file
from lockwarden.demo.builder import DemoWorld
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.lockfile import LockEntry, render_demo_lock_file
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.transport import WorldTransport
from lockwarden.demo.world import Response, World

ORIGIN = SourceSpec(kind=SourceKind.DIRECT, location=DIRECT)
MIRROR_SOURCE = SourceSpec(kind=SourceKind.NETWORK_MIRROR, location=MIRROR)
PLANTED_ZH = f"zh:{'deadbeef' * 8}"
PLANTED_H1 = f"h1:{'A' * 43}="
SIGNER = "alice@example.test"
MUTATIONS = 200 if THOROUGH else 40


@pytest.fixture(scope="module")
def three(key_maker: KeyMaker) -> ThreeProviders:
    return ThreeProviders.make(key_maker, platforms=("linux_amd64", "darwin_arm64"))


def make_lock_file(three: ThreeProviders, *planted: str, names: tuple[str, ...] = ("one", "two", "three")) -> str:
    entries = [
        LockEntry(
            address=release.address,
            version=release.version,
            hashes=(release.packages["linux_amd64"].h1, *(p.zh for p in release.packages.values()), *planted),
        )
        for release in three.releases
        if release.name in names
    ]
    return render_demo_lock_file(entries)


def make_pinned_context(three: ThreeProviders, **options: Any) -> ReviewContext:
    return build_context(policy=Policy(path=".lockwarden.hcl", keys=(pinned(three.key.fingerprint),), **options))


class GoldenTransport(httpx.AsyncBaseTransport):
    """Serves the recorded responses for every host."""

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        response = GoldenWorld().respond(request.url.host, request.url.raw_path.decode(), {})
        return httpx.Response(response.status, headers=list(response.headers_with_length), content=response.body)


def demo(demo_world: DemoWorld, three: ThreeProviders, directory: Path) -> Case:
    options, runtime = build_demo_options(demo_world), build_demo_runtime(demo_world, latency=0.0)
    local_sources = (
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location=str(demo_world.filesystem_mirror)),
        SourceSpec(kind=SourceKind.PLUGIN_CACHE, location=str(demo_world.unpacked_mirror)),
        SourceSpec(kind=SourceKind.INSTALLED, location=str(directory / "absent")),
    )
    return Case(
        loaded=(load_lock_file(str(demo_world.lock_file), SECOND_READER),),
        options=replace(options, sources=(*options.sources, *local_sources)),
        runtime=runtime,
    )


def pinned_key(demo_world: DemoWorld, three: ThreeProviders, directory: Path) -> Case:
    context = make_pinned_context(three, requirements=(requirement(signed=True),))
    text = make_lock_file(three, PLANTED_ZH, PLANTED_H1)
    return Case.of([make_loaded_file(text, context)], WorldTransport(three.world()), ORIGIN, MIRROR_SOURCE)


def trusted_mirror_only(demo_world: DemoWorld, three: ThreeProviders, directory: Path) -> Case:
    context = build_context(policy=Policy(path=".lockwarden.hcl", mirrors=(trusted_mirror(MIRROR),)))
    text = make_lock_file(three, PLANTED_H1)
    return Case.of([make_loaded_file(text, context)], WorldTransport(three.world()), MIRROR_SOURCE)


def two_lock_files(demo_world: DemoWorld, three: ThreeProviders, directory: Path) -> Case:
    lock_files = [
        make_loaded_file(make_lock_file(three, names=("one",)), path="a/.terraform.lock.hcl"),
        make_loaded_file(make_lock_file(three, PLANTED_ZH), path="b/.terraform.lock.hcl"),
    ]
    return Case.of(lock_files, WorldTransport(three.world()), ORIGIN)


def recorded_world(demo_world: DemoWorld, three: ThreeProviders, directory: Path) -> Case:
    entries = []
    for name in sorted(CASES["registry"])[:: 5 if THOROUGH else 9]:
        packages = CASES["registry"][name]["facts"]
        hashes = (
            [packages["linux_amd64"]["h1_directory"], packages["linux_amd64"]["zh"]]
            if "linux_amd64" in packages
            else []
        )
        entries.append(LockEntry(address=f"example.test/acme/{name}", version="1.2.3", hashes=(*hashes, PLANTED_ZH)))
    return Case.of([make_loaded_file(render_demo_lock_file(entries))], GoldenTransport(), ORIGIN)


SCENARIOS: dict[str, Callable[[DemoWorld, ThreeProviders, Path], Case]] = {
    "demo": demo,
    "pinned key": pinned_key,
    "trusted mirror": trusted_mirror_only,
    "two lock files": two_lock_files,
    "recorded world": recorded_world,
}


@pytest.mark.parametrize("name", SCENARIOS)
def test_replay_matches_live_audit_except_for_age(
    name: str, demo_world: DemoWorld, three: ThreeProviders, tmp_path: Path
) -> None:
    case = SCENARIOS[name](demo_world, three, tmp_path)
    live, data = case.record()
    replayed = case.replay(data, signer=SIGNER)
    assert comparable_report(replayed) == comparable_report(live)
    assert replayed.exit_code is live.exit_code
    assert verdicts(replayed) == verdicts(live)
    for report in (render_text_report(replayed), markdown_report(replayed)):
        assert "3 days ago" in report
    # The bundle contains no local paths.
    assert not any(str(path).encode() in data for path in (Path.home(), Path.cwd(), tmp_path, demo_world.directory))
    # An unsigned bundle confirms only the hashes signed by a pinned key.
    unsigned = case.replay(data)
    assert confirmed(unsigned) <= confirmed(live)
    assert all(hash_.startswith("zh:") for hash_ in (key.split()[1] for key in confirmed(unsigned)))
    assert bool(confirmed(unsigned)) is (name == "pinned key")
    assert unsigned.exit_code in {ExitCode.FINDINGS, ExitCode.INCOMPLETE}


def test_bundle_is_reproducible(three: ThreeProviders) -> None:
    loaded = [make_loaded_file(make_lock_file(three, PLANTED_H1))]
    bundles = [
        Case.of(loaded, WorldTransport(three.world()), ORIGIN, MIRROR_SOURCE, now=lambda: CREATED_AT).record()[1]
        for _ in range(2)
    ]
    assert bundles[0] == bundles[1]


def test_unsigned_bundle_confirms_only_pinned_key_checksums(three: ThreeProviders) -> None:
    text = make_lock_file(three, PLANTED_ZH, names=("one",))
    case = Case.of([make_loaded_file(text, make_pinned_context(three))], WorldTransport(three.world()), ORIGIN)
    live, data = case.record()
    unsigned = case.replay(data)
    (release,) = (candidate for candidate in three.releases if candidate.name == "one")
    by_hash = {name.split()[1]: verdict for name, verdict in verdicts(unsigned).items()}
    packages = release.packages
    assert {by_hash[package.zh] for package in packages.values()} == {Verdict.CONFIRMED}
    assert by_hash[packages["linux_amd64"].h1] is Verdict.UNCHECKED
    assert by_hash[PLANTED_ZH] is Verdict.DISOWNED  # the checksums are complete and signed by the pinned key
    assert live.exit_code is ExitCode.FINDINGS


def _mutate(raw: Any, rng: random.Random) -> None:
    """Change a random string or number in the document, or remove a list item."""
    slots: list[tuple[Any, Any]] = []
    stack = [raw]
    while stack:
        value = stack.pop()
        items = value.items() if isinstance(value, dict) else enumerate(value)
        for name, child in list(items):
            if isinstance(child, dict | list):
                stack.append(child)
            if name != "schema":
                slots.append((value, name))
    value, name = rng.choice(slots)
    match value[name]:
        case str() as text:
            others = [parent[other] for parent, other in slots if isinstance(parent[other], str)]
            value[name] = rng.choice([PLANTED_ZH[3:], PLANTED_H1[3:], text[1:], *rng.sample(others, 3)])
        case int() as number:
            value[name] = number + rng.choice([-1, 1, 10**6])
        case list() | dict() if isinstance(value, list):
            value.pop(name)
        case _:
            pass


def test_random_mutations_confirm_no_extra_hashes(three: ThreeProviders) -> None:
    text = make_lock_file(three, PLANTED_ZH, PLANTED_H1, names=("one",))
    case = Case.of([make_loaded_file(text, make_pinned_context(three))], WorldTransport(three.world()), ORIGIN)
    live, data = case.record()
    baseline, rng = confirmed(live), random.Random(16)
    bundle = read_bundle(data, "evidence.tar")
    sums = next(body for body in bundle.documents.values() if b"terraform-provider-one" in body and body[:1] != b"{")
    rejected = accepted = 0
    for number in range(MUTATIONS):
        if number % 4:  # corrupt the raw bytes without resealing
            offset, changed = rng.randrange(len(data)), bytearray(data)
            changed[offset] ^= 1 << rng.randrange(8)
            mutant = bytes(changed) if number % 2 else data[:offset]
        elif number % 8:
            mutant = tamper_bundle(bundle, lambda raw: None, (sums.split()[0], PLANTED_ZH[3:].encode()))
        else:
            mutant = _mutate_and_reseal(bundle, rng)
        try:
            result = case.replay(mutant)
        except InputError:
            rejected += 1
            continue
        accepted += 1
        assert confirmed(result) <= baseline
    assert rejected > MUTATIONS // 2
    assert accepted > MUTATIONS // 10


def _mutate_and_reseal(bundle: Any, rng: random.Random) -> bytes:
    while True:
        try:
            return tamper_bundle(bundle, lambda raw: _mutate(raw, rng))
        except ValueError, KeyError:  # includes msgspec errors; retry until the mutation can be encoded
            continue


def test_forged_signature_and_metadata_confirm_nothing(three: ThreeProviders, key_maker: KeyMaker) -> None:
    """A bundle's author can sign a planted hash with their own key and forge package metadata."""
    text = make_lock_file(three, PLANTED_ZH, PLANTED_H1, names=("one",))
    (release,) = (candidate for candidate in three.releases if candidate.name == "one")
    other = key_maker.make("Three Providers <three@example.test>", created=CREATED_AT - timedelta(days=30))
    sums = release.sums + f"{PLANTED_ZH[3:]}  terraform-provider-one_{release.version}_freebsd_amd64.zip\n".encode()
    signature = key_maker.sign(other, sums, at=CREATED_AT)
    documents = {release.sums_path: Response.from_bytes(sums), release.signature_path: Response.from_bytes(signature)}
    forged = World.from_sites([*build_registry_sites((dataclasses.replace(release, offered=(other,)),))])
    malicious = Case.of(
        [make_loaded_file(text)], WorldTransport(forged.with_responses(release.files_host, documents)), ORIGIN
    )
    live, data = malicious.record()
    assert f"{release.address} {PLANTED_ZH}" in confirmed(
        live
    )  # a malicious registry does fool a live audit without a pinned key

    def forge_h1(raw: Any) -> None:
        for package in raw["packages"]:
            package["package"]["facts"]["h1_directory"] = PLANTED_H1[3:]
            package["package"]["facts"]["h1_archive"] = PLANTED_H1[3:]

    tampered = tamper_bundle(read_bundle(data, "evidence.tar"), forge_h1)
    for context in (make_pinned_context(three), ReviewContext()):
        assert confirmed(malicious.with_context(context).replay(tampered)) == set()
    honest = Case.of([make_loaded_file(text, make_pinned_context(three))], WorldTransport(three.world()), ORIGIN)
    _, data = honest.record()
    entries = confirmed(honest.replay(tamper_bundle(read_bundle(data, "evidence.tar"), forge_h1)))
    assert {entry.split()[1] for entry in entries} == {package.zh for package in release.packages.values()}


def test_bundle_signing_key_applies_only_to_its_providers(three: ThreeProviders) -> None:
    fingerprint = "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
    case = Case.of([make_loaded_file(make_lock_file(three))], WorldTransport(three.world()), ORIGIN)
    live, data = case.record()
    all_names = {"one", "two", "three"}
    for providers, expected_names in ((f"{HOST}/*/*", all_names), (f"{HOST}/acme/two", {"two"}), ("x/y", set[str]())):
        key = OtherKey(
            rule=Rule(".lockwarden.hcl", 3),
            scheme=SignatureScheme.SSHSIG,
            fingerprint=fingerprint,
            owner="Build team",
            providers=(ProviderPattern.parse(providers),),
        )
        with_policy = case.with_context(build_context(policy=Policy(path=".lockwarden.hcl", other_keys=(key,))))
        entries = confirmed(with_policy.replay(data, fingerprint=fingerprint))
        assert entries == {entry for entry in confirmed(live) if entry.split()[0].rsplit("/")[-1] in expected_names}
        assert confirmed(with_policy.replay(data, fingerprint="SHA256:another")) == set()
        assert confirmed(with_policy.replay(data)) == set()
