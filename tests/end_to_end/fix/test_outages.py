"""`edits.outage` tells an unavailable source from a lasting problem."""

import json

import pytest
from builders.versioned_releases import LOCK_FILE, render_configuration
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, configure
from end_to_end.support.modules.remote_modules import MODULE_HOST, render_call
from end_to_end.support.registries.incidents import POLICY, pin
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import Project, render_rule

from lockwarden.core.audit.modules.fetch.git_failures import describe_git_failure
from lockwarden.core.workspace.git.process import GitOutput
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

STATUSES = [401, 404, 429, 503]


def reports_outage(project: Project, expected: int | None = None) -> bool:
    result = project.run("upgrade", "--all", "--fetch-modules", "--format=json", expected=expected)
    return json.loads(result.out)["edits"]["outage"]


@pytest.mark.parametrize("status", [403, *STATUSES])
@pytest.mark.parametrize("pattern", ["/versions", "1.0.0/SHA256SUMS$", "_1.1.0_darwin"])
def test_registry(project: Project, pattern: str, status: int) -> None:
    fail_requests(project, project.publish("old", "new"), pattern, status)
    assert reports_outage(project) is (status != 404)


@pytest.mark.parametrize("status", [403, *STATUSES])
def test_module(project: Project, status: int) -> None:
    project.require("", render_call(f"https://{MODULE_HOST}/net.zip"))
    fail_requests(project, project.publish("old", "new"), MODULE_HOST, status)
    assert reports_outage(project, expected=3) is (status in (401, 429, 503))


@pytest.mark.parametrize("status", STATUSES)
def test_mirror(project: Project, status: int) -> None:
    configure(project, NETWORK_MIRROR)
    fail_requests(project, project.publish(mirrored=["old", "new"]), "1.1.0.json", status)
    assert reports_outage(project) is (status != 404)


@pytest.mark.parametrize("status", STATUSES)
def test_release_date(project: Project, status: int) -> None:
    project.write({".lockwarden.hcl": render_rule("require", "min_age_days = 1")})
    fail_requests(project, project.publish("old", "new"), "/v2/", status)
    assert reports_outage(project) is (status != 404)


@pytest.mark.parametrize(("release", "code"), [("new", 0), ("new, other key", 1)])
def test_available_registry(project: Project, release: str, code: int) -> None:
    project.publish("old", release)
    assert reports_outage(project, expected=code) is False


@pytest.mark.parametrize(
    ("message", "is_outage"),
    [
        ("Could not resolve host: git.example.test", True),
        ("Recv failure: Connection reset by peer", True),
        ("The requested URL returned error: 502", True),
        ("unable to access 'https://git.example.test/': Proxy CONNECT aborted", True),
        ("unable to access 'https://git.example.test/': Empty reply from server", True),
        ("unable to access 'https://git.example.test/': HTTP/2 stream 1 was not closed cleanly", True),
        ("unable to access 'https://git.example.test/': CONNECT tunnel failed, response 403", True),
        ("unable to access 'https://git.example.test/': Maximum (20) redirects followed", False),
        ("unable to access 'https://git.example.test/': The requested URL returned error: 403", False),
        ("the remote end hung up unexpectedly", True),
        ("Connection to git.example.test closed by remote host.", True),
        ("RPC failed; HTTP 403 curl 22 The requested URL returned error: 403\nthe remote end hung up", False),
        ("git upload-pack: not our ref 1234\nthe remote end hung up unexpectedly", False),
        ("git@git.example.test: Permission denied (publickey).", True),
        ("Authentication failed for 'https://git.example.test/net/'", True),
        ("repository 'https://git.example.test/net/' not found", False),
        ("couldn't find remote ref v9", False),
    ],
)
def test_git_module(message: str, is_outage: bool) -> None:
    output = GitOutput(exit_code=128, stdout=b"", stderr=f"fatal: {message}")
    assert describe_git_failure(output, "fetch", "", environ={}, ignored=(), scoping_hint="").is_outage is is_outage


@pytest.mark.parametrize(
    ("constraint", "arguments", "version"),
    [
        ("", ("--all", "--fetch-modules"), "1.0.0"),
        ("", ("--all",), "1.1.0"),
        ("", ("acme/widget=1.1.0", "--fetch-modules"), "1.1.0"),
        (">= 1.1", ("--all", "--fetch-modules"), "1.1.0"),
    ],
)
def test_required_module_holds_only_an_optional_upgrade(
    project: Project, constraint: str, arguments, version: str
) -> None:
    project.require(constraint, render_call(f"https://{MODULE_HOST}/net.zip"))
    fail_requests(project, project.publish("old", "new"), MODULE_HOST, 403)
    project.run("upgrade", *arguments, expected=None)
    assert f'= "{version}"' in project.lock_file.read_text()


def test_repository_name_does_not_make_its_host_unreachable() -> None:
    message = "fatal: unable to access 'https://git.example.test/certificate/': The requested URL returned error: 403"
    output = GitOutput(exit_code=128, stdout=b"", stderr=message)
    assert not describe_git_failure(output, "fetch", "", environ={}, ignored=(), scoping_hint="").unreachable


@pytest.mark.parametrize("source", [f"https://{MODULE_HOST}/net.zip", f"{MODULE_HOST}/acme/net/cloud"])
def test_rate_limit_of_a_module_host(project: Project, source: str) -> None:
    project.require("", render_call(source))
    limited = Response(status=403, headers=(("Retry-After", "0"),))
    project.publish("old", "new", sites=[(MODULE_HOST, {"/net.zip": limited, "/.well-known/terraform.json": limited})])
    assert reports_outage(project, expected=3) is True


def test_proxy_that_refuses_a_module_host(project: Project) -> None:
    project.require("", render_call("https://blocked.invalid/net.zip"))
    assert reports_outage(project, expected=3) is True


def test_clean_upgrade_does_not_hide_an_unavailable_old_release(project: Project) -> None:
    project.write(
        {
            "gadget/main.tf": render_configuration({"acme/gadget": ""}),
            f"gadget/{LOCK_FILE}": project.render("old gadget"),
        }
    )
    fail_requests(project, project.publish("old", "new", "old gadget", "new gadget"), "gadget/1.0.0/SHA256SUMS$", 403)
    project.write({POLICY: pin(project.releases["new gadget"]).replace("widget", "gadget")})
    report = json.loads(project.run("upgrade", "--all", "-r", "--format=json").out)
    assert report["edits"]["outage"] is True
