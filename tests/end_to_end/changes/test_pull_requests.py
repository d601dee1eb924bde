"""`lockwarden check --base` on the lock file changes of a pull request."""

import base64
import hashlib
import json
import xml.etree.ElementTree as ET
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from builders.three_providers import MIRROR, ThreeProviders, another_package
from end_to_end.support.repositories.pull_requests import PullRequest, lock_text
from servers.https import HttpsServer, make_world_handler
from servers.installed import CommandResult, Lockwarden

from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.demo.keys import KeyMaker
from lockwarden.demo.packages import build_provider_package
from lockwarden.demo.releases import Release, build_registry_sites, sign_release
from lockwarden.demo.world import World

PLANTED = "h1:" + base64.b64encode(hashlib.sha256(b"planted").digest()).decode()
LOCK = ".terraform.lock.hcl"


@pytest.fixture
def change(three_providers: ThreeProviders, lockwarden: Lockwarden, served: HttpsServer, tmp_path: Path) -> PullRequest:
    return PullRequest.on(tmp_path / "repository", lockwarden, {LOCK: lock_text(three_providers.releases)})


def get_h1(providers: ThreeProviders, platform: str = "linux_amd64") -> str:
    return providers.releases[0].packages[platform].h1


def assert_unchanged(result: CommandResult) -> None:
    assert f"{LOCK} unchanged since" in result.out
    assert "[change-" not in result.out
    assert result.out.splitlines()[-1].startswith("Passed: 18 hashes confirmed")


def test_unchanged_lock_file_passes(change: PullRequest) -> None:
    assert_unchanged(change.check(expected=0))


class TestOneSwappedHash:
    @pytest.fixture
    def swapped(self, change: PullRequest, three_providers: ThreeProviders) -> PullRequest:
        change.swap(get_h1(three_providers), PLANTED)
        return change

    def test_swap_is_the_first_error_in_every_format(self, swapped: PullRequest, tmp_path: Path) -> None:
        reports = {name: tmp_path / f"report.{name}" for name in ("sarif", "junit", "markdown", "json")}
        result = swapped.check(*(f"--report={name}:{path}" for name, path in reports.items()), expected=1)
        for text in (result.out, reports["markdown"].read_text()):
            first = next(line for line in text.splitlines() if "error[" in line)
            assert "error[change-hashes-swapped]" in first
            assert "acme/one 1.4.0" in first
            assert "Failed" in text.splitlines()[-1]
        report = CommandResult(code=1, out=reports["json"].read_text(), err="").report
        assert list(report)[:3] == ["schema", "answer", "loudest"]
        assert "change-hashes-swapped" in json.dumps(report["loudest"])
        assert report["exit_code"] == 1
        sarif = json.loads(reports["sarif"].read_text())
        assert sarif["version"] == "2.1.0"
        results = sarif["runs"][0]["results"]
        assert results[0]["ruleId"] == "change-hashes-swapped"
        line = next(n for n, text in enumerate(swapped.lock_file.read_text().splitlines(), 1) if PLANTED in text)
        planted = next(result for result in results if result["ruleId"] == "unexplained")
        assert planted["locations"][0]["physicalLocation"]["region"]["startLine"] == line
        assert reports["junit"].read_text().startswith("<?xml")
        failure = next(ET.fromstring(reports["junit"].read_text()).iter("failure"))
        assert failure.get("type") == "change-hashes-swapped"

    def test_explain_shows_one_provider_or_lists_available_ones(self, swapped: PullRequest) -> None:
        output = swapped.check("--explain", "registry.example.test/acme/one", expected=1).out
        assert PLANTED in output
        assert "added in this change" in output
        assert "acme/two" not in output
        result = swapped.check("--explain", "acme/nothing", expected=2)
        assert "registry.example.test/acme/one" in result.err


def test_removing_all_hashes_of_a_provider_fails(change: PullRequest) -> None:
    text = change.lock_file.read_text()
    start = text.index("  hashes = [")
    end = text.index("  ]\n", start) + len("  ]\n")
    change.lock_file.write_text(text[:start] + text[end:])
    assert "error[change-protection-removed]" in change.check(expected=1).out


def test_new_lock_file_is_reported(change: PullRequest, three_providers: ThreeProviders) -> None:
    other = change.folder / "other"
    other.mkdir()
    (other / LOCK).write_text(lock_text(three_providers.releases[:1]))
    report = change.check("other", "--format", "json", expected=0).report
    assert "lock-file-new" in json.dumps(report)


def test_renamed_lock_file_is_compared_with_old_path(change: PullRequest) -> None:
    (change.folder / "infra").mkdir()
    change.git("mv", LOCK, f"infra/{LOCK}")
    report = change.check("infra", "--format", "json", expected=0).report
    assert "lock-file-renamed" in json.dumps(report)
    assert "change-new-provider" not in json.dumps(report)


def test_changes_are_relative_to_merge_base(change: PullRequest, three_providers: ThreeProviders) -> None:
    change.git("switch", "--quiet", "--create", "topic")
    change.write({"README": "of the topic\n"})
    change.commit("of the topic")
    change.git("switch", "--quiet", "main")
    change.write({LOCK: lock_text(three_providers.releases[1:])})
    change.commit("main locks one provider less")
    change.git("switch", "--quiet", "topic")
    assert_unchanged(change.check(base="main", expected=0))


class TestInvalidBase:
    def test_unknown_revision_exits_2_with_hint(self, change: PullRequest) -> None:
        result = change.check(base="no-such-branch", expected=2)
        assert "no-such-branch" in result.err
        assert "hint: " in result.err

    def test_directory_outside_repository_exits_2(
        self, change: PullRequest, lockwarden: Lockwarden, tmp_path: Path
    ) -> None:
        outside = tmp_path / "outside"
        outside.mkdir()
        (outside / LOCK).write_text(change.lock_file.read_text())
        result = lockwarden.run("check", "--base", "HEAD", folder=outside, expected=2)
        assert "not in a Git repository" in result.err

    def test_shallow_clone_suggests_git_fetch(self, change: PullRequest, tmp_path: Path) -> None:
        change.write({"README": "more\n"})
        change.commit("another commit")
        change.git("clone", "--quiet", "--depth=1", f"file://{change.folder}", str(tmp_path / "shallow"))
        shallow = PullRequest(folder=tmp_path / "shallow", lockwarden=change.lockwarden)
        result = shallow.check(base="HEAD~1", expected=2)
        assert "git fetch --deepen" in result.err


class TestPolicy:
    def render_pin(self, fingerprint: str) -> str:
        return f'signing_key "{fingerprint}" {{\n  providers = ["registry.example.test/acme/*"]\n}}\n'

    def test_explain_cites_policy_line_of_pinned_key(
        self, change: PullRequest, three_providers: ThreeProviders
    ) -> None:
        change.write({".lockwarden.hcl": self.render_pin(three_providers.key.fingerprint)})
        change.commit("a policy")
        output = change.check("--explain", "registry.example.test/acme/one", expected=0).out
        assert ".lockwarden.hcl line 1 trusts this key" in output

    def test_key_mismatch_fails_and_confirms_nothing(self, change: PullRequest) -> None:
        change.write({".lockwarden.hcl": self.render_pin("AB" * 20)})
        change.commit("a policy")
        result = change.check("--format", "json", expected=1)
        assert "key-changed" in json.dumps(result.report["loudest"])
        assert set(result.verdicts("one").values()) == {"unexplained"}

    def test_policy_added_by_change_is_only_proposed(
        self, change: PullRequest, three_providers: ThreeProviders
    ) -> None:
        change.write({".lockwarden.hcl": self.render_pin(three_providers.key.fingerprint)})
        output = change.check(expected=0).out
        assert "note[policy-proposed]" in output
        assert "1 root passes under both the old and the new rules" in output
        assert "after the merge: .lockwarden.hcl" in output

    def test_external_policy_overrides_repository_policy(
        self, change: PullRequest, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        outside = tmp_path / "policy.hcl"
        outside.write_text(self.render_pin(three_providers.key.fingerprint))
        change.write({".lockwarden.hcl": self.render_pin("AB" * 20)})
        change.check("--policy", str(outside), expected=0)

    def test_invalid_policy_exits_2_with_location(self, change: PullRequest) -> None:
        for text, message in (
            ('signing_key "FCAC63569E8F3F24" {\n  providers = ["*/*/*"]\n}\n', "fingerprint"),
            ('signing_kye "A" {\n}\n', "signing_key"),
            ('require {\n  providers = ["acme"]\n}\n', "pattern"),
            ("require {\n", ":1"),
        ):
            change.write({".lockwarden.hcl": text})
            result = change.check(expected=2)
            assert ".lockwarden.hcl:" in result.err
            assert message in result.err

    def test_trusted_mirror_confirms_rebuilt_packages(
        self, change: PullRequest, three_providers: ThreeProviders, served: HttpsServer
    ) -> None:
        release = three_providers.releases[0]
        rebuilt = {platform: another_package(release, platform) for platform in release.packages}
        served.serve(make_world_handler(three_providers.world(at_mirror={release.address: rebuilt})))
        for platform, package in rebuilt.items():
            change.swap(release.packages[platform].zh, package.zh)
            change.swap(release.packages[platform].h1, package.h1)
        change.commit("the team's own builds")
        sources = ("--source", "direct", "--source", MIRROR)
        change.check(*sources, expected=1)
        change.write(
            {".lockwarden.hcl": f'mirror "{MIRROR}" {{\n  trusted = true\n  providers = ["{release.address}"]\n}}\n'}
        )
        change.commit("trust the mirror")
        assert set(change.check(*sources, "--format", "json", expected=0).verdicts("one").values()) >= {"confirmed"}


class TestKeyRotation:
    """1.4.0 is signed by one key, 1.5.0 by another with the same user ID."""

    @pytest.fixture
    def upgraded(
        self,
        change: PullRequest,
        three_providers: ThreeProviders,
        key_maker: KeyMaker,
        served: HttpsServer,
    ) -> PullRequest:
        old = three_providers.releases[0]
        now = datetime.now(UTC)
        other = key_maker.make("Three Providers <three@example.test>", created=now - timedelta(days=3))
        packages = {
            platform: build_provider_package(old.name, "1.5.0", platform, size=3_000, modified=now)
            for platform in old.packages
        }
        release = Release(address=old.address, version="1.5.0", packages=packages, offered=(other,))
        new = sign_release(release, maker=key_maker, key=other, at=now - timedelta(days=1))
        releases = (*three_providers.releases, new)
        served.serve(make_world_handler(World.from_sites(build_registry_sites(releases))))
        change.lock_file.write_text(lock_text((new, *three_providers.releases[1:])))
        return change

    def test_new_signer_fails_with_and_without_a_pin(
        self, upgraded: PullRequest, three_providers: ThreeProviders, tmp_path: Path
    ) -> None:
        result = upgraded.check("--format", "json", expected=1)
        codes = {problem["code"]: problem["severity"] for problem in result.provider("one")["problems"]}
        assert codes["change-new-signer"] == "error"
        assert set(result.verdicts("one").values()) == {"confirmed"}
        policy = tmp_path / "policy.hcl"
        pin = (
            f'signing_key "{three_providers.key.fingerprint}" {{\n  providers = ["registry.example.test/acme/*"]\n}}\n'
        )
        policy.write_text(pin)
        result = upgraded.check("--policy", str(policy), "--format", "json", expected=1)
        assert result.provider("one")["alarmed"] is True
        assert all(row["signed_by_gpg_key_ids"] for row in result.provider("one")["hashes"] if row["hash"][:2] == "zh")
        assert "confirmed" not in result.verdicts("one").values()
        assert set(result.verdicts("two").values()) == {"confirmed"}


class TestRecordedApprovals:
    def record(self, change: PullRequest, hash_: str, *, until: str = "2999-12-31") -> None:
        change.write(
            {
                ".lockwarden/approvals.hcl": f"""\
approval "registry.example.test/acme/one" {{
  version = "1.4.0"
  hashes  = ["{hash_}"]
  verdict = "unexplained"
  by      = "Ada Example <ada@example.test>"
  at      = "2025-11-28T05:00:00Z"
  reason  = "our own build, see the ticket"
  until   = "{until}"
}}
"""
            }
        )
        assert read_approvals((change.folder / ".lockwarden/approvals.hcl").read_bytes(), path="approvals").records

    def test_committed_approval_accepts_only_its_hash(self, change: PullRequest, tmp_path: Path) -> None:
        change.swap("  hashes = [\n", f'  hashes = [\n    "{PLANTED}",\n')
        change.check(expected=1)
        self.record(change, PLANTED)
        change.commit("the hash, and who approves it")
        clone = change.clone(tmp_path / "clone")
        clone.check(base="HEAD~1", expected=1)
        output = clone.check(expected=0).out
        assert "Accepted 1 approved hash" in output
        assert "approved by Ada Example" in clone.check("-v", expected=0).out
        other = PLANTED.replace(PLANTED[5], "A" if PLANTED[5] != "A" else "B", 1)
        clone.swap(PLANTED, other)
        clone.check(expected=1)

    def test_expired_approval_is_not_accepted(self, change: PullRequest) -> None:
        change.swap("  hashes = [\n", f'  hashes = [\n    "{PLANTED}",\n')
        self.record(change, PLANTED, until="2026-01-01")
        output = change.check(base="", expected=1).out
        assert "expired after 2026-01-01" in output
