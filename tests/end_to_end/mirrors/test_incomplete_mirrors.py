"""`fix` behind a mirror that lacks a version or a platform, and for vendored providers."""

import re
import shlex
import shutil

import pytest
from builders.versioned_releases import render_configuration, render_entry, render_header
from end_to_end.support.repositories.fix_project import LOCKED, MIRROR_URL, Project, list_codes, render_rule

from lockwarden.demo.mirrors import MirroredRelease, write_packed, write_unpacked

pytestmark = pytest.mark.for_coverage


def copy_packages(project: Project, name: str, address: str = "") -> MirroredRelease:
    release = project.releases[name]
    packages = {platform: release.packages[platform] for platform in LOCKED}
    return MirroredRelease(address=address or release.address, version=release.version, packages=packages)


@pytest.mark.parametrize(("constraint", "options"), [("~> 1.1", ["--with-origin"]), ("", ["--upgrade=widget=1.1.0"])])
def test_hint_for_a_lagging_mirror_leads_to_a_passing_check(project: Project, tmp_path, constraint, options) -> None:
    mirror = tmp_path / "mirror"
    write_packed(mirror, [copy_packages(project, "old")])
    project.require(constraint)
    refusal = project.assert_unchanged(f"--source={mirror}", *options).partition("[fix-refused]")[2]
    assert "1.1.0" in refusal
    commands = re.findall(r"`lockwarden ([^`]+)`", refusal)[:2]
    assert [command.split()[0] for command in commands] == ["fix", "fill-mirror"]
    for command in commands:
        project.lockwarden.run(*shlex.split(command), folder=project.directory, expected=0)
    assert '"1.1.0"' in project.lock_file.read_text()
    project.check(f"--source={mirror}", "--with-origin")


@pytest.mark.parametrize("published", [["old", "new"], []])
def test_mirror_is_not_blamed_if_the_origin_lacks_the_version_too(project: Project, published: list[str]) -> None:
    project.publish(*published, mirrored=["old"])
    project.require("~> 3.0")
    output = project.assert_unchanged(f"--source={MIRROR_URL}", "--with-origin")
    assert ("fill-mirror" in output) is not bool(published)


@pytest.mark.parametrize("is_cached", [False, True])
def test_hash_that_a_trusted_mirror_lacks_is_kept(project: Project, is_cached: bool) -> None:
    project.lock_file.write_text(project.render("new"))
    if is_cached:
        project.check()
    project.publish("new", mirrored=["linux only"])
    project.write({".lockwarden.hcl": render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")})
    assert "`lockwarden fix" not in project.check(f"--source={MIRROR_URL}", expected=1).out
    output = project.assert_unchanged(f"--source={MIRROR_URL}")
    assert "fix-refused" in list_codes(output)
    assert "republished" not in output


def test_origin_is_not_suggested_offline(project: Project, tmp_path) -> None:
    old, linux_only = (project.releases[name] for name in ("old", "linux only"))
    releases = (
        MirroredRelease(address=item.address, version=item.version, packages=item.packages)
        for item in (old, linux_only)
    )
    write_packed(tmp_path / "mirror", releases)
    output = project.assert_unchanged("--upgrade=widget", f"--source={tmp_path / 'mirror'}", "--offline")
    assert "--drop-platform" in output
    assert "add `--with-origin`" not in output


@pytest.mark.parametrize(
    ("host", "keeps_old_version"),
    [
        ("terraform.local", False),
        ("registry.terraform.io", True),
        ("terraform.local", True),
        ("registry.terraform.io", False),
    ],
)
def test_vendored_provider_is_bumped(project: Project, host: str, keeps_old_version: bool) -> None:
    address, plugins = f"{host}/acme/widget", project.directory / "terraform.d/plugins"

    def render(name: str, constraints: str) -> str:
        vendored = copy_packages(project, name, address)
        return render_header() + render_entry(
            vendored, [package.h1 for package in vendored.packages.values()], constraints
        )

    project.publish("old gadget")
    write_unpacked(plugins, [copy_packages(project, "old", address)])
    project.write({"main.tf": render_configuration({address: "1.1.0"})})
    project.lock_file.write_text(render("old", "1.0.0"))
    assert "fix-refused" in list_codes(project.assert_unchanged("--platform=auto"))
    if not keeps_old_version:
        shutil.rmtree(plugins)
    write_unpacked(plugins, [copy_packages(project, "new", address)])
    project.assert_fixed(render("new", "1.1.0"), "--platform=auto")
