"""Behaviour of the real registries that a simple test registry does not have."""

import json
import re
import tarfile
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit
from uuid import uuid4

import pytest
from builders.versioned_releases import list_hashes, make_release, render_entry, render_header
from end_to_end.support.repositories.fix_project import ADDRESS, LINUX, Project, list_codes, render_rule
from servers.https import ConnectionFault, FaultMode

from lockwarden.core.authentication.keys import official as official_keys
from lockwarden.core.authentication.keys.official import OfficialKey
from lockwarden.core.authentication.keys.signing_keys import KeyValidity
from lockwarden.core.trust.policy.edit import parse_generated_policy
from lockwarden.core.values import ProviderAddress
from lockwarden.demo.world import Response

NOW = datetime.now(UTC).replace(microsecond=0)
AWS = "registry.terraform.io/hashicorp/aws"


def days_ago(days: int) -> datetime:
    return NOW - timedelta(days=days)


def lock(project: Project, *releases) -> None:
    (project.directory / "main.tf").unlink(missing_ok=True)
    named = {f"{release.address} {release.version}": release for release in releases}
    project.releases.update(named)
    project.publish(*named)
    entries = (render_entry(release, list_hashes(release, [LINUX])) for release in releases)
    project.lock_file.write_text(render_header() + "".join(entries))


def make_official(monkeypatch, key: OfficialKey, host: str = "registry.terraform.io") -> None:
    monkeypatch.setitem(official_keys.OFFICIAL_KEYS, (host, "hashicorp"), key)


class TestGeneratedPolicy:
    @pytest.fixture(scope="class")
    def keys(self, key_maker):
        return [key_maker.make(f"{name} <security@example.test>", created=days_ago(30)) for name in ("Real", "Other")]

    def list_pins(self, project: Project, address: str) -> list[str]:
        policy = parse_generated_policy((project.directory / ".lockwarden.hcl").read_bytes())
        return [key.fingerprint for key in policy.keys_for(ProviderAddress.parse(address))]

    def test_unofficial_key_is_left_out(self, project: Project, key_maker, keys, monkeypatch) -> None:
        official, other = keys
        make_official(monkeypatch, OfficialKey("HashiCorp", official.fingerprint))
        null = "registry.terraform.io/hashicorp/null"
        signers = {ADDRESS: other, AWS: other, null: official}
        lock(project, *(make_release(key_maker, key, address, "1.0.0") for address, key in signers.items()))
        result = project.run("init", "--write")
        assert other.fingerprint in result.err
        assert self.list_pins(project, AWS) == []
        assert self.list_pins(project, null) == [official.fingerprint]
        assert self.list_pins(project, ADDRESS) == [other.fingerprint]
        assert list_codes(project.check().out) == ["unofficial-key"]

        (command,) = re.findall("`lockwarden (pin [^`]*)`", result.err)
        project.lockwarden.run(*command.split(), folder=project.directory, expected=0)
        assert list_codes(project.check().out) == []

    def test_key_of_a_redirected_provider_is_not_pinned_for_the_namespace(self, project: Project, key_maker, keys):
        github = "registry.opentofu.org/hashicorp/github"
        lock(project, make_release(key_maker, keys[1], github, "1.0.0"))
        project.run("init", "--write")
        assert self.list_pins(project, github) == [keys[1].fingerprint]
        assert self.list_pins(project, "registry.opentofu.org/hashicorp/aws") == []


class TestOutdatedCopyOfOfficialKey:
    @pytest.fixture(scope="class")
    def expired(self, key_maker):
        key = key_maker.make(
            "HashiCorp <security@example.test>", created=days_ago(4000), expires=NOW - timedelta(hours=1)
        )
        return key, make_release(key_maker, key, AWS, "1.0.0")

    @pytest.mark.parametrize(
        ("renewed", "expires", "codes", "state"),
        [
            (days_ago(10), days_ago(-100), [], "valid"),
            (days_ago(10), days_ago(0), ["signing-key-expired"], "expired"),
            pytest.param(days_ago(5000), days_ago(-100), ["signing-key-expired"], "expired", id="served copy is newer"),
        ],
        ids=["renewed", "renewal has expired", None],
    )
    def test_newest_self_signature_applies(self, project, expired, monkeypatch, renewed, expires, codes, state):
        key, release = expired
        fingerprint = key.fingerprint
        renewal = KeyValidity(primary=fingerprint, fingerprint=fingerprint, self_signed_at=renewed, expires=expires)
        make_official(monkeypatch, OfficialKey("HashiCorp", fingerprint, (renewal,)))
        lock(project, release)
        assert list_codes(project.check().out) == codes
        (listed,) = project.lockwarden.run("keys", "--format=json", folder=project.directory).report["keys"]
        assert listed["state"] == state


def test_blocked_public_registry_is_one_finding(project: Project) -> None:
    lock(project, project.releases["old gadget"], project.releases["old"])
    project.server.serve(lambda *_: Response.from_status(404))
    assert list_codes(project.check(expected=3).out) == ["access-refused"]


def test_truncated_download_is_not_a_broken_package(project: Project) -> None:
    world = project.publish("old")

    def respond(host, path, _headers):
        response = world.respond(host, path)
        if path.endswith(f"{LINUX}.zip"):
            raise ConnectionFault(FaultMode.CLOSE, response=response, after=10)
        return response

    project.server.serve(respond)
    project.lockwarden.environment["TF_PROVIDER_DOWNLOAD_RETRY"] = "1"
    (provider,) = project.check("--format=json", expected=3).report["lock_files"][0]["providers"]
    assert [cell["outcome"] for cell in provider["coverage"] if cell["platform"] == LINUX] == ["no answer"]
    assert "short-body" in {problem["code"] for problem in provider["problems"]}


@pytest.mark.parametrize("slash", ["/", "\\/"])
def test_secret_download_paths_are_hidden_and_replayable(project: Project, slash: str) -> None:
    """Like HCP Terraform, the registry puts a new secret in every URL of every response."""
    world, secret, files = project.publish("old"), "dmF1bHQ6djM6" * 20, {}

    def respond(host, path, _headers):
        if path.startswith("/_archivist/"):
            return world.respond(*files[path.removeprefix("/_archivist/v1/object/")])
        response = world.respond(host, path)
        if "/download/" not in path:
            return response
        metadata = json.loads(response.body)
        for name in ("download_url", "shasums_url", "shasums_signature_url"):
            url, token = urlsplit(metadata[name]), secret + uuid4().hex
            files[token] = url.netloc or host, url.path
            metadata[name] = f"https://{host}/_archivist/v1/object/{token}"
        return Response(headers=response.headers, body=json.dumps(metadata).replace("/", slash).encode())

    project.server.serve(respond)
    online = project.check("--format=json")
    assert "/v1/object/REDACTED" in online.out
    assert secret[:24] not in online.out + project.check("--explain", "widget").out

    bundle = project.directory.parent / "evidence.tar"
    project.run("bundle", "--platform=auto", "--output", str(bundle))
    with tarfile.open(bundle) as archive:
        assert not any(secret[:24].encode() in archive.extractfile(member).read() for member in archive)
    project.server.serve(lambda *_: Response.from_status(500))
    # Anyone can create an unsigned bundle, so only a pinned key makes its contents count.
    (key,) = project.releases["old"].offered
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{key.fingerprint}"')})
    (provider,) = project.check("--evidence", str(bundle), "--format=json", expected=3).report["lock_files"][0][
        "providers"
    ]
    assert {item["verdict"] for item in provider["hashes"] if item["hash"].startswith("zh:")} == {"confirmed"}
    assert "not-in-evidence" not in {problem["code"] for problem in provider["problems"]}
