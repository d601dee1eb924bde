"""A bundle records the sources that each root needs, and its renewal does not lose them."""

import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, WINDOWS
from end_to_end.support.commands.bundles import read_files, record, replay, run
from end_to_end.support.mirrors.company import POLICY
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, drop_zh, list_codes, render_rule
from fakes.git_commands import git

from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response, World

pytestmark = pytest.mark.for_coverage

DOCS = Path(__file__).parents[3] / "docs"
MIRROR = f"--source={MIRROR_URL}"
PUBLIC, MADE_UP = "registry.terraform.io", "registry.example.test"
WITH_ORIGIN = render_rule("sources", "with_origin = true")
USE_MIRROR = f'provider_installation {{\n  network_mirror {{ url = "{MIRROR_URL}" }}\n}}\n'
USE_PROXY = f'host "{PUBLIC}" {{\n  services = {{ "providers.v1" = "https://proxy.example.test/v1/providers/" }}\n}}\n'


def configure_client(project: Project, text: str) -> None:
    Path(project.lockwarden.environment["TF_CLI_CONFIG_FILE"]).write_text(text)


def lock(project: Project, root: str, name: str, platforms=(LINUX, DARWIN)) -> None:
    project.write({f"{root}/{LOCK_FILE}": drop_zh(project.render(name, platforms=platforms))})


def publish_copy(project: Project, name: str) -> None:
    """Serve the release from the mirror and from the proxy."""
    proxied = replace(project.releases[name], address="proxy.example.test/acme/widget")
    project.publish("old", mirrored=[name], sites=build_registry_sites((proxied,)))


def fail_urls(project: Project, world: World, pattern: str, status: int) -> None:
    def respond(host, path, headers) -> Response:
        if re.search(pattern, host + path):
            return Response(status=status)
        return world.respond(host, path)

    project.server.serve(respond)


def add_in_house_provider(project: Project, host: str) -> World:
    project.releases["own"] = replace(project.releases["old gadget"], address=f"{host}/corp/gadget")
    lock(project, "tools", "own")
    world = project.publish("old", "new", mirrored=["old", "new", "own"])
    fail_urls(project, world, f"^{MADE_UP}", 502)
    return world


@pytest.mark.parametrize("configuration", [USE_MIRROR, USE_PROXY], ids=["mirror", "proxy"])
class TestWithOrigin:
    @pytest.mark.parametrize(("copy", "exit_code"), [("old", 0), ("linux replaced", 1)])
    def test_promotion_needs_a_new_bundle(self, project, bundle, configuration, copy, exit_code) -> None:
        configure_client(project, configuration)
        publish_copy(project, copy)
        lock(project, "dev", copy)
        record(project, bundle, "dev")

        lock(project, "prod", copy)
        project.write({f"prod/{POLICY}": WITH_ORIGIN})
        replay(project, bundle, "dev", MIRROR, expected=0)
        for sources in ((), (MIRROR,)):
            assert list_codes(replay(project, bundle, "prod", *sources, expected=3).out) == ["not-in-evidence"]

        record(project, bundle, "dev", "prod")
        replay(project, bundle, "prod", MIRROR, expected=exit_code)

    @pytest.mark.parametrize(("strict", "lenient"), ["ab", "ba"])
    def test_roots_with_different_policies_share_a_release(self, project, bundle, configuration, strict, lenient):
        configure_client(project, configuration)
        publish_copy(project, "old")
        lock(project, strict, "old", [LINUX])
        lock(project, lenient, "old", [LINUX, WINDOWS])
        project.write({f"{strict}/{POLICY}": WITH_ORIGIN})
        record(project, bundle, "a", "b")
        for arguments in (("a",), ("b",), ("a", "b", MIRROR)):
            replay(project, bundle, *arguments, expected=0)

    def test_change_cannot_remove_the_setting(self, project, bundle, configuration) -> None:
        configure_client(project, configuration)
        publish_copy(project, "linux replaced")
        lock(project, "dev", "linux replaced")
        record(project, bundle, "dev")
        project.write({POLICY: WITH_ORIGIN})
        project.commit()
        project.write({POLICY: ""})
        replay(project, bundle, "dev", "--base=HEAD", MIRROR, expected=3)


def test_made_up_host_does_not_block_renewal_unless_it_is_pinned(project: Project, bundle: Path) -> None:
    add_in_house_provider(project, MADE_UP)
    job = (".", "tools", "--source=direct")
    record(project, bundle, *job, expected=3)
    project.lock_file.write_text(project.render("new"))
    assert MADE_UP in record(project, bundle, *job).err
    replay(project, bundle, ".", MIRROR, expected=0)
    replay(project, bundle, "tools", MIRROR, expected=3)

    fingerprint = project.releases["own"].offered[0].fingerprint
    project.write({f"tools/{POLICY}": f'signing_key "{fingerprint}" {{\n  providers = ["{MADE_UP}/*/*"]\n}}\n'})
    record(project, bundle, *job, expected=3)


class TestLostProviders:
    NAMES = ("old", "old gadget", "third")
    ROOTS = ("widget", "gadget", "third")

    @pytest.fixture
    def world(self, project: Project) -> World:
        project.releases["third"] = replace(project.releases["old"], address=f"{PUBLIC}/other/widget")
        for root, name in zip(self.ROOTS, self.NAMES, strict=True):
            lock(project, root, name)
        return project.publish(*self.NAMES, mirrored=self.NAMES)

    def assert_kept_until_moved(self, project: Project, bundle: Path, source: str) -> None:
        before = read_files(bundle.parent)
        error = record(project, bundle, *self.ROOTS, source, expected=3).err
        assert read_files(bundle.parent) == before
        assert set(re.findall(r"(\w+/\w+) 1\.0\.0", error)) == {"acme/widget", "acme/gadget"}
        assert f"move {bundle}" in error

        bundle.unlink()
        record(project, bundle, *self.ROOTS, source)
        record(project, bundle, *self.ROOTS, source)

    @pytest.mark.parametrize(
        ("source", "files", "status"),
        [
            ("--source=direct", "versions", 404),
            ("--source=direct", "download/darwin", 404),
            ("--source=direct", f"{DARWIN}.zip", 404),
            ("--source=direct", f"{DARWIN}.zip", 403),
            (MIRROR, "json", 404),
            (MIRROR, f"{DARWIN}.zip", 404),
        ],
    )
    def test_lost_packages_keep_the_bundle(self, project, bundle, world, source, files, status):
        record(project, bundle, *self.ROOTS, source)
        good = bundle.read_bytes()
        fail_urls(project, world, f"gadget.*{files}", status)
        record(project, bundle, *self.ROOTS, source, expected=3)
        assert bundle.read_bytes() == good

        fail_urls(project, world, f"/acme/.*{files}", status)
        self.assert_kept_until_moved(project, bundle, source)

    def test_one_withdrawn_release_is_recorded(self, project, bundle, world) -> None:
        record(project, bundle, *self.ROOTS)
        project.publish("old", "new gadget", "third")
        record(project, bundle, *self.ROOTS)
        assert "version-withdrawn" in list_codes(replay(project, bundle, *self.ROOTS, expected=1).out)

    @pytest.mark.parametrize("deleted", ["*.zip", f"*{DARWIN}.zip"])
    def test_packages_are_deleted_from_a_directory(self, project, bundle, world, tmp_path, deleted) -> None:
        mirror = tmp_path / "mirror"
        for name in self.NAMES:
            for platform in (LINUX, DARWIN):
                project.copy_package(name, mirror, platform)
        record(project, bundle, *self.ROOTS, f"--source={mirror}")
        for path in list((mirror / PUBLIC / "acme").rglob(deleted)):
            path.unlink()
        self.assert_kept_until_moved(project, bundle, f"--source={mirror}")

    @pytest.mark.parametrize("status", [401, 403])
    def test_expired_password_is_not_called_a_loss(self, project, bundle, world, status) -> None:
        record(project, bundle, *self.ROOTS, MIRROR)
        before = read_files(bundle.parent)
        fail_urls(project, world, "zip$", status)
        assert "accept the loss" not in record(project, bundle, *self.ROOTS, MIRROR, expected=3).err
        assert read_files(bundle.parent) == before

    @pytest.mark.parametrize("origin", [(), ("--with-origin",)])
    def test_only_locked_versions_are_losses(self, project, bundle, world, origin) -> None:
        job = (*self.ROOTS, MIRROR, *origin, "--base=HEAD")
        project.commit()
        record(project, bundle, *job)
        project.publish(*self.NAMES, "new", "new gadget", mirrored=["new", "new gadget", "third"])
        record(project, bundle, *job, expected=3)
        lock(project, "widget", "new")
        lock(project, "gadget", "new gadget")
        record(project, bundle, *job, expected=0)

    def test_mirror_may_lag_behind_an_upgrade(self, project, bundle, world) -> None:
        job = (*self.ROOTS, MIRROR, "--with-origin")
        record(project, bundle, *job)
        lock(project, "widget", "new")
        lock(project, "gadget", "new gadget")
        project.publish("third", mirrored=["new", "new gadget", "third"])
        record(project, bundle, *job, expected=3)
        project.publish("new", "new gadget", "third", mirrored=self.NAMES)
        record(project, bundle, *job)


def read_command(pattern: str, bundle: Path) -> list[str]:
    """Return the arguments of a command in the air gap guide, with this test's key, signers and mirror."""
    (command,) = re.findall(rf"^ +lockwarden ({pattern}.*)", (DOCS / "air-gap.md").read_text(), re.MULTILINE)
    values = {"~/.ssh/id_ed25519": bundle.with_name("id"), "~/signers": bundle.with_name("signers")}
    values["../providers"] = MIRROR_URL
    return [str(values.get(word, word)) for word in shlex.split(command)]


@pytest.mark.parametrize(("host", "names_mirror"), [(MADE_UP, "client"), (PUBLIC, "client"), (PUBLIC, "policy")])
def test_recipe_for_own_packages(project: Project, bundle: Path, host: str, names_mirror: str) -> None:
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    project.write({f"app/{LOCK_FILE}": project.render("old")})
    world = add_in_house_provider(project, host)
    (policy,) = re.findall(r"```hcl\n(.*?)```", (DOCS / "air-gap.md").read_text(), re.DOTALL)
    fingerprint = project.releases["old"].offered[0].fingerprint
    policy += f'signing_key "{fingerprint}" {{\n  providers = ["{PUBLIC}/acme/*"]\n}}\n'
    if names_mirror == "client":
        configure_client(project, USE_MIRROR)
    else:
        policy += render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')
    project.write({POLICY: policy})
    project.commit()
    for _ in range(2):
        run(project, *read_command("bundle .*--sign-key", bundle), expected=0)

    # The team upgrades, and reverts while every registry is unreachable.
    project.write({f"app/{LOCK_FILE}": project.render("new")})
    project.commit()
    git(project.directory, "revert", "--no-edit", "HEAD")
    fail_urls(project, world, "^(?!mirror)", 503)
    check = read_command("check", bundle)
    assert "corp/gadget" in run(project, *check, expected=0).out
    run(project, *check, "--recursive", "--affected-only", "--base=HEAD~", expected=0)

    project.publish(mirrored=["linux replaced", "own"])
    run(project, *check, expected=1)
