"""A revoked or denied key must not count, or look good."""

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from builders.document_signing import NAMESPACE, Signer, ed25519
from builders.versioned_releases import LINUX, LOCK_FILE, make_key, make_release
from end_to_end.support.mirrors.own_builds import OWN, has_own_build, render_approval
from end_to_end.support.registries.incidents import POLICY, deny, deny_versions, pin, revoke_key
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_codes, render_rule
from end_to_end.support.repositories.rule_changes import APPROVALS, MAIN, Team

from lockwarden.demo.keys import SigningPart

pytestmark = pytest.mark.for_coverage

ADA, BOB = ed25519(), ed25519(bytes(32))
WARNING = "approvals-signer-not-valid"
REVOCATION = f'approvals {{\n  revoked = ["{ADA.fingerprint}"]\n}}\n'


def trust(signer: Signer) -> str:
    return render_rule(f'signing_key "{signer.fingerprint}"', 'scheme = "sshsig"')


def sign(team: Team, signer: Signer, serial: int) -> dict[str, str]:
    text = f'document {{\n  serial = {serial}\n  signer = "ada@example.test"\n}}\n' + render_approval(team)
    return {APPROVALS: text, f"{APPROVALS}.sig": signer.over(text.encode(), namespace=NAMESPACE)}


def lock_own_build(team: Team, root: str) -> None:
    team.lock(root, "old", team.project.releases[OWN].packages[LINUX].h1)


def check(team: Team, expected: int) -> list[str]:
    return list_codes(team.run("check", "-r", f"--base={MAIN}", expected=expected).out)


class TestRevokedApprover:
    @pytest.fixture
    def team(self, two_roots: Team) -> Team:
        """Only `dev` locks the build that Ada approved before her key was revoked."""
        lock_own_build(two_roots, "dev")
        two_roots.merge({POLICY: trust(ADA) + REVOCATION, **sign(two_roots, ADA, serial=1)})
        return two_roots

    @pytest.mark.parametrize("root", ["prod/app", "new"])
    @pytest.mark.parametrize("deletes_signature", [False, True])
    def test_no_other_root_can_lock_the_hash(self, team: Team, root: str, deletes_signature: bool) -> None:
        lock_own_build(team, root)
        if deletes_signature:
            team.git("rm", f"{APPROVALS}.sig")
        assert {"unexplained", WARNING} <= set(check(team, expected=1))

    def test_locked_hash_only_warns_and_stays(self, team: Team) -> None:
        assert WARNING in check(team, expected=0)
        team.run("fix", "-r", f"--base={MAIN}")
        assert has_own_build(team)

    def test_another_approver_can_take_over(self, team: Team) -> None:
        team.project.write({POLICY: trust(BOB) + REVOCATION})
        check(team, expected=0)
        team.merge()
        team.project.write(sign(team, BOB, serial=2))
        lock_own_build(team, "prod/app")
        assert WARNING not in check(team, expected=0)

    def test_signing_stays_optional(self, team: Team) -> None:
        team.merge({POLICY: ""})
        lock_own_build(team, "prod/app")
        assert WARNING not in check(team, expected=0)


def audit_organisation(project: Project, report_format: str) -> str:
    return project.lockwarden.run("organisation", ".", f"--format={report_format}", folder=project.directory).out


@pytest.mark.parametrize(
    ("part", "versions", "is_denied"),
    [
        ("fingerprint", "", True),
        ("signing_fingerprint", "", True),
        ("fingerprint", "< 1.1.0", True),
        ("signing_fingerprint", ">= 2.0.0", False),
    ],
)
def test_partial_ban_is_shown(project: Project, key_maker, part: str, versions: str, is_denied: bool) -> None:
    created = datetime.now(UTC) - timedelta(days=9)
    key = key_maker.make("sub <sub@example.test>", created=created, use=SigningPart.SUBKEY)
    project.releases["old"] = make_release(key_maker, key, ADDRESS, "1.0.0")
    project.releases["new"] = make_release(key_maker, key, ADDRESS, "1.1.0")
    project.publish("old", "new")
    Team.create(project, dev="old", prod="new")
    scope = ('providers = ["acme/widget"]', f'versions = "{versions}"') * bool(versions)
    project.write({POLICY: pin(project.releases["old"]) + deny(f'signing_key = "{getattr(key, part)}"', *scope)})
    project.commit()

    def run_keys(*options: str) -> str:
        return project.lockwarden.run("keys", "-r", *options, folder=project.directory).out

    assert ("denied by" in run_keys()) is is_denied
    for report in (run_keys("--format=json"), audit_organisation(project, "json")):
        assert [item["trusted"] is False for item in json.loads(report)["keys"]] == [is_denied]
    assert ("this key is denied" in audit_organisation(project, "text")) is is_denied
    assert ("signed by a rejected key" in audit_organisation(project, "html")) is is_denied


def test_ban_of_a_version_denies_no_key(project: Project) -> None:
    """The registry also offers a key that did not sign the release."""
    old, unused = project.releases["old"], project.releases["old, other key"].offered
    project.releases["old"] = replace(old, offered=(*unused, *old.offered))
    project.publish("old")
    project.write({POLICY: deny_versions("1.0.0")})
    report = project.lockwarden.run("keys", "--format=json", folder=project.directory).out
    assert [key["trusted"] for key in json.loads(report)["keys"]] == [None, None]


def test_organisation_applies_the_policys_copy_of_a_key(project: Project, key_maker) -> None:
    key = make_key(key_maker, "revoked")
    project.releases["old"] = make_release(key_maker, key, ADDRESS, "1.0.0")
    project.publish("old")
    policy = render_rule(f'signing_key "{key.fingerprint}"', 'public_key = "key.asc"')
    project.write({LOCK_FILE: project.render("old"), POLICY: policy, "key.asc": revoke_key(key_maker, key).armor})
    project.commit()
    assert [key["state"] for key in json.loads(audit_organisation(project, "json"))["keys"]] == ["revoked"]
    assert "signed by a rejected key" in audit_organisation(project, "html")


def test_organisation_shows_an_expired_key_although_a_policy_renews_it(project: Project, key_maker) -> None:
    now = datetime.now(UTC)
    key = key_maker.make("old <old@example.test>", created=now - timedelta(days=30), expires=now - timedelta(days=1))
    project.releases["old"] = make_release(key_maker, key, ADDRESS, "1.0.0")
    project.publish("old")
    key_maker.run(["--quick-set-expire", key.fingerprint, "never"], at=now - timedelta(days=3))
    renewed = key_maker.run(["--armor", "--export", key.fingerprint]).decode()
    policy = render_rule(f'signing_key "{key.fingerprint}"', 'public_key = "key.asc"')
    project.write({LOCK_FILE: project.render("old"), POLICY: policy, "key.asc": renewed})
    project.commit()
    assert [key["state"] for key in json.loads(audit_organisation(project, "json"))["keys"]] == ["expired"]
