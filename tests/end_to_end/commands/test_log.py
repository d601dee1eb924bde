"""LOCKWARDEN_LOG records what a bug report needs, and no secret."""

import re
import stat
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX
from end_to_end.fix_project import Project
from end_to_end.live_review import LiveRepository
from fakes.driver import Driver
from servers.https import make_world_handler

from lockwarden.core import __version__
from lockwarden.core.system.log import write_log
from lockwarden.demo.world import Response

REGISTRY = "registry.terraform.io"
SECRETS = (
    "token-in-variable",
    "token-in-file",
    "ci-token",
    "proxy-password",
    "signed-query",
    "helper-argument",
    "url-password",
)
SIGNED_PATH = "/signed.zip?X-Amz-Signature=signed-query&Expires=signed-query"


@pytest.fixture
def log(project: Project, tmp_path: Path) -> Path:
    """Put a secret into every place that can hold one, and return the path of the log."""
    old, origin = project.releases["old"], make_world_handler(project.publish("old"))

    def respond(host, path, headers) -> Response:
        if path == old.package_path(LINUX):
            return Response.from_status(302, headers=(("Location", f"https://{host}{SIGNED_PATH}"),))
        if path.startswith("/signed.zip"):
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

    monkeypatch.setattr("lockwarden.core.http.exchanges.filter_headers", crash)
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
        LiveRepository.create(project, "old").open(scenario)
    text = read_log(log)
    assert "GET https://" in text
    assert "in crash" in text


def test_log_is_not_written_through_a_symlink(project: Project, log: Path) -> None:
    before = project.lock_file.read_text()
    log.symlink_to(project.lock_file)
    assert "LOCKWARDEN_LOG" in project.check(expected=2).err
    assert project.lock_file.read_text() == before
