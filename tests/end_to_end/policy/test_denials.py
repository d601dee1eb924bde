"""A `deny` rule fails a release in every command, and `fix` moves off that release."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import DARWIN, LINUX, WINDOWS, make_release, render_entry, render_header
from end_to_end.support.registries.incidents import (
    POLICY,
    REASON,
    deny,
    deny_key,
    deny_versions,
    find_named_versions,
    get_fingerprint,
    list_problems,
    pin,
    publish_without_files,
)
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    REMOTE_MODULE,
    UPGRADE,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
)

from lockwarden import api
from lockwarden.demo.keys import SigningPart

pytestmark = pytest.mark.for_coverage

MIRROR = f"--source={MIRROR_URL}"
DENY_PROVIDER = deny('providers = ["acme/*"]')
TRUSTED_MIRROR = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")


@pytest.fixture(params=["provider-denied", "version-denied", "key-denied"])
def denial(request, project: Project) -> str:
    """Deny the locked release, although its key is pinned. Return the expected code."""
    old = project.releases["old"]
    rules = {"provider-denied": DENY_PROVIDER, "version-denied": deny_versions("1.0.0"), "key-denied": deny_key(old)}
    project.write({POLICY: pin(old) + rules[request.param]})
    return request.param


def test_denied_release_fails_and_is_neither_extended_nor_copied(project: Project, denial: str) -> None:
    problems = list_problems(project, expected=1)
    assert list(problems) == [denial]
    assert REASON in problems[denial]["message"]

    before = project.lock_file.read_text()
    project.run("lock", "--platform", WINDOWS, expected=1)
    assert project.lock_file.read_text() == before
    project.run("fill-mirror", "--output", "mirror", expected=1)
    assert not list(project.directory.glob("mirror/**/*.zip"))


def test_organisation_applies_its_own_policy(project: Project) -> None:
    project.commit()
    policy = project.directory.parent / "organisation.hcl"
    policy.write_text(deny_versions("< 1.1.0"))
    arguments = ("organisation", str(project.directory), "--policy", str(policy), "--format=json")
    assert '"version-denied"' in project.lockwarden.run(*arguments, folder=project.directory, expected=1).out


def test_api_reports_a_denial_offline(project: Project) -> None:
    project.write({POLICY: DENY_PROVIDER})
    result = api.check([project.directory], api.Options(offline=True))
    assert result.exit_code == 1
    assert "provider-denied" in {finding.code for finding in result.findings}


@pytest.mark.parametrize("options", [["--offline"], ["--changed-only", "--base=HEAD"]])
def test_rule_about_versions_needs_no_audit(project: Project, options: list[str]) -> None:
    project.write({POLICY: deny_versions("< 1.1.0")})
    project.commit()
    assert "version-denied" in list_problems(project, *options, expected=1)


@pytest.mark.parametrize("part", ["fingerprint", "signing_fingerprint"])
def test_denied_key_includes_its_subkeys(project: Project, key_maker, part: str) -> None:
    key = key_maker.make(
        "sub <sub@example.test>", created=datetime.now(UTC) - timedelta(days=9), use=SigningPart.SUBKEY
    )
    project.releases["old"] = make_release(key_maker, key, ADDRESS, "1.0.0")
    project.publish("old")
    project.write({POLICY: deny(f'signing_key = "{getattr(key, part)}"')})
    assert list(list_problems(project, expected=1)) == ["key-denied"]


def test_other_signer_passes(project: Project) -> None:
    project.write({POLICY: deny_key(project.releases["new, other key"])})
    assert list_problems(project, expected=0) == {}


def test_unknown_signer_is_incomplete_even_behind_a_trusted_mirror(project: Project) -> None:
    project.publish("old", "new", mirrored=["old", "new"])
    project.lock_file.write_text(drop_zh(project.render("old", platforms=[LINUX])))
    project.write({POLICY: TRUSTED_MIRROR + deny_key(project.releases["new, other key"])})
    assert "denied-key-unchecked" in list_problems(project, MIRROR, expected=3)
    assert "fix-incomplete" in list_codes(project.assert_unchanged(MIRROR, "--platform", DARWIN))
    assert "fix-incomplete" in list_codes(project.assert_unchanged(MIRROR, *UPGRADE, expected=3))
    project.run("fix", MIRROR, "--with-origin", *UPGRADE)


@pytest.mark.parametrize("fault", ["withdrawn", "deleted"])
def test_signer_of_a_missing_release_is_unknown(project: Project, fault: str) -> None:
    project.write({POLICY: deny_key(project.releases["new, other key"])})
    if fault == "withdrawn":
        project.publish("new")
    else:
        publish_without_files(project, ["old"], ["old"])
    assert "denied-key-unchecked" in list_problems(project, expected=1 if fault == "withdrawn" else 3)


def test_fix_moves_up_or_down_as_if_a_constraint_excluded_the_release(project: Project) -> None:
    project.publish("old", "new", "newest")
    project.write({POLICY: deny_versions("1.0.0") + deny_versions(">= 2.0.0")})
    (command,) = list_commands(project.check(expected=1).out)
    assert "--upgrade" not in command
    assert REASON in project.assert_fixed(project.render("new"))

    project.write({POLICY: deny_versions("> 1.0.0")})
    project.assert_fixed(project.render("old"))


def test_upgrade_neither_selects_nor_offers_a_denied_version(project: Project) -> None:
    project.publish("old", "new", "newest")
    project.require("< 2.0.0")
    project.write({POLICY: deny_versions("2.0.0")})
    project.commit()
    project.assert_fixed(project.render("new", constraints="< 2.0.0"), *UPGRADE)
    assert "holds" not in project.assert_unchanged(*UPGRADE, expected=0)
    assert "2.0.0 is available" not in project.check("--base=HEAD").out

    project.require("")
    output = project.assert_unchanged("--upgrade=widget=2.0.0")
    assert REASON in output
    assert not list_commands(output, "upgrade"), "the newest other version is already locked"

    project.lock_file.write_text(project.render("old"))
    (command,) = list_commands(project.assert_unchanged("--upgrade=widget=2.0.0"), "upgrade")
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert '"1.1.0"' in project.lock_file.read_text()


def test_upgrade_skips_a_release_that_a_denied_key_signed(project: Project) -> None:
    project.publish("old", "new, other key")
    project.write({POLICY: deny_key(project.releases["new, other key"])})
    assert "skipped 1.1.0" in project.assert_unchanged(*UPGRADE, expected=0)


def test_denied_version_is_left_although_a_module_was_not_read(project: Project) -> None:
    project.require("", REMOTE_MODULE)
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    project.write({POLICY: deny_versions("1.0.0")})
    project.run("fix", *UPGRADE, "--no-fetch-modules")
    assert '"1.1.0"' in project.lock_file.read_text()


def test_constraint_that_allows_only_denied_versions_is_named(project: Project) -> None:
    project.require("1.0.0")
    project.lock_file.write_text(project.render("old", constraints="1.0.0"))
    project.write({POLICY: deny_versions("1.0.0")})
    output = project.assert_unchanged()
    assert list_codes(output) == ["fix-refused", "version-denied"]
    assert any("main.tf:3" in hint for hint in list_hints(output))
    assert find_named_versions(output) == {"1.1.0"}


def test_denied_provider_is_not_locked_and_can_be_pruned(project: Project) -> None:
    project.write({POLICY: DENY_PROVIDER})
    command = list_commands(project.assert_unchanged())[0]
    project.write({"main.tf": 'terraform {\n  backend "local" {}\n}\n'})
    project.assert_unchanged()
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert ADDRESS not in project.lock_file.read_text()

    project.require("")
    project.lock_file.unlink()
    project.run("fix", expected=1)
    assert not project.lock_file.exists()


def test_leaked_key_is_left_once_the_new_key_is_pinned(project: Project) -> None:
    old, new = project.releases["old"], project.releases["new, other key"]
    project.publish("old", "new, other key")
    project.write({POLICY: deny_key(old)})
    hints = " ".join(list_hints(project.assert_unchanged()))
    assert get_fingerprint(new) in hints
    assert get_fingerprint(old) not in hints

    project.write({POLICY: deny_key(old) + pin(new)})
    assert get_fingerprint(old) not in " ".join(list_hints(project.check(expected=1).out))
    project.assert_fixed(project.render("new, other key"))


def test_search_for_another_signer_ends(project: Project, monkeypatch) -> None:
    project.publish("old", "new", "newest")
    project.write({POLICY: deny_key(project.releases["old"])})
    output = project.assert_unchanged()
    assert list_codes(output) == ["fix-refused", "key-denied"]
    assert list_commands(output) == []
    monkeypatch.setattr("lockwarden.core.commands.repair_plans.versions.candidates.MAX_SKIPPED", 1)
    assert list_codes(project.assert_unchanged()) == ["fix-refused", "key-denied"]


def test_denied_key_is_not_called_unofficial(project: Project, key_maker) -> None:
    release = make_release(key_maker, project.releases["old"].offered[0], "registry.terraform.io/hashicorp/x", "1.0.0")
    project.releases["x"] = release
    project.publish("x")
    project.lock_file.write_text(render_header() + render_entry(release, [release.packages[LINUX].h1]))
    project.write({POLICY: deny_key(release)})
    assert list(list_problems(project, "--no-config", expected=1)) == ["key-denied"]
