"""`--fetch-known-modules` follows a private registry, a moved repository and a module's call to its own host.

None of these lets a change choose a host, or sends a login to a new one.
"""

import base64
import hashlib
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.modules.module_packages import build_zip
from end_to_end.support.modules.remote_modules import GIT_MODULE, MODULE_HOST, build_module_site, render_call
from end_to_end.support.repositories.fix_project import list_codes, require_widget
from end_to_end.support.repositories.rule_changes import BACKEND, Team

from lockwarden.demo.world import Response, World

pytestmark = pytest.mark.for_coverage

STORAGE, OTHER, PUBLIC = "storage.example.test", "other.example.test", "registry.terraform.io"
GITHUB = "github.example.test"
"""Stands in for github.com, which the test server has no certificate for."""
READ, UNREAD = "version-not-allowed", "module-change-unchecked"
"""The module forbids the locked version, so the check fails if it reads the module."""
TOKEN = "sesame-7f3a9c"
AUTHORIZATION = "Basic " + base64.b64encode(f"bot:{TOKEN}".encode()).decode()
ACCOUNT = f"login bot password {TOKEN}\n"
HELPER = f'helper = "!f() {{ echo username=bot; echo password={TOKEN}; }}; f"\n'
LOGINS = {
    "netrc": (".netrc", f"machine HOST {ACCOUNT}"),
    "helper": (".gitconfig", f'[credential "https://HOST"]\n{HELPER}'),
    "helper for any host": (".gitconfig", f"[credential]\n{HELPER}"),
    "header": (".gitconfig", f'[http "https://HOST/"]\nextraHeader = Authorization: {AUTHORIZATION}\n'),
    "rewrite": (".gitconfig", f'[url "https://bot:{TOKEN}@HOST/"]\ninsteadOf = https://HOST/\n'),
}
REFS = "/info/refs?service=git-upload-pack"


@dataclass
class Hosts:
    """Every host serves the module as `/2.0.0.zip` and `/net.git`. The base uses only MODULE_HOST."""

    team: Team
    home: Path
    world: World
    responses: dict[str, Response] = field(default_factory=dict)

    def respond(self, host: str, path: str, headers) -> Response:
        if path.startswith("/private/") and headers.get("authorization") != AUTHORIZATION:
            return Response(status=401, headers=(("WWW-Authenticate", 'Basic realm="git"'),))
        path = path.removeprefix("/private")
        return self.responses.get(host + path.partition("?")[0]) or self.world.respond(host, path)

    def redirect(self, address: str, location: str) -> None:
        self.responses[address] = Response(status=302, headers=(("Location", location),))

    def point(self, address: str, location: str) -> None:
        self.responses[address] = Response(status=204, headers=(("X-Terraform-Get", location),))

    def publish(self, location: str, registry: str = MODULE_HOST, name: str = "app") -> str:
        """Add a module to a registry, and return a call to the module."""
        discovery = {"providers.v1": "/v1/providers/", "modules.v1": "/m/"}
        listing = {"modules": [{"versions": [{"version": "1.0.0"}]}]}
        self.responses[f"{registry}/.well-known/terraform.json"] = Response.from_json(discovery)
        self.responses[f"{registry}/m/acme/{name}/cloud/versions"] = Response.from_json(listing)
        self.point(f"{registry}/m/acme/{name}/cloud/1.0.0/download", location)
        return render_call(f"{registry}/acme/{name}/cloud", "1.0.0", name)

    def publish_caller(self, text: str, host: str = STORAGE, registry: str = MODULE_HOST, name: str = "app") -> str:
        self.responses[f"{host}/{name}.zip"] = Response.from_bytes(build_zip({"main.tf": text.encode()}))
        return self.publish(f"https://{host}/{name}.zip", registry, name)

    def log_in(self, host: str, *kinds: str) -> None:
        for name, text in map(LOGINS.get, kinds):
            with (self.home / name).open("a") as file:
                file.write(text.replace("HOST", host))

    def check(self, calls: str, *codes: str) -> str:
        self.team.project.write({"dev/main.tf": require_widget() + BACKEND + calls})
        result = self.team.review(expected=int(READ in codes))
        assert sorted(list_codes(result.out)) == sorted(codes), result.out
        assert TOKEN not in result.out + result.err
        return " ".join(result.out.split())

    def get_logins(self, host: str, path: str = "/") -> set[str | None]:
        """Return the Authorization header of each request. The result is empty if there was no request."""
        return {request.authorization for request in self.team.project.server.journal.to(host, path)}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    versions = {"1.0.0": {"main.tf": require_widget("< 2.0")}, "2.0.0": {"main.tf": require_widget(">= 1.1.0")}}
    return build_module_site(versions, tmp_path_factory.mktemp("modules") / "net")[1]


@pytest.fixture
def hosts(two_roots: Team, home: Path, site, monkeypatch: pytest.MonkeyPatch) -> Hosts:
    monkeypatch.setattr("lockwarden.core.audit.modules.fetch.access._PUBLIC_PACKAGE_HOST", GITHUB)
    project = two_roots.project
    world = project.publish("old", "new", sites=[(host, site) for host in (MODULE_HOST, STORAGE, OTHER, GITHUB)])
    hosts = Hosts(two_roots, home, world)
    project.server.serve(hosts.respond)
    project.write({"dev/main.tf": require_widget() + BACKEND + render_call(f"{GIT_MODULE}?ref=v1.0.0")})
    project.write({f"dev/{LOCK_FILE}": project.render("old", constraints="< 2.0.0")})
    two_roots.merge()
    return hosts


# A private registry's storage


@pytest.mark.parametrize("location", [f"{STORAGE}/page", f"{MODULE_HOST}/private/a.zip", f"{MODULE_HOST}/private/a"])
def test_storage_is_read_without_a_login(hosts: Hosts, location: str) -> None:
    hosts.redirect(f"{MODULE_HOST}/a.zip", f"https://{STORAGE}/object")
    hosts.redirect(f"{MODULE_HOST}/a", f"https://{STORAGE}/page")
    hosts.point(f"{STORAGE}/page", f"https://{STORAGE}/object?archive=zip")
    hosts.redirect(f"{STORAGE}/object", f"https://{OTHER}/2.0.0.zip")
    for host in (MODULE_HOST, STORAGE, OTHER):
        hosts.log_in(host, "netrc")
    hosts.check(hosts.publish(f"https://{location}"), READ)
    assert hosts.get_logins(STORAGE) == hosts.get_logins(OTHER) == {None}


@pytest.mark.parametrize("path", ["2.0.0.zip", "page"])
def test_storage_that_needs_a_login_suggests_the_option_that_sends_it(hosts: Hosts, path: str) -> None:
    hosts.log_in(STORAGE, "netrc")
    hosts.point(f"{STORAGE}/page", f"https://{STORAGE}/2.0.0.zip")
    assert "--fetch-modules" in hosts.check(hosts.publish(f"https://{STORAGE}/private/{path}"), UNREAD)
    assert hosts.get_logins(STORAGE) == {None}
    assert list_codes(hosts.team.review("--fetch-modules", expected=1).out) == [READ]


@pytest.mark.parametrize("target", [f"{OTHER}/2.0.0.zip", f"{MODULE_HOST}/open.zip"])
def test_page_in_the_storage_cannot_choose_another_host(hosts: Hosts, target: str) -> None:
    hosts.point(f"{STORAGE}/page", f"https://{target}")
    hosts.redirect(f"{MODULE_HOST}/open.zip", f"https://{OTHER}/2.0.0.zip")
    hosts.check(hosts.publish(f"https://{STORAGE}/page"), UNREAD)
    assert not hosts.get_logins(OTHER)


def test_storage_cannot_redirect_to_a_local_address(hosts: Hosts) -> None:
    hosts.redirect(f"{STORAGE}/a.zip", f"{hosts.team.project.server.url}2.0.0.zip")
    assert "loopback" in hosts.check(hosts.publish(f"https://{STORAGE}/a.zip"), UNREAD)
    assert not hosts.get_logins("localhost")


def test_storage_does_not_become_a_known_host(hosts: Hosts) -> None:
    """The second module's call is decided after the storage has served the first module."""
    stored = hosts.publish_caller("", name="stored")
    caller = hosts.publish_caller(render_call(f"https://{STORAGE}/2.0.0.zip"), MODULE_HOST)
    hosts.check(stored + caller + render_call(f"git::https://{STORAGE}/net.git"), UNREAD)
    paths = [request.path for request in hosts.team.project.server.journal.to(STORAGE)]
    assert paths == ["/.well-known/terraform.json", "/stored.zip"]  # The first is the probe.


def test_url_in_the_change_does_not_share_the_access_of_the_registry(hosts: Hosts) -> None:
    url = f"https://{MODULE_HOST}/a.zip"
    hosts.redirect(f"{MODULE_HOST}/a.zip", f"https://{STORAGE}/2.0.0.zip")
    hosts.check(render_call(url) + hosts.publish(url), READ, UNREAD)


def test_page_in_the_change_cannot_lead_to_a_redirect(hosts: Hosts) -> None:
    hosts.point(f"{MODULE_HOST}/page", f"https://{MODULE_HOST}/a.zip")
    hosts.redirect(f"{MODULE_HOST}/a.zip", f"https://{OTHER}/2.0.0.zip")
    hosts.check(render_call(f"https://{MODULE_HOST}/page"), UNREAD)
    assert not hosts.get_logins(OTHER)


@pytest.mark.parametrize("host", [GITHUB, MODULE_HOST])
def test_public_registry_cannot_lead_to_a_redirect(hosts: Hosts, host: str) -> None:
    hosts.redirect(f"{host}/a.zip", f"https://{OTHER}/2.0.0.zip")
    hosts.check(hosts.publish(f"https://{host}/a.zip", PUBLIC), UNREAD)
    assert hosts.get_logins(host, "/a.zip")
    assert not hosts.get_logins(OTHER)


@pytest.mark.parametrize(("login", "code"), [("helper", READ), ("helper for any host", UNREAD)])
def test_repository_of_a_registry_gets_only_its_own_login(hosts: Hosts, login: str, code: str) -> None:
    hosts.log_in(OTHER, login)
    hosts.check(hosts.publish(f"git::https://{OTHER}/private/net.git"), code)


# A module's call to its own host


@pytest.mark.parametrize("path", ["net.git?ref=v2.0.0", "acme/renamed.git"])
def test_public_module_may_call_another_on_github(hosts: Hosts, path: str) -> None:
    hosts.log_in(GITHUB, *LOGINS)
    hosts.redirect(f"{GITHUB}/acme/renamed.git/info/refs", f"/net.git{REFS}")
    hosts.check(hosts.publish_caller(render_call(f"git::https://{GITHUB}/{path}"), GITHUB, PUBLIC), READ)
    assert hosts.get_logins(GITHUB) == {None}


@pytest.mark.parametrize(
    "source",
    [
        f"git::https://{STORAGE}/private/net.git",
        f"git::https://{STORAGE}/private/net.git?ref={'a' * 40}",
        f"https://{STORAGE}/private/2.0.0.zip",
        f"https://{STORAGE}/private/2.0.0.zip?checksum=sha256:{hashlib.sha256().hexdigest()}",
        f"https://{STORAGE}/page",
    ],
    ids=["branch", "commit", "archive", "checksum", "page"],
)
def test_nested_call_gets_no_login(hosts: Hosts, source: str, monkeypatch: pytest.MonkeyPatch) -> None:
    askpass = hosts.home / "askpass"
    askpass.write_text(f"#!/bin/sh\necho {TOKEN}\n")
    askpass.chmod(0o755)
    for name in ("GIT_ASKPASS", "SSH_ASKPASS"):
        monkeypatch.setitem(hosts.team.project.lockwarden.environment, name, str(askpass))
    hosts.log_in(STORAGE, *LOGINS)
    hosts.team.git("remote", "add", "upstream", f"https://{STORAGE}/infra.git")
    hosts.point(f"{STORAGE}/page", f"git::https://{STORAGE}/private/net.git?ref={'a' * 40}")
    assert "--fetch-modules" in hosts.check(hosts.publish_caller(render_call(source)), UNREAD)
    assert hosts.get_logins(STORAGE, "/private/") == {None}


def test_nested_call_to_a_host_of_the_base_gets_its_login(hosts: Hosts) -> None:
    hosts.log_in(MODULE_HOST, "helper")
    hosts.check(hosts.publish_caller(render_call(f"git::https://{MODULE_HOST}/private/net.git"), MODULE_HOST), READ)


@pytest.mark.parametrize(
    "source",
    [
        f"https://{OTHER}/2.0.0.zip",
        f"https://{STORAGE}/open.zip",
        f"git::https://{STORAGE}/open.git",
        f"{STORAGE}/acme/far/cloud",
    ],
)
def test_nested_call_cannot_leave_its_host(hosts: Hosts, source: str) -> None:
    hosts.redirect(f"{STORAGE}/open.zip", f"https://{OTHER}/2.0.0.zip")
    hosts.redirect(f"{STORAGE}/open.git/info/refs", f"https://{OTHER}/net.git{REFS}")
    hosts.publish(f"https://{OTHER}/2.0.0.zip", STORAGE, "far")
    hosts.check(hosts.publish_caller(render_call(source)), UNREAD)
    assert not hosts.get_logins(OTHER)


# Git's redirects and logins


@pytest.mark.parametrize("login", LOGINS)
def test_git_follows_redirects_that_need_a_login(hosts: Hosts, login: str) -> None:
    hosts.log_in(MODULE_HOST, login)
    hosts.redirect(f"{MODULE_HOST}/old/info/refs", f"https://{MODULE_HOST}/private/old.git{REFS}")
    hosts.redirect(f"{MODULE_HOST}/old.git/info/refs", f"/private/net.git{REFS}")
    hosts.check(render_call(f"git::https://{MODULE_HOST}/old?ref=v2.0.0"), READ)


def test_second_git_redirect_cannot_leave_the_host(hosts: Hosts) -> None:
    (hosts.home / ".gitconfig").write_text(f'[http "https://{MODULE_HOST}/"]\nfollowRedirects = true\n')
    hosts.log_in(MODULE_HOST, "rewrite")
    hosts.redirect(f"{MODULE_HOST}/old/info/refs", f"/old.git{REFS}")
    hosts.redirect(f"{MODULE_HOST}/old.git/info/refs", f"https://{OTHER}/net.git{REFS}")
    output = hosts.check(render_call(f"git::https://{MODULE_HOST}/old"), UNREAD)
    assert OTHER in output
    assert "--fetch-modules" in output
    assert not hosts.get_logins(OTHER)


def test_git_redirect_loop_ends(hosts: Hosts) -> None:
    hosts.redirect(f"{MODULE_HOST}/old/info/refs", f"/old{REFS}")
    assert "loop" in hosts.check(render_call(f"git::https://{MODULE_HOST}/old"), UNREAD)


def test_git_sends_a_machine_entry_but_not_the_default_entry(hosts: Hosts) -> None:
    call = render_call(f"git::https://{MODULE_HOST}/private/net.git")
    (hosts.home / ".netrc").write_text(f"default {ACCOUNT}")
    assert f"machine {MODULE_HOST}" in hosts.check(call, UNREAD)
    assert hosts.get_logins(MODULE_HOST) == {None}
    hosts.log_in(MODULE_HOST, "netrc")
    hosts.check(call, READ)


def test_default_entry_does_not_replace_the_login_of_a_helper(hosts: Hosts) -> None:
    (hosts.home / ".netrc").write_text("default login other password other\n")
    hosts.log_in(MODULE_HOST, "helper for any host")
    hosts.check(render_call(f"git::https://{MODULE_HOST}/private/net.git"), READ)
    assert hosts.get_logins(MODULE_HOST) == {None, AUTHORIZATION}


def test_hint_does_not_blame_a_default_entry_that_does_not_exist(hosts: Hosts) -> None:
    assert ".netrc" not in hosts.check(render_call(f"git::https://{MODULE_HOST}/private/net.git"), UNREAD)
