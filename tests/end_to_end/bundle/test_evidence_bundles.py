"""`lockwarden bundle` and `check --evidence`: redaction, signer trust and invalid bundles."""

import json
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest
from builders.document_signing import ed25519
from builders.evidence import strip_replay_details
from builders.three_providers import HOST, MIRROR, ThreeProviders
from end_to_end.support.mirrors.discovered_config import OCI_HOST
from end_to_end.support.mirrors.oci_mirrors import write_oci_credentials
from servers.https import HttpsServer
from servers.installed import CommandResult, Lockwarden
from servers.oci_registry import PASSWORD, USER, basic

from lockwarden.demo.world import Response

TOKEN = "token-that-nobody-may-see"
SOURCES = ("--source", "direct", "--source", MIRROR, "--source", f"oci://{OCI_HOST}/providers/{{namespace}}/{{type}}")
PLATFORMS = ("--platform", "linux_amd64", "--platform", "darwin_arm64")


@dataclass(frozen=True, kw_only=True)
class BundleProject:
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

    def run(self, *arguments: str | Path, expected: int | None = None, **environ: str) -> CommandResult:
        return self.lockwarden.run(*arguments, folder=self.folder, expected=expected, **environ)

    def create_bundle(self, *arguments: str | Path, key: bool = True, expected: int = 0) -> CommandResult:
        sign = ("--sign-key", self.outside / "id") if key else ()
        return self.run(
            "bundle", ".", "-o", self.bundle, *sign, *arguments, expected=expected, TF_TOKEN_registry_example_test=TOKEN
        )

    def check(self, *arguments: str | Path, expected: int, output_format: str = "json") -> CommandResult:
        """Check against the bundle and assert that no request was sent."""
        self.server.journal.clear()
        result = self.run("check", "--evidence", self.bundle, *arguments, "--format", output_format, expected=expected)
        assert self.server.journal.requests == ()
        return result

    def check_with_signers(self, *arguments: str | Path, expected: int, output_format: str = "json") -> CommandResult:
        return self.check(
            "--evidence-signers", self.signers, *arguments, expected=expected, output_format=output_format
        )


@pytest.fixture
def bundler(lockwarden: Lockwarden, all_sources: HttpsServer, folder: Path, tmp_path: Path) -> BundleProject:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "id").write_bytes(ed25519().private)
    (outside / "id").chmod(0o600)
    (outside / "id.pub").write_text(ed25519().public + "\n")
    project = BundleProject(lockwarden=lockwarden, server=all_sources, folder=folder, outside=outside)
    project.signers.write_text(f'alice@example.test namespaces="evidence@lockwarden" {ed25519().public}\n')
    return project


def test_bundle_reproduces_live_audit_without_secrets(
    bundler: BundleProject, lockwarden: Lockwarden, three_providers: ThreeProviders, tmp_path: Path
) -> None:
    file = write_oci_credentials(lockwarden, OCI_HOST, PASSWORD)
    arguments = (*SOURCES, *PLATFORMS, "--no-cache")
    output = bundler.create_bundle(*arguments).out
    assert "check 3 releases for 1 lock file offline, bundle sha256 " in output
    assert f"signed by {ed25519().fingerprint}" in output
    assert "exit code 0, " in output
    live = bundler.run("check", *arguments, "--format", "json", TF_TOKEN_registry_example_test=TOKEN)
    file.write_text("")
    replayed = bundler.check_with_signers(expected=live.code)
    assert strip_replay_details(json.loads(replayed.out)) == strip_replay_details(json.loads(live.out))
    assert {"confirmed"} == get_locked_verdicts(replayed, "one")
    evidence = replayed.report["evidence"]
    assert (evidence["vouched"], evidence["signer"]) == (True, "alice@example.test")
    data = bundler.bundle.read_bytes()
    secrets = (TOKEN, PASSWORD, basic(), basic().split()[1], USER, "Bearer", str(tmp_path), str(Path.home()))
    assert [secret for secret in secrets if secret.encode() in data] == []
    verify = (
        "ssh-keygen",
        "-Y",
        "verify",
        "-f",
        bundler.signers,
        "-I",
        "alice@example.test",
        "-n",
        "evidence@lockwarden",
    )
    signature = Path(f"{bundler.bundle}.sig")
    subprocess.run([*verify, "-s", signature], input=data, check=True, capture_output=True)
    # A second bundle differs only in its timestamps.
    before = json.loads(read_first_member(data))
    write_oci_credentials(lockwarden, OCI_HOST, PASSWORD)
    bundler.create_bundle(*arguments)
    after = json.loads(read_first_member(bundler.bundle.read_bytes()))
    assert strip_timestamps(after) == strip_timestamps(before)
    explained = bundler.run(
        "check", "--evidence", bundler.bundle, "--evidence-signers", bundler.signers, "--explain", "acme/one"
    ).out
    assert "recorded by alice@example.test" in explained
    assert "verified on this machine" in explained
    assert "not locally" in explained


@pytest.mark.parametrize(("client", "code"), [("opentofu", 0), ("terraform", 3)])
def test_bundle_preserves_client_specific_host_blocks(
    bundler: BundleProject, lockwarden: Lockwarden, client: str, code: int
) -> None:
    """With duplicate `host` blocks in one file, OpenTofu reads both and Terraform reads only the last."""
    file = Path(lockwarden.environment["TF_CLI_CONFIG_FILE"])
    url = f"https://{HOST}/v1/providers/"
    for name in ("providers.v1", "modules.v1"):
        file.write_text(file.read_text() + f'host "{HOST}" {{\n  services = {{ "{name}" = "{url}" }}\n}}\n')
    bundler.create_bundle("--source", "direct", *PLATFORMS, "--client", client, expected=code)
    file.write_text("")
    assert ("host-block-unusable" in bundler.check_with_signers("--client", client, expected=code).out) == bool(code)


def get_locked_verdicts(result: CommandResult, name: str) -> set[str]:
    return {row["verdict"] for row in result.provider(name)["hashes"] if row["locked"]}


def read_first_member(data: bytes) -> bytes:
    size = int(data[124:135], 8)
    return data[512 : 512 + size]


def strip_timestamps(record: object) -> object:
    match record:
        case dict():
            return {
                name: strip_timestamps(value) for name, value in record.items() if name not in {"made", "computed_on"}
            }
        case list():
            return [strip_timestamps(value) for value in record]
        case _:
            return record


def test_trust_depends_on_signer_and_tampering_is_rejected(bundler: BundleProject) -> None:
    unsigned = ("bundle", ".", "-o", bundler.bundle, "--source", "direct", *PLATFORMS)
    assert (
        f"ssh-keygen -Y sign -n evidence@lockwarden -f KEY {bundler.bundle}" in bundler.run(*unsigned, expected=0).out
    )
    untrusted = bundler.check(expected=3)
    assert get_locked_verdicts(untrusted, "one") == {"unchecked"}
    assert "because the bundle is not signed" in bundler.check(expected=3, output_format="text").out
    # A pinned release key confirms zh hashes. The h1 hashes still depend on trust in the bundle.
    (key,) = {key["fingerprint"] for key in untrusted.provider("one")["keys"]}
    policy = bundler.outside / "policy.hcl"
    policy.write_text(f'signing_key "{key}" {{\n  providers = ["*/*/*"]\n}}\n')
    pinned = bundler.check("--policy", policy, expected=3)
    hashes = pinned.provider("one")["hashes"]
    assert {(hash_["hash"][:2], hash_["verdict"]) for hash_ in hashes if hash_["locked"]} == {
        ("h1", "unchecked"),
        ("zh", "confirmed"),
    }
    # Try an unknown signer, an allowed signer, and a signer pinned in the policy.
    data = bundler.bundle.read_bytes()
    sign = ("ssh-keygen", "-q", "-Y", "sign", "-n", "evidence@lockwarden", "-f", bundler.outside / "id")
    subprocess.run([*sign, bundler.bundle], check=True, capture_output=True)
    assert "no allowed signers are configured" in bundler.check(expected=3, output_format="text").out
    assert get_locked_verdicts(bundler.check_with_signers(expected=0), "one") == {"confirmed"}
    policy.write_text(
        f'signing_key "{ed25519().fingerprint}" {{\n  scheme    = "sshsig"\n  owner     = "Build team"\n'
        '  providers = ["registry.example.test/acme/one"]\n}\n'
    )
    by_policy = bundler.check("--policy", policy, expected=3)
    assert get_locked_verdicts(by_policy, "one") == {"confirmed"}
    assert get_locked_verdicts(by_policy, "two") == {"unchecked"}
    for line in ("", 'bob@example.test namespaces="approved-hashes@lockwarden" ', "bob@example.test "):
        bundler.signers.write_text(f"{line}{ed25519().public}\n" if line else "")
        assert get_locked_verdicts(bundler.check_with_signers(expected=3), "one") == {"unchecked"}
    # Changing one byte breaks the signature. A truncated or padded bundle is invalid.
    bundler.bundle.write_bytes(data.replace(b"registry.example.test", b"registry.examp1e.test", 1))
    assert "does not match" in bundler.check_with_signers(expected=2).err
    Path(f"{bundler.bundle}.sig").unlink()
    for broken in (data[:-512], data + bytes(512), b"", data[:700], b"x" * 2000):
        bundler.bundle.write_bytes(broken)
        assert f"invalid evidence bundle {bundler.bundle}" in bundler.check(expected=2).err


def test_invalid_evidence_options_and_files_exit_2(bundler: BundleProject) -> None:
    bundler.create_bundle("--source", "direct", "--platform", "linux_amd64")
    for arguments in (("--source", "direct"), ("--fresh",), ("--modules",)):
        assert f"`{' '.join(arguments)}` cannot be combined" in bundler.check(*arguments, expected=2).err
    assert "--evidence-max-age" in bundler.check("--evidence-max-age", "0", expected=2).err
    absent = bundler.outside / "absent"
    assert f"not found: {absent}" in bundler.run("check", "--evidence", absent, expected=2).err
    assert "Is a directory" in bundler.run("check", "--evidence", bundler.outside, expected=2).err
    assert "not a regular file" in bundler.run("check", "--evidence", "/dev/null", expected=2).err
    assert f"not found: “{absent}”" in bundler.check("--evidence-signers", absent, expected=2).err
    signature = Path(f"{bundler.bundle}.sig")
    stderr = bundler.run("bundle", ".", "-o", bundler.bundle, "--source", "direct", expected=2).err
    assert f"{signature} already exists" in stderr
    original = signature.read_text()
    signature.write_text("no signature\n")
    assert "BEGIN SSH SIGNATURE" in bundler.check(expected=2).err
    signature.write_text(original)
    sign = ("ssh-keygen", "-q", "-Y", "sign", "-n", "file", "-f", bundler.outside / "id")
    signature.unlink()
    subprocess.run([*sign, bundler.bundle], check=True, capture_output=True)
    assert "“file”" in bundler.check_with_signers(expected=2).err
    signature.unlink()
    empty = bundler.run("bundle", bundler.outside, "-o", bundler.outside / "none.tar", expected=2)
    assert empty.err.count("error") == 1
    assert not (bundler.outside / "none.tar").exists()


def test_signers_file_in_repository_is_rejected_with_base(bundler: BundleProject) -> None:
    git = ("git", "-c", "user.name=A", "-c", "user.email=a@example.test")
    lock_file = bundler.folder / ".terraform.lock.hcl"
    current = lock_file.read_text()
    lock_file.write_text(current.replace("1.4.0", "1.3.0", 1))
    for command in (("init", "-q", "-b", "main"), ("add", "."), ("commit", "-qm", "lock")):
        subprocess.run([*git, *command], cwd=bundler.folder, check=True, capture_output=True)
    lock_file.write_text(current)
    arguments = ("--source", "direct", *PLATFORMS, "--base", "HEAD", "--no-cache")
    bundler.create_bundle(*arguments)
    live = bundler.run("check", *arguments, "--format", "json")
    replayed = bundler.check_with_signers("--base", "HEAD", expected=live.code)
    assert replayed.report["lock_files"][0]["base"]
    assert strip_replay_details(json.loads(replayed.out)) == strip_replay_details(json.loads(live.out))
    inside = bundler.folder / "signers"
    inside.write_bytes(bundler.signers.read_bytes())
    refused = bundler.check("--base", "HEAD", "--evidence-signers", "signers", expected=2)
    assert "cannot trust signers" in refused.err


def test_query_strings_are_redacted_but_still_distinguish_urls(
    bundler: BundleProject, all_sources: HttpsServer, three_providers: ThreeProviders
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

    all_sources.serve(respond)
    arguments = ("--source", "direct", *PLATFORMS, "--no-cache")
    live = bundler.run("check", *arguments, "--format", "json", expected=0)
    bundler.create_bundle(*arguments)
    data = bundler.bundle.read_bytes()
    assert TOKEN.encode() not in data
    assert b"path=" not in data
    assert strip_replay_details(json.loads(bundler.check_with_signers(expected=0).out)) == strip_replay_details(
        json.loads(live.out)
    )
