"""How many packages a bump downloads, with and without `--trust-registry-hashes`."""

import dataclasses
import os
import re
from pathlib import Path

import pytest
from builders.versioned_releases import list_hashes, make_key, make_release, render_entry, render_header
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    DARWIN,
    LINUX,
    LOCK_FILE,
    MIRROR_URL,
    PLANTED_H1,
    Project,
    list_codes,
    render_rule,
    require_widget,
)
from fakes.driver import Driver, drive

from lockwarden import api
from lockwarden.core.audit import progress as pulse
from lockwarden.core.values.platforms import Platform
from lockwarden.demo.releases import HashesShape
from lockwarden.tui.app import LockwardenApp

pytestmark = pytest.mark.for_coverage

THREE = (LINUX, DARWIN, "darwin_amd64")
OTHERS = (f"{system}_{arch}" for system in ("freebsd", "linux", "windows") for arch in ("386", "amd64", "arm", "arm64"))
ALL = tuple(dict.fromkeys((*THREE, *OTHERS)))
TRUST = "--trust-registry-hashes"
TRUST_RULE = render_rule("sources", "trust_registry_hashes = true")


@pytest.fixture(scope="module")
def wide_releases(key_maker):
    """Releases with 14 platforms. The OpenTofu registry reports their h1 hashes."""
    key = make_key(key_maker, "wide")
    releases = {}
    for name, version in (("old", "1.0.0"), ("new", "1.1.0")):
        releases[name] = make_release(key_maker, key, ADDRESS, version, platforms=ALL)
        tofu = make_release(key_maker, key, "registry.opentofu.org/acme/widget", version, platforms=ALL)
        releases[f"tofu {name}"] = dataclasses.replace(tofu, extra_hashes=HashesShape.PACKAGES)
    return releases


@pytest.fixture
def project(project: Project, wide_releases, monkeypatch) -> Project:
    planner = "core.commands.repair_plans.entries.planning"
    for module in ("core.audit.scheduling.scheduler", "cli.shared.user_settings", planner, "api"):
        monkeypatch.setattr(f"lockwarden.{module}.current_platform", lambda: Platform.parse(LINUX))
    project.releases.update(wide_releases)
    project.publish(*wide_releases)
    return project


def render(project: Project, name: str, platforms=ALL, *extra: str) -> str:
    release = project.releases[name]
    header = render_header("tofu" if name.startswith("tofu") else "terraform")
    return header + render_entry(release, [*list_hashes(release, platforms), *extra])


def count_downloads(project: Project, *arguments: str, expected: int = 0, **environment: str) -> int:
    before = len(project.list_downloads())
    project.lockwarden.run(*arguments, folder=project.directory, expected=expected, **environment)
    return len(project.list_downloads()) - before


def check_hashes(project: Project, *arguments: str, expected: int = 0) -> dict[str, dict]:
    result = project.lockwarden.run("check", "--format=json", *arguments, folder=project.directory, expected=expected)
    (provider,) = result.report["lock_files"][0]["providers"]
    return {row["hash"]: row for row in provider["hashes"]}


def misreport(project: Project, platform: str, *hashes: str) -> None:
    release = project.releases["tofu new"]
    project.releases["tofu new"] = dataclasses.replace(release, reported={platform: hashes})
    project.publish("tofu old", "tofu new")


@pytest.mark.parametrize(
    ("registry", "platforms", "options", "downloads"),
    [
        ("", THREE, (), 6),
        ("", THREE, (TRUST,), 6),
        ("", (LINUX,), (), 2),
        ("", ALL, (), 14),
        ("tofu ", ALL, (), 14),
        ("tofu ", ALL, (TRUST,), 1),
        ("tofu ", ALL, (TRUST, "--platform=auto", f"--platform={DARWIN}"), 2),
        ("tofu ", ALL, (TRUST, "--platform=all"), 14),
    ],
)
def test_bump_in_several_roots(project: Project, registry, platforms, options, downloads) -> None:
    for root in (".", "a", "b"):
        files = {LOCK_FILE: render(project, f"{registry}old", platforms), "main.tf": require_widget()}
        project.write({f"{root}/{name}": text for name, text in files.items()})
    assert count_downloads(project, "fix", "-r", "--upgrade=widget", *options) == downloads
    assert {project.read_lock(root) for root in (".", "a", "b")} == {render(project, f"{registry}new", platforms)}


def test_cached_old_version_is_not_downloaded_again(project: Project) -> None:
    platforms = (LINUX, "windows_386", "freebsd_arm")
    project.lock_file.write_text(render(project, "old", platforms))
    assert count_downloads(project, "check", *(f"--platform={name}" for name in platforms)) == 3
    assert count_downloads(project, "fix", "--upgrade=widget") == 3
    assert project.lock_file.read_text() == render(project, "new", platforms)


def test_old_version_that_stays_locked_is_verified_after_all(project: Project) -> None:
    project.releases["tofu new"] = dataclasses.replace(project.releases["tofu new"], signature=b"damaged")
    project.publish("tofu old", "tofu new")
    project.lock_file.write_text(render(project, "tofu old"))
    result = project.lockwarden.run("fix", "--upgrade=widget", folder=project.directory, expected=1)
    assert list_codes(result.out) == ["fix-refused"]
    assert sum("1.0.0" in path for path in project.list_downloads()) == 14


def test_old_h1_that_the_registry_does_not_report_is_investigated(project: Project) -> None:
    old = project.releases["tofu old"]
    hashes = [*(old.packages[name].h1 for name in ALL[:-1]), PLANTED_H1]
    project.lock_file.write_text(render_header("tofu") + render_entry(old, hashes))
    output = project.run("fix", "--upgrade=widget", "--platform=auto", TRUST).out
    assert "may have been republished" in output
    assert f"removed {PLANTED_H1}" in output


def test_terraform_gets_only_h1_hashes_that_were_computed(project: Project) -> None:
    for name in ("old", "new"):
        project.releases[name] = dataclasses.replace(project.releases[name], extra_hashes=HashesShape.PACKAGES)
    project.publish("old", "new")
    project.lock_file.write_text(render(project, "old", THREE))
    assert count_downloads(project, "fix", "--upgrade=widget", TRUST) == 3
    assert project.lock_file.read_text() == render(project, "new", THREE)


@pytest.mark.parametrize("witness", ["mirror", "cache"])
def test_reported_h1_is_compared_with_the_same_archive_from_elsewhere(project: Project, witness: str) -> None:
    misreport(project, DARWIN, PLANTED_H1, project.releases["tofu new"].packages[DARWIN].zh)
    project.publish("tofu old", "tofu new", mirrored=["tofu old", "tofu new"])
    options = (f"--source={MIRROR_URL}", "--with-origin")
    if witness == "cache":
        options = ()
        project.lock_file.write_text(render(project, "tofu new", [DARWIN]))
        count_downloads(project, "check", expected=1)
    project.lock_file.write_text(render(project, "tofu old", THREE))
    assert "fix-refused" in list_codes(project.assert_unchanged("--upgrade=widget", TRUST, *options))


def test_lock_adds_the_reported_hashes(project: Project) -> None:
    project.lock_file.write_text(render(project, "tofu new", [LINUX]))
    assert count_downloads(project, "lock", TRUST) == 1
    assert project.lock_file.read_text() == render(project, "tofu new")


class TestCheck:
    @pytest.fixture(autouse=True)
    def _lock_every_platform(self, project: Project) -> None:
        project.lock_file.write_text(render(project, "tofu new"))

    def test_reported_hash_is_confirmed_but_not_verified_locally(self, project: Project) -> None:
        rows = check_hashes(project, TRUST)
        assert len(project.list_downloads()) == 1
        packages = project.releases["tofu new"].packages
        for platform in ALL:
            row = rows[packages[platform].h1]
            flags = row["reported_by_registry"], row["verified_locally"]
            assert (row["verdict"], *flags) == ("confirmed", True, platform == LINUX)
        for output_format in ("text", "markdown"):
            result = project.lockwarden.run("check", TRUST, f"--format={output_format}", folder=project.directory)
            assert re.search(r"13 (hashes are )?only registry\\?-reported", result.out)

    def test_default_downloads_everything_even_after_a_trusting_run(self, project: Project) -> None:
        assert count_downloads(project, "check", TRUST) == 1
        assert count_downloads(project, "check") == 13

    def test_this_machine_is_sampled_even_if_another_platform_is_requested(self, project: Project) -> None:
        assert count_downloads(project, "check", TRUST, f"--platform={DARWIN}") == 2

    @pytest.mark.parametrize(("shape", "downloads"), [(HashesShape.MAP, 1), (HashesShape.LIST, 14)])
    def test_h1_must_be_reported_beside_a_zh(self, project: Project, shape, downloads) -> None:
        project.releases["tofu new"] = dataclasses.replace(project.releases["tofu new"], extra_hashes=shape)
        project.publish("tofu new")
        assert count_downloads(project, "check", TRUST) == downloads

    @pytest.mark.parametrize("archives", [(), ("zh:" + "e" * 64,)])
    def test_planted_h1_without_a_listed_zh_is_not_confirmed(self, project: Project, archives) -> None:
        misreport(project, "windows_386", PLANTED_H1, *archives)
        project.lock_file.write_text(render(project, "tofu new", ALL, PLANTED_H1))
        assert check_hashes(project, TRUST, expected=1)[PLANTED_H1]["verdict"] == "unexplained"

    def test_one_mismatch_ends_the_trust(self, project: Project) -> None:
        misreport(project, LINUX, PLANTED_H1, project.releases["tofu new"].packages[LINUX].zh)
        assert count_downloads(project, "check", TRUST, expected=1) == 14

    @pytest.mark.parametrize("rule", ["signed = true", 'signatures = ["gpg"]', "pin"])
    def test_signature_rule_forces_the_downloads(self, project: Project, rule: str) -> None:
        (key,) = project.releases["tofu new"].offered
        block = render_rule(f'signing_key "{key.fingerprint}"') if rule == "pin" else render_rule("require", rule)
        project.write({".lockwarden.hcl": TRUST_RULE + block})
        assert count_downloads(project, "check", TRUST) == 14

    def test_policy_grants_trust_unless_another_root_shares_the_release(self, project: Project) -> None:
        for root in ("a", "b"):
            project.write({f"{root}/{LOCK_FILE}": render(project, "tofu new"), f"{root}/main.tf": require_widget()})
        project.write({"a/.lockwarden.hcl": TRUST_RULE})
        assert count_downloads(project, "check", "a") == 1
        assert count_downloads(project, "check", "b", "a") == 13

    def test_pull_request_cannot_grant_itself_trust(self, project: Project) -> None:
        project.commit()
        project.write({".lockwarden.hcl": TRUST_RULE})
        assert count_downloads(project, "check", "--base=HEAD") == 14

    @pytest.mark.parametrize("is_proposed", [False, True])
    def test_signature_rule_on_either_side_forces_the_downloads(self, project: Project, is_proposed: bool) -> None:
        rule = render_rule("require", "signed = true")
        project.write({".lockwarden.hcl": TRUST_RULE + ("" if is_proposed else rule)})
        project.commit()
        project.write({".lockwarden.hcl": TRUST_RULE + (rule if is_proposed else "")})
        assert count_downloads(project, "check", "--base=HEAD") == 14

    def test_mirror_listing_is_not_trusted(self, project: Project) -> None:
        project.publish("tofu new", mirrored=["tofu new"])
        assert count_downloads(project, "check", TRUST, f"--source={MIRROR_URL}", expected=3) == 14

    def test_bundle_has_every_package(self, project: Project) -> None:
        assert count_downloads(project, "bundle", TRUST, "--output=evidence.zip") == 14

    def test_api(self, project: Project, monkeypatch) -> None:
        for name, value in project.lockwarden.environment.items():
            monkeypatch.setenv(name, value)
        result = api.check(project.directory, options=api.Options(trust_registry_hashes=True))
        assert (result.exit_code, len(project.list_downloads())) == (0, 1)

    def test_tui_says_that_a_required_signature_overrides_the_option(self, project: Project) -> None:
        project.write({".lockwarden.hcl": render_rule("require", "signed = true")})
        app = LockwardenApp(project.build_setup(project.publish("tofu new"), trust_registry_hashes=True))

        async def scenario(d: Driver) -> None:
            assert app.session.review.providers[0].reported_count == 0
            assert "overrides registry trust" in d.text

        drive(app, scenario, size=(80, 24))

    def test_tui_can_turn_the_option_off(self, project: Project) -> None:
        app = LockwardenApp(project.build_setup(project.publish("tofu new"), trust_registry_hashes=True))

        async def scenario(d: Driver) -> None:
            assert app.session.review.providers[0].reported_count == 13
            assert "13 only registry-reported" in d.text
            await d.press("s")
            d.screen.query_one("#registry-trust").focus()
            await d.press("enter", "r")
            await d.settle()
            assert app.session.review.providers[0].reported_count == 0

        drive(app, scenario, size=(120, 30))

    @pytest.mark.parametrize(
        ("options", "policy", "mentions"),
        [
            ((), "", 1),
            ((TRUST,), "", 0),
            (("--platform=all",), "", 0),
            ((), render_rule("require", "signed = true"), 0),
        ],
    )
    def test_large_run_mentions_the_option_if_it_helps(self, project, monkeypatch, options, policy, mentions) -> None:
        monkeypatch.setattr(pulse, "_LARGE_DOWNLOAD_BYTES", 100)
        project.write({".lockwarden.hcl": policy})
        for expected in (mentions, 0):  # The second run has everything in its cache.
            result = project.lockwarden.run("check", *options, folder=project.directory, expected=0)
            assert result.err.count(TRUST) == expected


def test_cache_size_comes_from_the_environment_or_the_settings(project: Project, tmp_path: Path) -> None:
    project.lock_file.write_text(render(project, "new"))
    packages = Path(project.lockwarden.environment["XDG_CACHE_HOME"], "lockwarden/packages")
    settings = tmp_path / "settings/lockwarden/settings.toml"
    settings.parent.mkdir(parents=True)
    settings.write_text('cache_size = "0"\n')
    config = {"XDG_CONFIG_HOME": str(tmp_path / "settings")}

    count_downloads(project, "check", **config, LOCKWARDEN_CACHE_SIZE="1MB")
    assert len(list(packages.iterdir())) == 14
    assert count_downloads(project, "check", **config) == 0
    assert list(packages.iterdir()) == []
    count_downloads(project, "check", expected=2, LOCKWARDEN_CACHE_SIZE="large")


def test_warm_cache_is_used_although_it_cannot_be_written(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    project.lock_file.write_text(render(project, "new"))
    assert count_downloads(project, "check") > 0
    access = os.access
    monkeypatch.setattr("os.access", lambda path, mode: mode != os.W_OK and access(path, mode))  # Root ignores modes.
    assert count_downloads(project, "check") == 0
    assert "read-only" in project.check().err
