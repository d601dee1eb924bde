"""A network mirror behind HTTP Basic authentication, with the login in its URL in the CLI configuration."""

import base64
import json
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, drop_zh, render_rule
from servers.installed import COMMAND_TIMEOUT, CommandResult
from servers.terraform import require_terraform

from lockwarden.demo.world import Response

HOST, STORAGE_HOST = "mirror.example.test", "storage.example.test"
PASSWORD = "plum-harbour/7:1@"
USERINFO = "ci:plum-harbour%2F7:1%40"
ENCODED = base64.b64encode(f"ci:{PASSWORD}".encode()).decode()


@dataclass
class Mirror:
    project: Project
    config: Path
    log: Path
    package_host: str = ""
    """If set, the mirror lists absolute package URLs on this host."""
    redirected_suffixes: tuple[str, ...] = ()
    recipients: set[str] = field(default_factory=set)

    def __post_init__(self) -> None:
        self._world = self.project.publish("old", mirrored=["old"])
        self.project.server.serve(self._respond)
        self.project.lock_file.write_text(drop_zh(self.project.render("old")))
        self.configure(USERINFO)

    def configure(self, userinfo: str) -> None:
        method = f'network_mirror {{\nurl = "https://{userinfo}@{HOST}/"\n}}'
        self.config.write_text(f"provider_installation {{\n{method}\n}}\n")

    def run(self, *arguments: str, expected: int | None = 0) -> CommandResult:
        variables = {"TF_CLI_CONFIG_FILE": str(self.config), "LOCKWARDEN_LOG": str(self.log)}
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected, **variables)

    def _respond(self, host, path, headers) -> Response:
        authorization = headers.get("authorization", "")
        if authorization:
            self.recipients.add(host)
        if host == STORAGE_HOST:
            return self._world.respond(HOST, path)
        if host != HOST:
            return self._world.respond(host, path)
        if authorization != f"Basic {ENCODED}":
            login = base64.b64decode(authorization.removeprefix("Basic ")).decode()
            return Response.from_json({"errors": [f"unknown login {login}"]}, status=401)
        if path.endswith(self.redirected_suffixes):
            return Response.from_status(302, headers=(("Location", f"https://{STORAGE_HOST}{path}"),))
        response = self._world.respond(host, path)
        if not self.package_host or not path.endswith("1.0.0.json"):
            return response
        document = json.loads(response.body)
        for archive in document["archives"].values():
            archive["url"] = f"https://{self.package_host}{path.removesuffix('1.0.0.json')}{archive['url']}"
        return Response.from_json(document)


@pytest.fixture
def mirror(project: Project, tmp_path: Path) -> Mirror:
    return Mirror(project, tmp_path / "cli.tfrc", tmp_path / "run.log")


def test_login_reaches_only_the_mirror_and_no_file(mirror: Mirror, tmp_path: Path) -> None:
    reports = [f"--report={name}:report.{name}" for name in ("json", "sarif", "junit", "markdown")]
    result = mirror.run("check", "-v", "--with-origin", *reports)
    mirror.run("bundle", "--output=evidence.tar")
    assert mirror.recipients == {HOST}
    mirror.run("init")

    written = [path.read_bytes() for path in tmp_path.rglob("*") if path.is_file() and path != mirror.config]
    for content in (result.out.encode(), result.err.encode(), *written):
        assert b"plum-harbour" not in content
        assert ENCODED.encode() not in content


@pytest.mark.parametrize("userinfo", ["ci:expired-secret", "expired-secret"])
def test_rejected_login_is_not_quoted(mirror: Mirror, userinfo: str) -> None:
    mirror.configure(userinfo)
    result = mirror.run("check", "--format=json", expected=3)
    assert "credentials-rejected" in result.out
    assert "expired-secret" not in result.out + result.err + mirror.log.read_text()


@pytest.mark.parametrize("suffix", [".json", ".zip"])
def test_login_does_not_follow_a_redirect_to_another_host(mirror: Mirror, suffix: str) -> None:
    mirror.redirected_suffixes = (suffix,)
    mirror.run("check")
    assert mirror.recipients == {HOST}


def test_named_source_gets_the_login_only_if_it_is_the_configured_mirror(mirror: Mirror) -> None:
    mirror.run("check", f"--source={MIRROR_URL}other/", expected=3)
    assert not mirror.recipients
    mirror.run("check", f"--source={MIRROR_URL}")


def test_login_in_a_file_under_review_is_not_used(mirror: Mirror) -> None:
    mirror.config = mirror.project.directory / "cli.tfrc"
    mirror.config.write_text("")
    mirror.project.commit()
    mirror.configure(USERINFO)
    mirror.run("check", "--base=HEAD")
    mirror.project.write({".lockwarden.hcl": render_rule("sources", f'mirrors = ["https://{USERINFO}@{HOST}/"]')})
    result = mirror.run("check", expected=2)
    assert not mirror.recipients
    assert "plum-harbour" not in result.out + result.err


PACKAGE_HOSTS = pytest.mark.parametrize(("host", "installs"), [("", True), (STORAGE_HOST, True), (HOST, False)])


@PACKAGE_HOSTS
def test_only_a_relative_package_url_gets_the_login(mirror: Mirror, host: str, installs: bool) -> None:
    mirror.package_host = host
    assert (mirror.run("check", expected=None).code == 0) is installs
    assert mirror.recipients == {HOST}


@PACKAGE_HOSTS
def test_terraform_sends_the_login_to_the_same_urls(mirror: Mirror, host: str, installs: bool) -> None:
    mirror.package_host = host
    environment = {**mirror.project.lockwarden.environment, "TF_CLI_CONFIG_FILE": str(mirror.config)}
    result = subprocess.run(
        [require_terraform(), "init"],
        cwd=mirror.project.directory,
        env=environment | {"CHECKPOINT_DISABLE": "1"},
        capture_output=True,
        timeout=COMMAND_TIMEOUT,
        check=False,
    )
    assert (result.returncode == 0) is installs, result.stderr
    assert mirror.recipients == {HOST}
