"""`init --write` never replaces a policy, so it must not write one that an outage has weakened."""

import socket
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, render_entry
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_ZH, Project
from servers.https import make_world_handler

from lockwarden.demo.world import Response

POLICY = ".lockwarden.hcl"
MAC_PACKAGE = f"{DARWIN}.zip"
RATE_LIMIT = Response(status=403, headers=(("Retry-After", "0"),))


def fail_requests(project: Project, part: str, response: Response) -> None:
    healthy = make_world_handler(project.publish("old"))
    project.server.serve(lambda host, path, headers: response if part in path else healthy(host, path, headers))
    project.lockwarden.environment["TF_REGISTRY_DISCOVERY_RETRY"] = "0"


def has_pin(project: Project) -> bool:
    return project.releases["old"].offered[0].fingerprint in (project.directory / POLICY).read_text()


@pytest.mark.parametrize(
    ("part", "response"),
    [
        ("/", Response.from_status(403)),
        ("SHA256SUMS", Response.from_status(503)),
        (MAC_PACKAGE, Response.from_status(503)),
        (MAC_PACKAGE, RATE_LIMIT),
    ],
)
def test_retry_after_an_outage_pins_the_key(project: Project, part: str, response: Response) -> None:
    fail_requests(project, part, response)
    project.run("init", "--write", expected=3)
    assert not (project.directory / POLICY).exists()

    project.publish("old")
    assert "1 key" in project.run("init", "--write").out
    assert has_pin(project)


def test_finding_does_not_hide_an_outage(project: Project) -> None:
    project.lock_file.write_text(project.render("old", PLANTED_ZH))
    fail_requests(project, MAC_PACKAGE, Response.from_status(501))
    project.run("init", "--write", expected=1)
    assert not (project.directory / POLICY).exists()


@pytest.mark.parametrize("status", [403, 404])
def test_one_unavailable_package_is_named(project: Project, status: int) -> None:
    fail_requests(project, MAC_PACKAGE, Response.from_status(status))
    assert DARWIN in project.run("init", "--write", expected=3).err
    assert has_pin(project)


def test_in_house_host_need_not_exist(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    own = project.releases["own"] = replace(project.releases["linux only"], address="tf.corp.test/corp/widget")
    project.publish("old", mirrored=["old", "own"])
    project.lock_file.write_text(project.render("old") + render_entry(own, [own.packages[LINUX].h1]))
    look_up = socket.getaddrinfo

    def resolve(host, *arguments, **options):
        if host in {"tf.corp.test", b"tf.corp.test"}:
            raise socket.gaierror(failure, "lookup failed")
        return look_up(host, *arguments, **options)

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    project.lockwarden.environment["NO_PROXY"] = own.host

    failure = socket.EAI_AGAIN
    project.run("init", "--write", "--with-origin", "--source", MIRROR_URL, expected=3)
    assert not (project.directory / POLICY).exists()

    failure = socket.EAI_NONAME
    result = project.run("init", "--write", "--with-origin", "--source", MIRROR_URL, "--platform", DARWIN, expected=3)
    assert own.host in result.err
    assert has_pin(project)
    project.check("--source", MIRROR_URL, "--no-config")


def test_policy_without_a_pin_says_why(project: Project) -> None:
    project.publish(mirrored=["old"])
    assert "not queried" in project.run("init", "--write", "--source", MIRROR_URL, expected=None).out
