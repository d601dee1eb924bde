"""The rules of `--fetch-known-modules` for URLs and settings. These tests send no request."""

import asyncio

import pytest

from lockwarden.core.audit.modules.fetch.access import decide_call_access, decide_package_access, explain_withheld_login
from lockwarden.core.audit.modules.fetch.git_anonymous import remove_logins
from lockwarden.core.audit.modules.fetch.git_redirects import find_moved_repository
from lockwarden.core.audit.modules.fetch.git_settings import GitSetting
from lockwarden.core.audit.settings.known_hosts import KnownHosts
from lockwarden.core.audit.settings.login_hosts import LoginHosts
from lockwarden.core.review.modules.model.resolution import (
    Access,
    ArchiveUrl,
    GitRepository,
    RegistryModule,
    Unresolved,
)
from lockwarden.core.review.modules.model.sources import parse_module_source
from lockwarden.core.workspace.git.untrusted_paths import NO_UNTRUSTED_PATHS


@pytest.fixture
def known() -> KnownHosts:
    return KnownHosts(LoginHosts(NO_UNTRUSTED_PATHS, "HEAD", {}))


def follow(location: str) -> str | Unresolved:
    return find_moved_repository("https://bot:token@git.test/old", f"<= Recv header: Location: {location}\n")


@pytest.mark.parametrize("start", ["", "../..", "//git.test", "HTTPS://Git.test:443", "https://other@git.test"])
def test_git_redirect_changes_only_the_path(start: str) -> None:
    assert follow(f"{start}/new.git/info/refs?service=git-upload-pack") == "https://bot:token@git.test/new.git"


@pytest.mark.parametrize(
    "location",
    [
        "http://git.test/a/info/refs",
        "ssh://git.test/a/info/refs",
        "https://git.test:8443/a/info/refs",
        "https://git.test.other.test/a/info/refs",
        "https://git.test@other.test/a/info/refs",
        "https://other.test\\@git.test/a/info/refs",
        "//other.test/a/info/refs",
        "https://[/info/refs",
        "ext::true/info/refs",
        "/sign_in?next=/info/refs",
        "",
    ],
)
def test_other_git_redirect_is_refused(location: str) -> None:
    assert isinstance(follow(location), Unresolved)


@pytest.mark.parametrize(
    ("caller", "url"),
    [
        ("https://git.test/a", "ssh://git@git.test/b"),
        ("https://git.test/a", "https://git.test:8443/b"),
        ("https://git.test/a", "https://sub.git.test/b"),
        ("https://ambiguous_host.test/a", "https://other_host.test/b"),
    ],
)
def test_nested_call_needs_https_and_the_same_host(known: KnownHosts, caller: str, url: str) -> None:
    access = asyncio.run(decide_call_access(known, GitRepository(url, ""), [GitRepository(caller, "")]))
    assert isinstance(access, Unresolved)


def test_other_spelling_does_not_make_a_registry_private(known: KnownHosts) -> None:
    module = RegistryModule(parse_module_source("localterraform.com/acme/net/aws"), "", "Registry.Terraform.io:443")
    access = asyncio.run(decide_package_access(known, ArchiveUrl("https://other.test/a.zip"), module))
    assert isinstance(access, Unresolved)


def test_anonymous_git_keeps_its_proxy_and_trusted_certificates() -> None:
    values = {
        "http.proxy": "http://proxy.test",
        "http.https://git.test.sslcainfo": "~/ca.pem",
        "http.sslcert": "~/client.pem",
        "http.cookiefile": "~/cookies",
        "http.emptyauth": "true",
        "url.ssh://git@git.test/.insteadof": "https://git.test/",
    }
    settings = [GitSetting(key=key, value=value, origin="", scope="global") for key, value in values.items()]
    environ, remaining = remove_logins({"HOME": "/home/ci", "GIT_SSL_CERT": "/client.pem"}, settings)
    assert "GIT_SSL_CERT" not in environ
    assert {setting.key: setting.value for setting in remaining} == {
        "http.proxy": "http://proxy.test",
        "http.https://git.test.sslcainfo": "/home/ci/ca.pem",
        "http.emptyauth": "false",
    }


def test_server_error_is_not_blamed_on_the_withheld_login() -> None:
    failure = Unresolved(reason="HTTP 503", hint="try again", status=503)
    assert explain_withheld_login(failure, Access(is_anonymous=True)) == failure


def test_two_ambiguous_hosts_are_not_the_same_host() -> None:
    trace = "<= Recv header: location: https://other_host.test/a/info/refs\n"
    assert isinstance(find_moved_repository("https://git_host.test/old", trace), Unresolved)
