"""LOCKWARDEN_LOG records what a bug report needs, and no secret."""

import re
import stat
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.modules.remote_modules import MODULE_HOST, render_call
from end_to_end.support.repositories.fix_project import PLANTED_H1, Project
from end_to_end.support.tui.live_review import LiveRepository
from fakes.driver import Driver
from servers.https import make_world_handler

from lockwarden.core import __version__
from lockwarden.core.system.log import LOG, write_log
from lockwarden.demo.world import Response

REGISTRY = "registry.terraform.io"
PATH_TOKEN = "x7Kq2mZ9pLw4Rt8v"
SECRETS = (
    "token-in-variable",
    "token-in-file",
    "ci-token",
    "proxy-password",
    "signed-query",
    "helper-argument",
    "url-password",
    PATH_TOKEN,
)
SIGNED_PATH = f"/{PATH_TOKEN}/signed.zip?X-Amz-Signature=signed-query&Expires=signed-query"


@pytest.fixture
def log(project: Project, tmp_path: Path) -> Path:
    """Put a secret into every place that can hold one, and return the path of the log."""
    old, origin = project.releases["old"], make_world_handler(project.publish("old"))

    def respond(host, path, headers) -> Response:
        if path == old.package_path(LINUX):
            return Response.from_status(302, headers=(("Location", f"https://{host}{SIGNED_PATH}"),))
        if path.startswith(f"/{PATH_TOKEN}/signed.zip"):
            return Response.from_bytes(old.packages[LINUX].archive)
        return origin(host, path, headers)

    project.server.serve(respond)
    settings = tmp_path / "terraformrc"
    settings.write_text(f'credentials "{REGISTRY}" {{\n  token = "token-in-file"\n}}\n')
    environment = project.lockwarden.environment
    environment["HTTPS_PROXY"] = environment["HTTPS_PROXY"].replace("://", "://user:proxy-password@")
    environment["TF_CLI_CONFIG_FILE"] = str(settings)
    environment["TF_TOKEN_other_example_test"] = "token-in-variable"
    environment["GITHUB_TOKEN"] = "ci-token"
    environment["LOCKWARDEN_LOG"] = str(tmp_path / "lockwarden.log")
    return tmp_path / "lockwarden.log"


def read_log(log: Path) -> str:
    text = log.read_text()
    assert [secret for secret in SECRETS if secret in text] == []
    return text


def test_log_has_versions_requests_processes_and_cache_decisions(project: Project, log: Path) -> None:
    project.commit()
    # An in-process command would reuse the gpg results of earlier tests.
    arguments = ("check", "--base", "HEAD", "--platform", LINUX, "--platform=auto")
    project.lockwarden.run_subprocess(*arguments, folder=project.directory, expected=0)
    first = read_log(log)
    assert f"lockwarden {__version__}, Python 3." in first
    assert len(re.findall(r"GET https://\S+ \d{3} after \d+ ms", first)) == len(project.server.journal.requests)
    assert "/signed.zip 200" in first
    assert re.search(r"starting \S*git .*rev-parse", first)
    assert re.search(r"starting \S*gpg ", first)
    assert "not cached" in first
    assert re.search(r"git version \d", first)
    assert re.search(r"gpg \(GnuPG\S*\) \d", first)
    assert re.search(r"proxies: .*https http://\S+@127\.0\.0\.1:\d+", first)
    assert first.count("client terraform, source direct") == 1
    assert first.endswith("exit code 0\n")
    assert stat.S_IMODE(log.stat().st_mode) == 0o600

    project.check()
    assert "found in the cache" in read_log(log).removeprefix(first)


def test_failed_request_and_credentials_helper_reveal_nothing(project: Project, log: Path, tmp_path: Path) -> None:
    helper = tmp_path / "home/.terraform.d/plugins/terraform-credentials-vault"
    helper.parent.mkdir(parents=True, exist_ok=True)
    helper.write_text("#!/bin/sh\necho '{}'\n")
    helper.chmod(0o755)
    (tmp_path / "terraformrc").write_text('credentials_helper "vault" {\n  args = ["helper-argument"]\n}\n')
    project.lockwarden.environment.update(HOME=str(tmp_path / "home"), HTTPS_PROXY="user:proxy-password@127.0.0.1:1")
    project.check(expected=3)
    text = read_log(log)
    assert f"starting {helper} in" in text
    assert re.search(r"GET https://\S+ failed after", text)


def test_crash_logs_its_traceback_and_names_the_log(project: Project, log: Path, monkeypatch) -> None:
    def crash(*_, **__):
        secrets = f"ci-token token-in-file token-in-variable proxy-password https://a:url-password@a.test{SIGNED_PATH}"
        raise RuntimeError(f"{secrets}\n2026 forged \x1b[2J")

    monkeypatch.setattr("lockwarden.core.sources.http.exchanges.filter_headers", crash)
    assert str(log) in project.check(expected=2).err
    text = read_log(log)
    assert "in run_check" in text
    assert "RuntimeError" in text
    assert "\n2026 forged" not in text
    assert "\x1b" not in text

    del project.lockwarden.environment["LOCKWARDEN_LOG"]
    assert "LOCKWARDEN_LOG=" in project.check(expected=2).err


def test_tui_logs_requests_and_errors(project: Project, log: Path) -> None:
    async def scenario(d: Driver) -> None:
        async def crash() -> None:
            raise RuntimeError("token-in-variable")

        d.app.run_worker(crash(), exit_on_error=False)
        await d.until_shown("Internal error", "LOCKWARDEN_LOG")

    with write_log(project.lockwarden.environment):
        repository = LiveRepository.create(project, "old")
        for lock_file in project.directory.rglob(project.lock_file.name):
            lock_file.write_text(project.render("old", PLANTED_H1))
        repository.open(scenario)
    text = read_log(log)
    assert "GET https://" in text
    assert "in crash" in text
    assert "error[unexplained]" in text


def test_log_is_not_written_through_a_symlink(project: Project, log: Path) -> None:
    before = project.lock_file.read_text()
    log.symlink_to(project.lock_file)
    assert "LOCKWARDEN_LOG" in project.check(expected=2).err
    assert project.lock_file.read_text() == before


@pytest.mark.parametrize("names", [("A_TOKEN", "B_TOKEN"), ("B_TOKEN", "A_TOKEN")])
def test_secret_that_starts_with_another_is_hidden_completely(tmp_path: Path, names: tuple[str, str]) -> None:
    environ = {"LOCKWARDEN_LOG": str(tmp_path / "log"), **dict(zip(names, ("sesame", "sesame-remainder"), strict=True))}
    with write_log(environ):
        LOG.info("%s and %s", "sesame-remainder", "sesame")
    assert (tmp_path / "log").read_text().endswith(": (secret) and (secret)\n")


@pytest.mark.parametrize(
    "source",
    [
        "https://ada:url-password'x@mirror.example.test/",
        "https://ada@example.test:url-password#x@mirror.example.test/",
        "https://ada:x<url-password@mirror.example.test/",
        "https://ada:x y/url-password@mirror.example.test/",
        "https://url-password'?x@mirror.example.test/",
        "oci://ada:url-password/x@oci.example.test/{namespace}/{type}",
        "ada:url-password@mirror.example.test/",
        f"https://mirror.example.test/{PATH_TOKEN}",
    ],
)
def test_rejected_source_reveals_no_password(project: Project, log: Path, source: str) -> None:
    result = project.lockwarden.run_subprocess("check", f"--source={source}", folder=project.directory, expected=2)
    assert "mirror.example.test" in read_log(log) or "oci.example.test" in read_log(log)
    assert [secret for secret in SECRETS if secret in result.err] == []


@pytest.mark.parametrize("output_format", ["text", "json"])
def test_token_in_the_path_of_a_mirror_is_hidden(project: Project, log: Path, tmp_path: Path, output_format) -> None:
    world = project.publish("old", mirrored=["old"])

    def respond(host, path, _) -> Response:
        if not path.startswith(f"/{PATH_TOKEN}/"):
            return Response.from_status(403)
        return world.respond(host, path.removeprefix(f"/{PATH_TOKEN}"))

    project.server.serve(respond)
    mirror = f'network_mirror {{\n url = "https://mirror.example.test/{PATH_TOKEN}/"\n }}'
    (tmp_path / "terraformrc").write_text(f"provider_installation {{\n {mirror}\n}}\n")
    result = project.check("-v", f"--format={output_format}", expected=None)
    assert f"https://mirror.example.test/REDACTED/{REGISTRY}/acme/widget/1.0.0.json 200" in read_log(log)
    assert "mirror.example.test/REDACTED/" in result.out
    assert PATH_TOKEN not in result.out + result.err


@pytest.mark.parametrize(
    "location", [f"https://{MODULE_HOST}/{PATH_TOKEN}/net.zip", f"git::https://{MODULE_HOST}/{PATH_TOKEN}/net.git"]
)
def test_token_in_the_path_of_a_module_download_is_hidden(project: Project, log: Path, location: str) -> None:
    page = Response(status=204, headers=(("X-Terraform-Get", location),))
    project.publish("old", sites=[(MODULE_HOST, {"/net": page})])
    project.require("", render_call(f"https://{MODULE_HOST}/net"))
    result = project.check("--modules", "-v", expected=None)
    assert f"{MODULE_HOST}/REDACTED/net." in read_log(log)
    assert f"{MODULE_HOST}/REDACTED/net." in result.out
    assert PATH_TOKEN not in result.out + result.err
