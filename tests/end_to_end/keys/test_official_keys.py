"""Official keys, and `keys --release`. A generated key stands in for HashiCorp's, whose secret half is unavailable."""

import re
import shlex
from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import list_hashes, make_release, render_entry, render_header
from end_to_end.support.repositories.fix_project import ADDRESS, LINUX, UPGRADE, Project, list_codes, render_rule

from lockwarden.core.authentication.keys import official as official_keys
from lockwarden.core.authentication.keys.official import OfficialKey, find_official_key
from lockwarden.core.values import ProviderAddress

pytestmark = pytest.mark.for_coverage

NAMES = ("aws", "random")


@pytest.fixture(scope="module")
def signers(key_maker):
    """Two keys with the same user ID, each with its releases."""
    created = datetime.now(UTC) - timedelta(days=30)
    keys = [key_maker.make("HashiCorp Security <security@example.test>", created=created) for _ in range(2)]
    return [
        (
            key,
            {name: make_release(key_maker, key, f"registry.terraform.io/hashicorp/{name}", "1.0.0") for name in NAMES},
        )
        for key in keys
    ]


@pytest.fixture
def lock(project: Project, signers, monkeypatch):
    official = OfficialKey("HashiCorp", signers[0][0].fingerprint)
    monkeypatch.setitem(official_keys.OFFICIAL_KEYS, ("registry.terraform.io", "hashicorp"), official)
    (project.directory / "main.tf").unlink()

    def lock_releases(*, is_official: bool) -> str:
        key, releases = signers[0 if is_official else 1]
        project.releases.update(releases)
        project.publish(*releases)
        entries = (render_entry(release, list_hashes(release, [LINUX])) for release in releases.values())
        project.lock_file.write_text(render_header() + "".join(entries))
        return key.fingerprint

    return lock_releases


def list_keys(project: Project, *arguments: str) -> list[dict]:
    result = project.lockwarden.run("keys", "--format=json", *arguments, folder=project.directory, expected=0)
    return result.report["keys"]


@pytest.mark.parametrize(
    ("address", "key_id"),
    [
        ("registry.terraform.io/hashicorp/aws", "34365D9472D7468F"),
        ("registry.opentofu.org/hashicorp/aws", "0C0AF313E5FD9F80"),
        ("registry.opentofu.org/opentofu/aws", "0C0AF313E5FD9F80"),
        ("registry.opentofu.org/hashicorp/github", None),
        ("registry.terraform.io/opentofu/aws", None),
        ("registry.terraform.io/acme/aws", None),
        ("registry.example.test/hashicorp/aws", None),
    ],
)
def test_scope(address: str, key_id: str | None) -> None:
    key = find_official_key(ProviderAddress.parse(address))
    assert (key and key.fingerprint[24:]) == key_id


def test_official_key_is_named(project: Project, lock) -> None:
    lock(is_official=True)
    output = project.check().out
    assert list_codes(output) == []
    assert output.count("(HashiCorp's official key)") == 2
    assert [key["official"] for key in list_keys(project)] == ["HashiCorp"]
    assert "\n  HashiCorp's official key\n" in project.lockwarden.run("keys", folder=project.directory, expected=0).out


def test_look_alike_gets_one_warning_and_still_passes(project: Project, lock) -> None:
    lock(is_official=False)
    assert list_codes(project.check(expected=0).out) == ["unofficial-key"]
    assert ["official" in key for key in list_keys(project)] == [False]


def test_same_key_id_is_not_enough(project: Project, lock, monkeypatch) -> None:
    official = OfficialKey("HashiCorp", "0" * 24 + lock(is_official=True)[24:])
    monkeypatch.setitem(official_keys.OFFICIAL_KEYS, ("registry.terraform.io", "hashicorp"), official)
    assert list_codes(project.check().out) == ["unofficial-key"]


def test_pin_takes_precedence(project: Project, lock) -> None:
    project.write({".lockwarden.hcl": render_rule(f'signing_key "{lock(is_official=False)}"')})
    assert list_codes(project.check().out) == []
    lock(is_official=True)
    assert set(list_codes(project.check(expected=1).out)) == {"key-changed"}


def test_refused_key_rotation_can_be_inspected_with_the_hint(project: Project) -> None:
    project.publish("old", "new, other key")
    (command,) = re.findall(r"`lockwarden (keys [^`]*)`", " ".join(project.assert_unchanged(*UPGRADE).split()))
    (new_key,) = project.releases["new, other key"].offered
    assert [key["fingerprint"] for key in list_keys(project, *shlex.split(command)[1:])] == [new_key.fingerprint]


@pytest.mark.parametrize("name", ["widget", "acme/widget", "acme/gadget", "registry.terraform.io/acme/gadget"])
def test_release_need_not_be_locked(project: Project, name: str) -> None:
    project.publish("new", "new gadget")
    (key,) = list_keys(project, f"--release={name}=1.1.0")
    assert [signing["version"] for signing in key["signings"]] == ["1.1.0"]


def test_release_without_a_lock_file_needs_its_full_address(project: Project) -> None:
    project.lock_file.unlink()
    assert len(list_keys(project, f"--release={ADDRESS}=1.1.0")) == 1
    project.lockwarden.run("keys", "--release=acme/widget=1.1.0", folder=project.directory, expected=2)


@pytest.mark.parametrize(
    ("argument", "code"), [("widget", 2), ("widget=1.x", 2), ("gadget=1.0.0", 2), ("widget=9.0.0", 3)]
)
def test_unusable_release(project: Project, argument: str, code: int) -> None:
    result = project.lockwarden.run("keys", f"--release={argument}", folder=project.directory)
    assert result.code == code
