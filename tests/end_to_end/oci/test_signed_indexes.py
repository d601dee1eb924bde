"""Tests for signed OCI indexes. All signers are reported, but only those in the policy are trusted."""

import subprocess
from pathlib import Path

import pytest
from builders.cosign import P256, STRANGER, fingerprint, pem, statement, text
from builders.sigstore import ISSUER, REPOSITORY, SUBJECT, SigstoreWorld
from builders.three_providers import ThreeProviders
from contract.oci.kinds import MemoryRepository
from contract.oci.signing import WithReferrers, add_referrers_tag, attach_bundle, sign_legacy, sign_with_bundle
from cryptography.x509 import UniformResourceIdentifier
from end_to_end.support.mirrors.oci_mirrors import create_locked_project, http_source_args, https_source_args
from servers.https import HttpsServer
from servers.installed import Lockwarden
from servers.oci_registry import Registry

from lockwarden.core.authentication.cosign import keyless as by_identity
from lockwarden.demo.releases import Release

PATTERN = "signed/{namespace}/{type}"
LINUX = ("--platform", "linux_amd64")
POLICY = f"""signing_key "{fingerprint(P256)}" {{
  scheme     = "cosign-key"
  public_key = "keys/acme.pub"
  providers  = ["*/*/*"]
}}

require {{
  providers  = ["*/*/*"]
  signatures = ["cosign-key"]
}}
"""


@pytest.fixture
def release(three_providers: ThreeProviders) -> Release:
    return three_providers.releases[0]


@pytest.fixture
def source(
    request: pytest.FixtureRequest, registry: Registry, release: Release, https_server: HttpsServer
) -> tuple[str, ...]:
    """Publish the release with a signature in each cosign layout, using the fallback tag or the referrers API."""
    shelf = MemoryRepository()
    index = shelf.provider(release.version, {name: package.archive for name, package in release.packages.items()})
    sign_legacy(shelf, index, P256)
    by_stranger = sign_with_bundle(shelf, index, STRANGER)
    if request.param == "tag":
        add_referrers_tag(shelf, index, by_stranger)
    name = f"{request.param}/acme/{release.name}"
    shelf.push(registry, name)
    pattern = f"{request.param}/{{namespace}}/{{type}}"
    if request.param == "tag":
        return http_source_args(registry, pattern)
    https_server.serve(WithReferrers(registry.respond, {index["digest"]: [by_stranger]}).respond)
    return https_source_args(pattern)


def write_policy(folder: Path) -> None:
    (folder / "keys").mkdir()
    (folder / "keys" / "acme.pub").write_bytes(pem(P256))
    (folder / ".lockwarden.hcl").write_text(POLICY)


@pytest.mark.parametrize("source", ["tag", "api"], indirect=True)
def test_lock_adds_all_signed_hashes_only_with_trusted_key(
    source: tuple[str, ...], release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    all_hashes = {package.zh for package in release.packages.values()}
    linux = release.packages["linux_amd64"]
    directory = create_locked_project(tmp_path / "configuration", (release,), with_hashes=False)
    file = directory / ".terraform.lock.hcl"

    provider = lockwarden.run("check", *source, *LINUX, "--format", "json", folder=directory, expected=1).provider(
        release.name
    )
    assert {(signature["signer"], signature["state"]) for signature in provider["other_signatures"]} == {
        ("", "no known key"),
        (fingerprint(STRANGER), "no known key"),
    }
    assert all(set(signature["hashes"]) == all_hashes for signature in provider["other_signatures"])
    offered = {row["hash"]: row for row in provider["hashes"]}
    assert {hash_ for hash_, row in offered.items() if row["verdict"] == "offered"} == all_hashes - {linux.zh}
    assert not any(row["signed_by"] for row in offered.values())
    proposed = lockwarden.run("init", *source, folder=directory).out
    assert f'# signing_key "{fingerprint(STRANGER)}" {{' in proposed
    assert "\nsigning_key" not in proposed
    lockwarden.run("lock", *source, *LINUX, folder=directory)
    assert [zh for zh in sorted(all_hashes) if zh in file.read_text()] == [linux.zh]  # the same as OpenTofu

    write_policy(directory)
    result = lockwarden.run("lock", *source, *LINUX, folder=directory, expected=0)
    announced = result.out.partition(": written")[0]
    extra = len(all_hashes) - 1
    assert f"{extra} hashes signed by {fingerprint(P256)} (cosign-key), trusted by .lockwarden.hcl line 1" in announced
    assert f"would not add {extra}" in announced
    assert all(zh in file.read_text() for zh in all_hashes)
    provider = lockwarden.run("check", *source, *LINUX, "--format", "json", folder=directory, expected=0).provider(
        release.name
    )
    assert provider["summary"] == "verified checksum"  # this is OpenTofu's summary, which ignores cosign signatures
    signed = {row["hash"]: row for row in provider["hashes"]}[min(all_hashes - {linux.zh})]
    assert (signed["verdict"], signed["signed_by_gpg_key_ids"]) == ("confirmed", [])
    assert signed["signed_by"] == [{"scheme": "cosign-key", "signer": fingerprint(P256)}]
    keys = lockwarden.run("keys", *source, folder=directory).out
    assert f"is signed by {fingerprint(P256)} (cosign-key)" in keys
    assert f"unknown key claiming to be {fingerprint(STRANGER)}" in keys
    assert ".lockwarden.hcl line 1 trusts" in keys


def test_retagged_index_signature_is_not_attributed_to_version(
    registry: Registry, release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    """An index names neither provider nor version, so its signature survives retagging and copying."""
    shelf = MemoryRepository()
    index = shelf.provider("1.3.0", {name: package.archive for name, package in release.packages.items()})
    sign_legacy(shelf, index, P256)
    shelf.tags = {release.version: shelf.tags.pop("1.3.0"), **shelf.tags}
    shelf.push(registry, f"replayed/acme/{release.name}")
    directory = create_locked_project(tmp_path / "configuration", (release,), with_hashes=True)
    write_policy(directory)
    source = http_source_args(registry, "replayed/{namespace}/{type}")
    prefix = f"the OCI index tagged {release.version} in {registry.address}/replayed/acme/{release.name}, which"
    for options in ((), ("--explain", f"acme/{release.name}")):
        out = lockwarden.run("check", *source, "--platform", "all", *options, folder=directory).out
        assert (
            options == ()
            or f"{prefix} does not identify the provider or version, is signed by {fingerprint(P256)}" in out
        )
    assert f"{prefix} does not identify" in lockwarden.run("keys", *source, folder=directory).out


IDENTITY = f"""signing_identity "release" {{
  issuer            = "{ISSUER}"
  subject           = "{SUBJECT.replace("1.2.3", "{version}")}"
  source_repository = "{REPOSITORY}"
  trusted_root      = "root.json"
  providers         = ["*/*/*"]
}}
"""


@pytest.mark.parametrize("installed", [True, False], ids=["with the extra", "without the extra"])
def test_identity_signature_requires_sigstore_extra(
    registry: Registry,
    release: Release,
    lockwarden: Lockwarden,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    installed: bool,
) -> None:
    monkeypatch.setattr(by_identity, "is_sigstore_installed", lambda: installed)
    shelf, world = (
        MemoryRepository(),
        SigstoreWorld(subject=UniformResourceIdentifier(SUBJECT.replace("1.2.3", release.version))),
    )
    index = shelf.provider(release.version, {name: package.archive for name, package in release.packages.items()})
    add_referrers_tag(
        shelf, index, attach_bundle(shelf, index, world.bundle(statement(index["digest"], predicate={"x": installed})))
    )
    shelf.push(registry, f"identity-{installed}/acme/{release.name}".lower())
    directory = create_locked_project(tmp_path / "configuration", (release,), with_hashes=True)
    (directory / "root.json").write_bytes(text(world.trusted_root()))
    (directory / ".lockwarden.hcl").write_text(IDENTITY)
    source = http_source_args(registry, f"identity-{installed}/{{namespace}}/{{type}}".lower())
    result = lockwarden.run(
        "check", *source, *LINUX, "--format", "json", folder=directory, expected=0 if installed else 3
    )
    (signature,) = result.provider(release.name)["other_signatures"]
    assert (signature["scheme"], signature["identity"]["issuer"]) == ("sigstore", ISSUER)
    if installed:
        assert (signature["state"], signature["log"], signature["rule"]) == (
            "good",
            "verified",
            ".lockwarden.hcl line 1",
        )
        assert signature["signed_at"] == "2026-06-01T12:00:00Z"
        verdicts = result.verdicts(release.name)
        assert {verdicts[package.zh] for package in release.packages.values()} == {"confirmed"}
    else:
        assert (signature["state"], signature["rule"]) == ("unsupported", "")
        assert "lockwarden[sigstore]" in signature["detail"]


def test_attestation_file_satisfies_signature_requirement(
    three_providers: ThreeProviders, release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    three_providers.write_folder(tmp_path / "mirror")
    directory = create_locked_project(tmp_path / "configuration", (release,), with_hashes=True)
    world = SigstoreWorld(subject=UniformResourceIdentifier(SUBJECT.replace("1.2.3", release.version)))
    subject = [{"name": package.zh, "digest": {"sha256": package.zh[3:]}} for package in release.packages.values()]
    provenance = world.bundle(statement(subject=subject, predicateType="https://slsa.dev/provenance/v1"))
    (directory / "attestation.json").write_bytes(text({"attestations": [{"bundle": provenance}]}))
    (directory / "root.json").write_bytes(text(world.trusted_root()))
    required = 'require {\n  providers  = ["*/*/*"]\n  signatures = ["sigstore"]\n}\n'
    (directory / ".lockwarden.hcl").write_text(IDENTITY + required)
    args = ("check", "--source", str(tmp_path / "mirror"), "--platform", "all", "--format", "json")
    without = lockwarden.run(*args, folder=directory, expected=1).provider(release.name)
    assert "signature-required" in {problem["code"] for problem in without["problems"]}
    provider = lockwarden.run(*args, "--attestations", "attestation.json", folder=directory, expected=0).provider(
        release.name
    )
    assert {signer["signer"] for row in provider["hashes"] for signer in row["signed_by"]} == {
        f"{SUBJECT.replace('1.2.3', release.version)} by {ISSUER}, built from {REPOSITORY} at refs/tags/v1.2.3"
    }
    rejected = lockwarden.run("check", "--attestations", "root.json", folder=directory, expected=2)
    assert "--attestations: root.json" in rejected.err


def commit_all(folder: Path) -> None:
    identity = ("-c", "user.name=Tests", "-c", "user.email=tests@example.test")
    for command in (("init", "--quiet"), ("add", "--all"), (*identity, "commit", "--quiet", "--message", "all")):
        subprocess.run(["git", "-C", str(folder), *command], check=True, timeout=60)


@pytest.mark.parametrize("source", ["tag"], indirect=True)
def test_change_cannot_add_its_own_trusted_key(
    source: tuple[str, ...], release: Release, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    """With `--base`, the policy and its key files are read from the base revision."""
    directory = create_locked_project(tmp_path / "configuration", (release,), with_hashes=True)
    commit_all(directory)
    write_policy(directory)
    result = lockwarden.run("check", *source, *LINUX, "--base", "HEAD", "--format", "json", folder=directory)
    assert not any(row["signed_by"] for row in result.provider(release.name)["hashes"])
    commit_all(directory)
    (directory / "keys" / "acme.pub").write_bytes(pem(STRANGER))
    broken = lockwarden.run("check", *source, *LINUX, "--base", "HEAD", folder=directory, expected=2)
    assert f"the key in “keys/acme.pub” is {fingerprint(STRANGER)}" in broken.err
    (directory / ".lockwarden.hcl").write_text(POLICY.replace(fingerprint(P256), fingerprint(STRANGER)))
    result = lockwarden.run("check", *source, *LINUX, "--base", "HEAD", "--format", "json", folder=directory)
    signers = {signer["signer"] for row in result.provider(release.name)["hashes"] for signer in row["signed_by"]}
    assert signers == {fingerprint(P256)}
