"""`check --fetch-known-modules` reads a module bump, and contacts no host that the change chooses."""

from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.module_packages import build_zip
from end_to_end.support.modules.remote_modules import (
    GIT_MODULE,
    MODULE_HOST,
    REGISTRY_MODULE,
    build_module_site,
    render_call,
)
from end_to_end.support.repositories.fix_project import list_codes, list_commands, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, Team
from servers.https import make_world_handler

from lockwarden.core.audit.settings.known_hosts import get_contacted_host
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

OTHER_HOST = "other.example.test"
OTHER_ARCHIVE = f"https://{OTHER_HOST}/net.zip"
UNCHECKED = "module-change-unchecked"
SECRET = "s3cr3t"
VERSIONS = {
    "1.0.0": {"main.tf": require_widget("< 2.0")},
    "2.0.0": {"main.tf": require_widget(">= 1.1.0")},
    "3.0.0": {"main.tf": render_call(OTHER_ARCHIVE)},
    "4.0.0": {
        "main.tf": f'locals {{\n password = "{SECRET}"\n}}\n' + require_widget(">= 1.1.0"),
        "broken.tf": f'password = {SECRET} "{SECRET}\n{SECRET} {{{{\n',
    },
}


def point_to(location: str) -> Response:
    return Response(status=204, headers=(("X-Terraform-Get", location),))


def redirect_to(location: str) -> Response:
    return Response(status=302, headers=(("Location", location),))


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    return build_module_site(VERSIONS, tmp_path_factory.mktemp("modules") / "net")


@pytest.fixture
def team(two_roots: Team, module_site) -> Team:
    """`dev` calls a module on MODULE_HOST at the base. Several other sources lead to OTHER_HOST."""
    archive = Response.from_bytes(build_zip({"main.tf": require_widget(">= 1.1.0").encode()}))
    listing = Response.from_json({"modules": [{"versions": [{"version": "1.0.0"}]}]})
    world = two_roots.project.publish("old", "new", sites=[module_site, (OTHER_HOST, {"/net.zip": archive})])
    world = world.with_responses(
        MODULE_HOST,
        {
            "/moved.zip": redirect_to(OTHER_ARCHIVE),
            "/renamed.zip": redirect_to("/2.0.0.zip"),
            "/moved.git/info/refs": redirect_to(f"https://{OTHER_HOST}/net.git/info/refs?service=git-upload-pack"),
            "/page": point_to(OTHER_ARCHIVE),
            "/m/acme/far/cloud/versions": listing,
            "/m/acme/far/cloud/1.0.0/download": point_to(OTHER_ARCHIVE),
            "/private.zip": Response.from_status(401),
        },
    )
    discovery = Response.from_json({"providers.v1": "/v1/providers/", "modules.v1": "/m/"})
    public = {
        "/.well-known/terraform.json": discovery,
        "/m/evil/far/cloud/versions": listing,
        "/m/evil/far/cloud/1.0.0/download": point_to(OTHER_ARCHIVE),
    }
    two_roots.project.server.serve(make_world_handler(world.with_responses("registry.terraform.io", public)))
    call(two_roots, render_call(f"https://{MODULE_HOST}/1.0.0.zip"))
    two_roots.project.write({f"dev/{LOCK_FILE}": two_roots.project.render("old", constraints="< 2.0.0")})
    two_roots.merge()
    return two_roots


def call(team: Team, text: str) -> None:
    team.project.write({"dev/main.tf": require_widget() + BACKEND + text})


def list_hosts(team: Team) -> set[str]:
    return {request.host for request in team.project.server.journal.requests}


@pytest.mark.parametrize(
    "bump",
    [
        render_call(REGISTRY_MODULE, "2.0.0"),
        render_call(f"{GIT_MODULE}?ref=v2.0.0"),
        render_call(f"https://{MODULE_HOST}/renamed.zip"),
        render_call(f"{MODULE_HOST}/acme/far/cloud", "1.0.0"),
    ],
    ids=["registry", "git", "redirect on the same host", "package host of a private registry"],
)
def test_bump_that_needs_a_newer_provider_fails_until_it_is_fixed(team: Team, bump: str) -> None:
    call(team, bump)
    output = team.review(expected=1).out
    assert list_codes(output) == ["version-not-allowed"]
    team.run(*list_commands(output)[0])
    assert list_codes(team.review().out) == []


@pytest.mark.parametrize(
    "bump",
    [
        render_call(OTHER_ARCHIVE),
        render_call(f"git::https://{OTHER_HOST}/net.git"),
        render_call(f"{OTHER_HOST}/acme/net/cloud", "1.0.0"),
        render_call(f"https://{MODULE_HOST}/3.0.0.zip"),
        render_call(f"https://{MODULE_HOST}/moved.zip"),
        render_call(f"https://{MODULE_HOST}/page"),
        render_call("evil/far/cloud", "1.0.0"),
    ],
    ids=["archive", "git", "registry", "nested call", "redirect", "page", "public registry"],
)
def test_other_host_is_named_but_not_contacted(team: Team, bump: str) -> None:
    call(team, bump)
    output = team.review().out
    assert list_codes(output) == [UNCHECKED]
    assert OTHER_HOST in output
    assert OTHER_HOST not in list_hosts(team)


def test_fetch_modules_still_reads_from_every_host(team: Team) -> None:
    call(team, render_call(OTHER_ARCHIVE))
    assert list_codes(team.review("--fetch-modules", expected=1).out) == ["version-not-allowed"]


def test_git_follows_no_redirect(team: Team) -> None:
    call(team, render_call(f"git::https://{MODULE_HOST}/moved.git"))
    assert list_codes(team.review().out) == [UNCHECKED]
    assert team.project.server.journal.to(MODULE_HOST, "/moved.git/")
    assert OTHER_HOST not in list_hosts(team)


def test_host_that_only_an_earlier_commit_of_the_branch_has_is_not_known(team: Team) -> None:
    team.project.write({"prod/app/net.tf": render_call(OTHER_ARCHIVE)})
    team.project.commit()
    call(team, render_call(OTHER_ARCHIVE))
    team.review()
    assert OTHER_HOST not in list_hosts(team)


def test_default_login_is_not_sent(team: Team, home: Path) -> None:
    (home / ".netrc").write_text(f"default login ci password {SECRET}\n")
    call(team, render_call(f"{MODULE_HOST}/acme/far/cloud", "1.0.0"))
    team.review(expected=1)
    assert {request.authorization for request in team.project.server.journal.to(OTHER_HOST)} == {None}


def test_module_that_cannot_be_read_blocks_nothing(team: Team) -> None:
    call(team, render_call(f"https://{MODULE_HOST}/private.zip"))
    assert list_codes(team.review().out) == [UNCHECKED]
    team.merge()
    team.project.write({"dev/more.tf": 'resource "widget_thing" "one" {}\n'})
    assert list_codes(team.review().out) == []


def test_only_requirements_are_printed(team: Team) -> None:
    call(team, render_call(f"https://{MODULE_HOST}/4.0.0.zip"))
    for options in (["-v"], ["--format=json"], ["--format=sarif"]):
        result = team.review(*options, expected=None)
        assert "4.0.0.zip" in result.out
        assert SECRET not in result.out + result.err


@pytest.mark.parametrize("scope", [["--affected-only"], []])
def test_unaffected_root_causes_no_request(team: Team, scope: list[str]) -> None:
    team.project.write({"README.md": "Roots"})
    team.run("check", "-r", "--base=HEAD", "--fetch-known-modules", *scope)
    assert MODULE_HOST not in list_hosts(team)


@pytest.mark.parametrize("options", [[], ["--base=HEAD", "--no-config"]])
def test_option_needs_a_base_and_the_configuration(team: Team, options: list[str]) -> None:
    assert "--fetch-known-modules" in team.run("check", "--fetch-known-modules", *options, expected=2).err


@pytest.mark.parametrize(
    ("url", "host"),
    [
        ("https://Git.example:443/a.git", "git.example"),
        ("ssh://git@git.example:22/a.git", "git.example"),
        ("ssh://git@git.example:6379/a.git", "git.example:6379"),
        ("https://git.example@evil.example/a.git", "evil.example"),
        ("https://git.example\\@evil.example/a.git", ""),
        ("https://git.example#@evil.example/a.git", ""),
        ("ssh://evil.example%2f@git.example/a.git", ""),
        ("ssh://git.example/a%40%5bevil.example%5d/b.git", ""),
    ],
)
def test_host_of_an_ambiguous_url_is_unknown(url: str, host: str) -> None:
    assert get_contacted_host(url) == host


@pytest.mark.parametrize("is_inherited", [False, True])
def test_fix_hook_reads_modules_in_a_merge(team: Team, is_inherited: bool) -> None:
    newer_call = render_call(f"https://{MODULE_HOST}/2.0.0.zip")
    team.git("branch", "work")
    if is_inherited:
        call(team, newer_call)
    team.merge({"README.md": "Text\n"})
    team.git("switch", "work")
    team.git("merge", "--no-ff", "--no-commit", "-")
    call(team, newer_call)
    team.git("add", "--all")

    output = team.run("fix", "--names-follow", "--", *team.git("diff", "--staged", "--name-only").split()).out
    assert ("warning[version-not-allowed]" in output) is is_inherited
    assert bool(team.git("diff")) is not is_inherited
