"""Which Git logins name no host, and which hosts may receive them."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git

from lockwarden.core.audit.modules.fetch.git_logins import UnscopedLogin, find_unscoped_logins, rewrite_url
from lockwarden.core.audit.modules.fetch.git_netrc import hide_default_entry
from lockwarden.core.audit.modules.fetch.git_settings import GitSetting
from lockwarden.core.audit.settings.login_hosts import LoginHosts
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths

URL = "https://git.example.test/net.git"


def make_setting(key: str, value: str) -> GitSetting:
    return GitSetting(key=key, value=value, origin="", scope="global")


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("credential.helper", "", []),
        ("credential.helper", "store --file /tmp/logins", []),
        ("credential.helper", "/usr/lib/git-core/git-credential-libsecret", []),
        ("credential.helper", "store --file /tmp/logins; echo password=$TOKEN", [UnscopedLogin.HELPER]),
        ("credential.helper", "storefront", [UnscopedLogin.HELPER]),
        ("credential.helper", "!gh auth git-credential", [UnscopedLogin.HELPER]),
        ("credential.https://*.example.test.helper", "!login", []),
        ("credential.git.example.test.helper", "!login", []),
        ("credential.https://*.*.*.helper", "!login", [UnscopedLogin.HELPER]),
        ("http.extraheader", "Private-Token: x", [UnscopedLogin.HEADER]),
        ("http.sslverify", "true", []),
        ("url.https://x@git.example.test.insteadof", "https://git.example.test", []),
        ("url.https://x@git.example.insteadof", "https://git.example", [UnscopedLogin.REWRITE]),
        ("url.https://x@.insteadof", "ssh://", []),
        ("url.https://mirror.example.test/.insteadof", "https://", []),
        ("url.https://mirror.insteadof", "https://git", []),
    ],
)
def test_setting_is_classified(tmp_path: Path, key: str, value: str, expected: list[UnscopedLogin]) -> None:
    assert find_unscoped_logins({"HOME": str(tmp_path)}, [make_setting(key, value)], URL) == expected


def test_ssh_gets_no_login_of_https() -> None:
    assert find_unscoped_logins({"GIT_ASKPASS": "login"}, [], "ssh://git@git.example.test/net.git") == []


def test_longest_rewrite_applies() -> None:
    rewrites = [make_setting("url.a://.insteadof", "https://"), make_setting("url.b://git.insteadof", "https://git")]
    assert rewrite_url(rewrites, URL) == rewrite_url(rewrites[::-1], URL) == "b://git.example.test/net.git"


def test_netrc_keeps_only_its_machines(tmp_path: Path) -> None:
    text = 'machine a login default password "b c" # machine x\n"default" login d password e\nmachine f password g'
    (tmp_path / ".netrc").write_text(text)
    (tmp_path / "other").write_text("login h password i\ndefault login j password k\n")
    with hide_default_entry({"HOME": str(tmp_path), "NETRC": str(tmp_path / "other")}) as variables:
        lines = Path(variables["HOME"], ".netrc").read_text().splitlines()
        assert Path(variables["NETRC"]).read_text().splitlines() == lines
        assert Path(variables["HOME"], "other").samefile(tmp_path / "other")
    assert lines == ["machine a", "login default", 'password "b c"', "machine f", "password g"]
    assert not Path(variables["HOME"]).exists()


def create_repository(directory: Path, host: str) -> Path:
    directory.mkdir()
    git(directory, "init")
    git(directory, "remote", "add", "origin", f"ssh://git@remote.{host}:2222/infra.git")
    git(directory, "remote", "add", "copy", f"comment.{host}/local:copy.git")
    sources = (f"git@ssh.{host}:net.git", f"registry.{host}/acme/net/aws", "not a source")
    calls = (f'module "m{index}" {{\n  source = "{source}"\n}}\n' for index, source in enumerate(sources))
    (directory / "main.tofu").write_text("".join(calls) + f"# git::https://comment.{host}/net.git\n")
    git(directory, "add", ".")
    git(directory, "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "-m", "Start")
    return directory


def test_only_the_outermost_repository_allows_hosts(tmp_path: Path) -> None:
    outer = create_repository(tmp_path.resolve() / "outer", "outer.test")
    checkouts = UntrustedPaths((outer, create_repository(outer / "submodule", "inner.test")))
    environ = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    kinds = ("remote", "ssh", "registry", "comment")
    names = ["", *(f"{kind}.{domain}.test" for domain in ("outer", "inner") for kind in kinds)]

    def list_allowed(base: str) -> list[str]:
        hosts = LoginHosts(checkouts, base, environ)
        return [name for name in names if hosts.allows(f"https://{name}/net.git")]

    assert list_allowed("HEAD") == ["remote.outer.test", "ssh.outer.test", "registry.outer.test"]
    assert list_allowed("missing") == ["remote.outer.test"]
