"""A reader who has only the log can name the cause of a failure."""

import re
from pathlib import Path

import pytest
from builders.versioned_releases import LINUX
from end_to_end.support.modules.remote_modules import GIT_MODULE, MODULE_HOST, render_call
from end_to_end.support.repositories.fix_project import Project
from servers.authority import Authority
from servers.https import ConnectionFault, FaultMode
from servers.proxy import run_proxy

from lockwarden.demo.world import Response


def read_failure(project: Project, tmp_path: Path, *arguments: str, **variables: str) -> str:
    """Return the log of a check that does not pass. It must name every code that the report has."""
    log = tmp_path / "lockwarden.log"
    result = project.lockwarden.run(
        "check", "--platform", LINUX, *arguments, folder=project.directory, LOCKWARDEN_LOG=str(log), **variables
    )
    text = log.read_text()
    codes = re.findall(r"^(?:error|warning)\[[\w-]+\]", result.out, re.MULTILINE)
    assert codes
    assert [code for code in codes if code not in text] == []
    assert not text.endswith("exit code 0\n")
    return text


def test_unknown_certificate_authority(project: Project, tmp_path: Path) -> None:
    other = Authority.make(tmp_path).ca_file
    text = read_failure(project, tmp_path, SSL_CERT_FILE=str(other))
    assert "[tls-certificate]" in text
    assert "unable to get local issuer certificate" in text
    assert f"trusted certificates: {other}" in text


def test_proxy_that_refuses_the_host(project: Project, tmp_path: Path) -> None:
    with run_proxy(project.server.address, hosts=()) as proxy:
        text = read_failure(project, tmp_path, HTTPS_PROXY=proxy.url, https_proxy=proxy.url)
    assert "[proxy-refused]" in text
    assert re.search(r"failed after .*ProxyError: 403", text)
    assert f"https {proxy.url}" in text


def test_html_instead_of_json(project: Project, tmp_path: Path) -> None:
    world = project.publish("old")

    def respond(host, path, _) -> Response:
        if path.endswith("/versions"):
            return Response(headers=(("Content-Type", "text/html"),), body=b"<html>Sign in</html>")
        return world.respond(host, path)

    project.server.serve(respond)
    text = read_failure(project, tmp_path)
    assert re.search(r"/versions 200 .*text/html", text)
    assert "[answer-malformed]" in text


def test_truncated_download(project: Project, tmp_path: Path) -> None:
    world = project.publish("old")

    def respond(host, path, _) -> Response:
        if path.endswith(".zip"):
            raise ConnectionFault(FaultMode.CLOSE, response=world.respond(host, path), after=50)
        return world.respond(host, path)

    project.server.serve(respond)
    text = read_failure(project, tmp_path, TF_PROVIDER_DOWNLOAD_RETRY="1")
    size = len(project.releases["old"].packages[LINUX].archive)
    assert re.search(rf"\.zip failed \[short-body\].*received 50 bytes, expected {size}", text)


def test_unknown_signer(project: Project, tmp_path: Path) -> None:
    world, stranger = project.publish("old"), project.releases["old, other key"]
    other = project.publish("old, other key")

    def respond(host, path, _) -> Response:
        if path.endswith(".sig"):
            return other.respond(host, path)
        return world.respond(host, path)

    project.server.serve(respond)
    text = read_failure(project, tmp_path)
    assert re.search(rf"\[signature-unknown-issuer\].*{stranger.offered[0].fingerprint[-16:]}", text)


@pytest.mark.parametrize("option", ["--fetch-modules", "--modules"])
def test_git_server_that_denies_access(project: Project, tmp_path: Path, option: str) -> None:
    project.publish("old", sites=[(MODULE_HOST, {"/net.git/info/refs": Response.from_status(403)})])
    project.require("", render_call(f"{GIT_MODULE}?ref=v1.0.0"))
    assert re.search(rf"git could not list the refs of \S+{MODULE_HOST}.* 403", read_failure(project, tmp_path, option))


def test_ssh_failure_has_the_message_of_ssh_but_no_other_output(project: Project, tmp_path: Path) -> None:
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\necho 'using sesame' >&2\necho 'Host key verification failed.' >&2\nexit 255\n")
    ssh.chmod(0o755)
    project.require("", render_call(f"git::ssh://git@{MODULE_HOST}/net.git"))
    text = read_failure(project, tmp_path, "--fetch-modules", GIT_SSH=str(ssh))
    assert "Host key verification failed" in text
    assert "sesame" not in text
