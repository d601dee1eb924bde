"""A team whose CLI configuration names a mirror learns whether its providers install and start."""

import json
import re
import shutil
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, PLATFORMS, WINDOWS
from end_to_end.support.documentation.doc_walkthroughs import create_signing_home
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    PLANTED_H1,
    PLANTED_ZH,
    UPGRADE,
    Project,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import POLICY, Team, render_ban
from servers.https import make_world_handler

from lockwarden.core.values.platforms import current_platform
from lockwarden.demo.mirrors import MirroredRelease, build_mirror_site
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

REQUIRE_BOTH = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]')
CANNOT_START = "provider-not-executable"


def use_directory(project: Project, *releases: str) -> Path:
    mirror = project.directory.with_name("mirror")
    for name in releases:
        for platform in (LINUX, DARWIN):
            project.copy_package(name, mirror, platform)
    configure(project, f'filesystem_mirror {{\n path = "{mirror}"\n}}')
    return mirror


@pytest.mark.parametrize("fallback", ["", "direct {}"])
@pytest.mark.parametrize("rules", [REQUIRE_BOTH, ""])
def test_upgrade_to_a_version_that_the_mirror_lacks_is_an_error(two_roots: Team, fallback, rules) -> None:
    two_roots.project.publish("old", "new", mirrored=["old"])
    configure(two_roots.project, NETWORK_MIRROR, fallback)
    two_roots.merge({POLICY: WITH_ORIGIN + rules})
    two_roots.lock("dev", "new")
    output = two_roots.review(expected=1).out
    assert list_codes(output) == ["install-fails"]
    assert [command[0] for command in list_commands(output)] == ["fill-mirror"]
    assert "must hold the whole mirror" in output
    # A team that fills its mirror after the merge checks against the origin registry.
    assert list_codes(two_roots.review("--source=direct").out) == []


def test_mirror_that_is_down_is_incomplete_and_its_bypass_is_whole(project: Project) -> None:
    down = {f"/{ADDRESS}/index.json": Response.from_status(403)}
    project.server.serve(make_world_handler(project.publish("old").with_responses("mirror.example.test", down)))
    configure(project, NETWORK_MIRROR)
    project.write({POLICY: WITH_ORIGIN + REQUIRE_BOTH})
    exclude, direct = re.search(r"`(exclude = .*?)`.*`(direct .*?)`", project.check(expected=3).out).groups()
    configure(project, NETWORK_MIRROR.replace("\n}", f"\n {exclude}\n}}"), direct)
    assert list_codes(project.check().out) == []


def test_directory_with_only_a_newer_version_names_it_if_it_is_allowed(project: Project) -> None:
    use_directory(project, "new")
    assert list_commands(project.check(expected=1).out)[0][:2] == ["upgrade", "acme/widget=1.1.0"]
    assert list_commands(project.check("--with-origin", expected=1).out)[0][0] == "fill-mirror"
    project.require("< 1.1.0")
    assert list_commands(project.check(expected=1).out)[0][0] == "fill-mirror"


@pytest.mark.parametrize("status", [404, 403])
def test_hidden_plugin_directory_is_named(project: Project, status: int) -> None:
    plugins = Path(project.lockwarden.environment["HOME"], ".terraform.d/plugins")
    project.copy_package("old", plugins)
    configure(project, "direct {}")
    assert str(plugins) not in project.check().out
    project.server.serve(lambda *_: Response.from_status(status))
    assert str(plugins) in project.check(expected=3).out
    project.lock_file.unlink()
    assert str(plugins) in project.run("fix", expected=None).out


def test_hidden_plugin_directory_does_not_replace_the_hint_of_a_ban(project: Project) -> None:
    plugins = Path(project.lockwarden.environment["HOME"], ".terraform.d/plugins")
    project.copy_package("old", plugins)
    configure(project, "direct {}")
    project.publish("old gadget")
    project.write({POLICY: render_ban("1.0.0")})
    assert str(plugins) not in list_hints(project.check(expected=1).out)[0]
    project.lock_file.unlink()
    assert str(plugins) not in project.run("fix", expected=1).out
    project.copy_package("new", plugins)
    assert str(plugins) in project.run("fix", expected=1).out


@pytest.mark.parametrize(("status", "names_bundle"), [(401, False), (501, True)])
def test_registry_that_is_down_is_not_asked_for_a_new_bundle(project: Project, status: int, names_bundle: bool) -> None:
    use_directory(project, "old")
    with Path(project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).open("a") as file:
        file.write('credentials "registry.terraform.io" {\n  token = "expired"\n}\n')
    world, host = project.publish("old"), project.releases["old"].host
    refused = {path: Response.from_status(status) for path in world.sites[host] if "well-known" not in path}
    project.server.serve(make_world_handler(world.with_responses(host, refused)))
    output = project.check("--with-origin", expected=3).out
    assert ("--evidence" in output, "lockwarden bundle" in output) == (names_bundle, False)
    assert "only the mirror listed" in project.run("fix", "--with-origin", *UPGRADE, expected=3).out


def test_latest_version_can_be_the_mirrors(two_roots: Team) -> None:
    use_directory(two_roots.project, "old", "newest")
    two_roots.project.write({"dev/main.tf": require_widget("~> 1.0"), POLICY: WITH_ORIGIN})
    output = two_roots.run("list", "dev").out
    assert re.search(r"1\.0\.0 +2\.0\.0", output)
    assert "1.1.0" in output


def test_upgrade_that_only_the_origin_has_is_named_with_its_commands(two_roots: Team) -> None:
    use_directory(two_roots.project, "old")
    for command in (("list", "--outdated"), ("fix", *UPGRADE)):
        assert "only the mirror was asked" in two_roots.run(*command, expected=None).out.lower()
        output = two_roots.run(*command, "--with-origin").out
        assert "1.1.0" in output
    assert two_roots.project.read_lock("dev") == two_roots.project.render("old")
    for command in list_commands(output):
        two_roots.run(*command)
    assert two_roots.project.read_lock("dev") == two_roots.project.render("new")
    assert list_codes(two_roots.review("--with-origin").out) == []
    assert "1.1.0" not in two_roots.run("list", "--outdated", "--with-origin").out


def test_origins_newer_version_respects_bans_and_constraints(two_roots: Team) -> None:
    use_directory(two_roots.project, "old")
    two_roots.project.write({"dev/main.tf": require_widget("1.0.0"), POLICY: WITH_ORIGIN})
    assert "dev/main.tf:" in list_hints(two_roots.run("list", "--outdated", "dev").out)[0]
    two_roots.project.write({POLICY: WITH_ORIGIN + render_ban("1.1.0")})
    assert "1.1.0" not in two_roots.run("list", "--outdated").out


@pytest.mark.parametrize(
    ("platform", "modes", "warns"),
    [
        (LINUX, {"_v1.0.0": 0o755}, False),
        (LINUX, {"_v1.0.0": 0o644}, True),
        (DARWIN, {"": 0o666}, True),
        (WINDOWS, {"_v1.0.0.exe": 0o666}, False),
        (LINUX, {"_v1.0.0": 0o755, "_v1.0.0.sig": 0o644, "-docs": 0o644}, False),
        (LINUX, {"_v1.0.0": 0o755, "_1.0.0_linux_amd64.zip": 0o755}, True),
    ],
)
@pytest.mark.parametrize("is_unpacked", [False, True])
def test_file_that_the_client_starts_must_be_executable(project: Project, platform, modes, warns, is_unpacked) -> None:
    provider = use_directory(project) / ADDRESS
    package = project.directory.with_name("package")
    if is_unpacked:
        package = provider / "1.0.0" / platform
    package.mkdir(parents=True)
    for suffix, mode in modes.items():
        (package / f"terraform-provider-widget{suffix}").write_text("program")
        (package / f"terraform-provider-widget{suffix}").chmod(mode)
    if not is_unpacked:
        shutil.make_archive(provider / f"terraform-provider-widget_1.0.0_{platform}", "zip", package)
    for _ in range(2):  # The second run has the cache.
        assert (CANNOT_START in project.check(f"--platform={platform}", expected=None).out) is warns


@pytest.mark.skipif(str(current_platform()) not in {LINUX, DARWIN}, reason="no package is locked for this machine")
def test_installed_copy_that_lost_the_bit_is_reported_for_its_root(two_roots: Team) -> None:
    project = two_roots.project
    providers = project.directory / "dev/.terraform/providers"
    (executable,) = project.copy_package("old", providers, str(current_platform()), is_unpacked=True).iterdir()
    executable.chmod(0o644)
    output = two_roots.run("check").out
    assert list_codes(output) == [CANNOT_START]
    assert f"prod/app/{LOCK_FILE}" not in output


@pytest.fixture
def trusted(two_roots: Team) -> Team:
    """The mirror lacks Windows. Main has just upgraded `dev`, which had an `h1` for Windows."""
    mirror = use_directory(two_roots.project, "old", "new")
    two_roots.lock("dev", "old", platforms=PLATFORMS)
    two_roots.merge({POLICY: two_roots.render_pins("old") + render_rule(f'mirror "{mirror}"', "trusted = true")})
    two_roots.lock("dev", "new")
    two_roots.merge()
    return two_roots


def test_revert_is_incomplete_and_names_the_commit_that_had_the_entry(trusted: Team) -> None:
    earlier = trusted.git("rev-parse", "--short=12", "HEAD~").strip()
    trusted.git("revert", "--no-edit", "HEAD")
    note = re.search(r"^note\[entry-restored\].*", trusted.review(expected=3).out, re.MULTILINE)[0]
    assert all(text in note for text in (earlier, LINUX, DARWIN))
    assert WINDOWS not in note
    assert "entry-restored" not in trusted.review("--with-origin").out

    trusted.lock("dev", "old", platforms=[LINUX])
    assert "entry-restored" not in trusted.review(expected=3).out


@pytest.mark.parametrize("release", ["old", "new"])
@pytest.mark.parametrize("planted", [PLANTED_H1, PLANTED_ZH])
def test_trusted_mirror_still_fails_a_hash_that_the_change_adds(trusted: Team, release: str, planted: str) -> None:
    trusted.lock("dev", release, planted)
    output = trusted.review(expected=1).out
    assert "unexplained" in list_codes(output)
    assert "entry-restored" not in output


def test_trusted_mirror_that_swapped_a_package_still_fails(trusted: Team) -> None:
    use_directory(trusted.project, "darwin replaced")
    trusted.git("revert", "--no-edit", "HEAD")
    assert "unexplained" in list_codes(trusted.review(expected=1).out)


def test_mirror_cannot_claim_another_platform_for_a_confirmed_hash(project: Project) -> None:
    old = project.releases["old"]
    linux_h1 = old.packages[LINUX].h1
    copy = MirroredRelease(address=ADDRESS, version=old.version, packages=old.packages, listed={WINDOWS: (linux_h1,)})
    project.publish("old", sites=[build_mirror_site("https://other.example.test/", [copy])])
    report = project.check("--source=https://other.example.test/", "--with-origin", "--format=json", expected=None)
    hashes = json.loads(report.out)["lock_files"][0]["providers"][0]["hashes"]
    assert [item["platforms"] for item in hashes if item["hash"] == linux_h1] == [[LINUX]]


def test_first_pin_comes_with_the_setting_that_it_needs(project: Project) -> None:
    project.publish("old", "new, other key")
    assert "--with-origin" not in list_commands(project.assert_unchanged(*UPGRADE), "pin")[0]
    use_directory(project, "old", "new, other key")
    (command,) = list_commands(project.assert_unchanged(*UPGRADE, "--source=direct"), "pin")
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    project.run("fix", *UPGRADE)
    assert list_codes(project.check().out) == []


def test_version_that_is_already_locked_only_needs_the_mirror_filled(project: Project) -> None:
    use_directory(project, "old")
    project.lock_file.write_text(project.render("new"))
    commands = list_commands(project.assert_unchanged(*UPGRADE, "--with-origin"))
    assert {command[0] for command in commands} == {"fill-mirror"}


def test_only_the_refusal_says_how_to_leave_a_republished_release(project: Project) -> None:
    use_directory(project, "old")
    project.publish("all replaced", "new")
    project.write({POLICY: WITH_ORIGIN + REQUIRE_BOTH, "main.tf": require_widget("1.1.0")})
    lock, fill = list_commands(project.assert_unchanged())
    assert (lock[:3], fill[0]) == (["fix", "--source", "direct"], "fill-mirror")


def test_bundle_does_not_take_a_mirrors_name_for_its_path(project: Project) -> None:
    use_directory(project, "new")
    home = create_signing_home(project.directory.parent / "signer")
    project.run("bundle", "--with-origin", "--platform=auto", "--output=../b.tar", f"--sign-key={home}/.ssh/id_ed25519")
    result = project.check("--evidence=../b.tar", f"--evidence-signers={home}/signers", "--format=json", expected=None)
    assert set(re.findall(r"fill-mirror --output (\S+)", result.out)) == {"DIR"}


def test_first_bump_behind_a_trusted_mirror_is_incomplete(trusted: Team) -> None:
    """No commit has had the new version, so only the origin registry can explain the other platforms' hashes."""
    trusted.git("reset", "--hard", "HEAD~")
    trusted.lock("dev", "new")
    assert "unexplained" not in list_codes(trusted.run("check", "--base=HEAD", "dev", expected=3).out)
    trusted.lock("dev", "new", trusted.project.releases["old"].packages[LINUX].zh)
    assert "unexplained" in list_codes(trusted.run("check", "--base=HEAD", "dev", expected=1).out)


def test_only_a_list_from_mirrors_suggests_the_origin(project: Project) -> None:
    project.publish("old", mirrored=["old"])
    configure(project, NETWORK_MIRROR)
    assert "--with-origin" in project.lockwarden.run("list", "--outdated", folder=project.directory).out
    configure(project, NETWORK_MIRROR, "direct {}")
    assert "--with-origin" not in project.lockwarden.run("list", "--outdated", folder=project.directory).out
