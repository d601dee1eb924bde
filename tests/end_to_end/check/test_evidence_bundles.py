"""`lockwarden bundle` and `check --evidence`: redaction, signer trust and invalid bundles."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.document_signing import ed25519
from builders.evidence import ageless
from builders.three_providers import HOST, MIRROR, ThreeProviders
from end_to_end.configuring import OCI_HOST
from end_to_end.oci_mirrors import configured
from servers.https import HttpsServer
from servers.installed import Ended, Lockwarden
from servers.oci_registry import PASSWORD, USER, basic

from lockwarden.demo.world import Response

TOKEN = "token-that-nobody-may-see"
SOURCES = ("--source", "direct", "--source", MIRROR, "--source", f"oci://{OCI_HOST}/providers/{{namespace}}/{{type}}")
PLATFORMS = ("--platform", "linux_amd64", "--platform", "darwin_arm64")


@dataclass(frozen=True, kw_only=True)
class Desk:
    """A project with a lock file, an SSH signing key and an allowed signers file."""

    lockwarden: Lockwarden
    server: HttpsServer
    folder: Path
    outside: Path

    @property
    def bundle(self) -> Path:
        return self.outside / "evidence.tar"

    @property
    def signers(self) -> Path:
        return self.outside / "signers"

    def run(self, *words: str | Path, expected: int | None = None, **environ: str) -> Ended:
        return self.lockwarden.run(*words, folder=self.folder, expected=expected, **environ)

    def make(self, *words: str | Path, key: bool = True) -> Ended:
        sign = ("--sign-key", self.outside / "id") if key else ()
        return self.run(
            "bundle", ".", "-o", self.bundle, *sign, *words, expected=0, TF_TOKEN_registry_example_test=TOKEN
        )

    def check(self, *words: str | Path, expected: int, form: str = "json") -> Ended:
        """Check against the bundle and assert that no request was sent."""
        self.server.journal.clear()
        result = self.run("check", "--evidence", self.bundle, *words, "--format", form, expected=expected)
        assert self.server.journal.requests == ()
        return result

    def vouched(self, *words: str | Path, expected: int, form: str = "json") -> Ended:
        return self.check("--evidence-signers", self.signers, *words, expected=expected, form=form)


@pytest.fixture
def desk(lockwarden: Lockwarden, everything: HttpsServer, folder: Path, tmp_path: Path) -> Desk:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "id").write_bytes(ed25519().private)
    (outside / "id").chmod(0o600)
    (outside / "id.pub").write_text(ed25519().public + "\n")
    project = Desk(lockwarden=lockwarden, server=everything, folder=folder, outside=outside)
    project.signers.write_text(f'alice@example.test namespaces="evidence@lockwarden" {ed25519().public}\n')
    return project


def test_an_audit_with_credentials_and_one_from_its_bundle_are_equal_and_no_secret_leaves(
    desk: Desk, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    file = configured(lockwarden, OCI_HOST, PASSWORD)
    arguments = (*SOURCES, *PLATFORMS, "--no-cache")
    output = desk.make(*arguments).out
    assert "check 3 releases for 1 lock file offline, bundle sha256 " in output
    assert f"signed by {ed25519().fingerprint}" in output
    assert "exit code 0, " in output
    live = desk.run("check", *arguments, "--format", "json", TF_TOKEN_registry_example_test=TOKEN)
    file.write_text("")
    replayed = desk.vouched(expected=live.code)
    assert ageless(json.loads(replayed.out)) == ageless(json.loads(live.out))
    assert {"confirmed"} == locked(replayed, "one")
    evidence = replayed.report["evidence"]
    assert (evidence["vouched"], evidence["signer"]) == (True, "alice@example.test")
    data = desk.bundle.read_bytes()
    secrets = (TOKEN, PASSWORD, basic(), basic().split()[1], USER, "Bearer", str(tmp_path), str(Path.home()))
    assert [secret for secret in secrets if secret.encode() in data] == []
    verify = ("ssh-keygen", "-Y", "verify", "-f", desk.signers, "-I", "alice@example.test", "-n", "evidence@lockwarden")
    signature = Path(f"{desk.bundle}.sig")
    subprocess.run([*verify, "-s", signature], input=data, check=True, capture_output=True)
    # A second bundle differs only in its timestamps.
    before = json.loads(member(data))
    configured(lockwarden, OCI_HOST, PASSWORD)
    desk.make(*arguments)
    after = json.loads(member(desk.bundle.read_bytes()))
    assert timeless(after) == timeless(before)
    explained = desk.run(
        "check", "--evidence", desk.bundle, "--evidence-signers", desk.signers, "--explain", "acme/one"
    ).out
    assert "recorded by alice@example.test" in explained
    assert "verified on this machine" in explained
    assert "not locally" in explained


@pytest.mark.parametrize(("client", "code"), [("opentofu", 0), ("terraform", 3)])
def test_host_blocks_count_from_a_bundle_as_the_client_read_them(
    desk: Desk, lockwarden: Lockwarden, client: str, code: int
) -> None:
    """With duplicate `host` blocks in one file, OpenTofu reads both and Terraform reads only the last."""
    file = Path(lockwarden.environment["TF_CLI_CONFIG_FILE"])
    url = f"https://{HOST}/v1/providers/"
    for name in ("providers.v1", "modules.v1"):
        file.write_text(file.read_text() + f'host "{HOST}" {{\n  services = {{ "{name}" = "{url}" }}\n}}\n')
    desk.make("--source", "direct", *PLATFORMS, "--client", client)
    file.write_text("")
    assert ("host-block-unusable" in desk.vouched("--client", client, expected=code).out) == bool(code)


def locked(done: Ended, name: str) -> set[str]:
    return {row["verdict"] for row in done.provider(name)["hashes"] if row["locked"]}


def member(data: bytes) -> bytes:
    size = int(data[124:135], 8)
    return data[512 : 512 + size]


def timeless(record: object) -> object:
    match record:
        case dict():
            return {name: timeless(value) for name, value in record.items() if name not in {"made", "computed_on"}}
        case list():
            return [timeless(value) for value in record]
        case _:
            return record


def test_who_vouches_decides_what_counts_and_changed_evidence_is_refused(desk: Desk) -> None:
    unsigned = ("bundle", ".", "-o", desk.bundle, "--source", "direct", *PLATFORMS)
    assert f"ssh-keygen -Y sign -n evidence@lockwarden -f KEY {desk.bundle}" in desk.run(*unsigned, expected=0).out
    untrusted = desk.check(expected=3)
    assert locked(untrusted, "one") == {"unchecked"}
    assert "because the bundle is not signed" in desk.check(expected=3, form="text").out
    # A pinned release key confirms zh hashes. The h1 hashes still depend on trust in the bundle.
    (key,) = {key["fingerprint"] for key in untrusted.provider("one")["keys"]}
    policy = desk.outside / "policy.hcl"
    policy.write_text(f'signing_key "{key}" {{\n  providers = ["*/*/*"]\n}}\n')
    pinned = desk.check("--policy", policy, expected=3)
    hashes = pinned.provider("one")["hashes"]
    assert {(hash_["hash"][:2], hash_["verdict"]) for hash_ in hashes if hash_["locked"]} == {
        ("h1", "unchecked"),
        ("zh", "confirmed"),
    }
    # Try an unknown signer, an allowed signer, and a signer pinned in the policy.
    data = desk.bundle.read_bytes()
    sign = ("ssh-keygen", "-q", "-Y", "sign", "-n", "evidence@lockwarden", "-f", desk.outside / "id")
    subprocess.run([*sign, desk.bundle], check=True, capture_output=True)
    assert "no allowed signers are configured" in desk.check(expected=3, form="text").out
    assert locked(desk.vouched(expected=0), "one") == {"confirmed"}
    policy.write_text(
        f'signing_key "{ed25519().fingerprint}" {{\n  scheme    = "sshsig"\n  owner     = "Build team"\n'
        '  providers = ["registry.example.test/acme/one"]\n}\n'
    )
    by_policy = desk.check("--policy", policy, expected=3)
    assert locked(by_policy, "one") == {"confirmed"}
    assert locked(by_policy, "two") == {"unchecked"}
    for line in ("", 'bob@example.test namespaces="approved-hashes@lockwarden" ', "bob@example.test "):
        desk.signers.write_text(f"{line}{ed25519().public}\n" if line else "")
        assert locked(desk.vouched(expected=3), "one") == {"unchecked"}
    # Changing one byte breaks the signature. A truncated or padded bundle is invalid.
    desk.bundle.write_bytes(data.replace(b"registry.example.test", b"registry.examp1e.test", 1))
    assert "does not match" in desk.vouched(expected=2).err
    Path(f"{desk.bundle}.sig").unlink()
    for broken in (data[:-512], data + bytes(512), b"", data[:700], b"x" * 2000):
        desk.bundle.write_bytes(broken)
        assert f"invalid evidence bundle {desk.bundle}" in desk.check(expected=2).err
    desk.bundle.write_bytes(data)
    lock_file = desk.folder / ".terraform.lock.hcl"
    lock_file.write_text(lock_file.read_text() + "\n")
    assert "different lock file" in desk.check(expected=2).err


def test_what_cannot_be_with_evidence_is_told(desk: Desk) -> None:
    desk.make("--source", "direct", "--platform", "linux_amd64")
    for arguments in (("--source", "direct"), ("--fresh",), ("--modules",)):
        assert f"`{' '.join(arguments)}` cannot be combined" in desk.check(*arguments, expected=2).err
    assert "--evidence-max-age" in desk.check("--evidence-max-age", "0", expected=2).err
    absent = desk.outside / "absent"
    assert f"not found: {absent}" in desk.run("check", "--evidence", absent, expected=2).err
    assert "Is a directory" in desk.run("check", "--evidence", desk.outside, expected=2).err
    assert "not a regular file" in desk.run("check", "--evidence", "/dev/null", expected=2).err
    assert f"not found: “{absent}”" in desk.check("--evidence-signers", absent, expected=2).err
    signature = Path(f"{desk.bundle}.sig")
    stderr = desk.run("bundle", ".", "-o", desk.bundle, "--source", "direct", expected=2).err
    assert f"{signature} already exists" in stderr
    original = signature.read_text()
    signature.write_text("no signature\n")
    assert "BEGIN SSH SIGNATURE" in desk.check(expected=2).err
    signature.write_text(original)
    sign = ("ssh-keygen", "-q", "-Y", "sign", "-n", "file", "-f", desk.outside / "id")
    signature.unlink()
    subprocess.run([*sign, desk.bundle], check=True, capture_output=True)
    assert "“file”" in desk.vouched(expected=2).err
    signature.unlink()
    assert "no lock file could" in desk.run("bundle", desk.outside, "-o", desk.outside / "none.tar", expected=2).err
    assert not (desk.outside / "none.tar").exists()


def test_with_a_base_the_change_cannot_name_who_vouches(desk: Desk) -> None:
    git = ("git", "-c", "user.name=A", "-c", "user.email=a@example.test")
    lock_file = desk.folder / ".terraform.lock.hcl"
    current = lock_file.read_text()
    lock_file.write_text(current.replace("1.4.0", "1.3.0", 1))
    for command in (("init", "-q", "-b", "main"), ("add", "."), ("commit", "-qm", "lock")):
        subprocess.run([*git, *command], cwd=desk.folder, check=True, capture_output=True)
    lock_file.write_text(current)
    arguments = ("--source", "direct", *PLATFORMS, "--base", "HEAD", "--no-cache")
    desk.make(*arguments)
    live = desk.run("check", *arguments, "--format", "json")
    replayed = desk.vouched("--base", "HEAD", expected=live.code)
    assert replayed.report["lock_files"][0]["base"]
    assert ageless(json.loads(replayed.out)) == ageless(json.loads(live.out))
    inside = desk.folder / "signers"
    inside.write_bytes(desk.signers.read_bytes())
    refused = desk.check("--base", "HEAD", "--evidence-signers", "signers", expected=2)
    assert "cannot trust signers" in refused.err


def test_queries_stay_at_home_and_tell_apart_what_they_lead_to(
    desk: Desk, everything: HttpsServer, three_providers: ThreeProviders
) -> None:
    """Every URL is presigned, and only the query string selects the file."""
    world = three_providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        route, _, query = path.partition("?")
        if route == "/releases/get":
            return world.respond(host, query.split("=", 1)[1].partition("&")[0])
        response = world.respond(host, route)
        if "/download/" not in route:
            return response
        metadata = json.loads(response.body)
        for name in ("download_url", "shasums_url", "shasums_signature_url"):
            file_path = metadata[name].removeprefix(f"https://{host}")
            metadata[name] = f"https://{host}/releases/get?path={file_path}&sig={TOKEN}{route[-5:]}"
        return Response(headers=response.headers, body=json.dumps(metadata).encode())

    everything.serve(respond)
    arguments = ("--source", "direct", *PLATFORMS, "--no-cache")
    live = desk.run("check", *arguments, "--format", "json", expected=0)
    desk.make(*arguments)
    data = desk.bundle.read_bytes()
    assert TOKEN.encode() not in data
    assert b"path=" not in data
    assert ageless(json.loads(desk.vouched(expected=0).out)) == ageless(json.loads(live.out))
