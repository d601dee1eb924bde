"""Message text, ours or a server's, does not affect codes, exit codes, result counts or SARIF fingerprints."""

import itertools
import json
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from builders.three_providers import HOST, MIRROR, ThreeProviders
from end_to_end.support.commands import scrambled
from servers.https import HttpsServer
from servers.installed import COMMAND_TIMEOUT, Lockwarden

from lockwarden.demo.world import Response

NO_RETRIES = {"TF_REGISTRY_DISCOVERY_RETRY": "0", "TF_PROVIDER_DOWNLOAD_RETRY": "0"}
UNKNOWN_H1 = "h1:" + "A" * 43 + "="
UNKNOWN_ZH = "zh:" + "a" * 64
CHECK = ("check", "--recursive", ".", *(f"--report={name}:report.{name}" for name in ("sarif", "junit", "json")))


def write_lock_file(directory: Path, *names: str, version: str = "1.4.0", hash_: str = UNKNOWN_H1) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    body = f'{{\n  version = "{version}"\n  hashes = [\n    "{hash_}",\n  ]\n}}\n'
    (directory / ".terraform.lock.hcl").write_text("\n".join(f'provider "{HOST}/acme/{name}" {body}' for name in names))


@pytest.fixture
def project(tmp_path: Path) -> Path:
    root = tmp_path / "project"
    write_lock_file(root / "app", "one", "two")
    write_lock_file(root / "network", "three")
    return root


def serve_errors(
    server: HttpsServer, providers: ThreeProviders, statuses: Mapping[str, int], request_ids: Iterator[int]
) -> None:
    """Serve the providers, but fail the paths that end with a key of `statuses`."""
    world = providers.world()

    def respond(host: str, path: str, headers: Mapping[str, str]) -> Response:
        for suffix, status in statuses.items():
            if path.endswith(suffix):
                body = json.dumps({"errors": [f"denied, request {next(request_ids)}"]}).encode()
                return Response(status=status, headers=(("Content-Type", "application/json"),), body=body)
        return world.respond(host, path)

    server.serve(respond)


def read_results(project: Path) -> dict[str, Any]:
    """Read the parts of the reports that tools depend on, and delete the reports."""
    (run,) = json.loads((project / "report.sarif").read_text())["runs"]
    objects: list[dict[str, Any]] = []
    json.loads((project / "report.json").read_text(), object_hook=objects.append)
    junit = ET.fromstring((project / "report.junit").read_text())
    for report in project.glob("report.*"):
        report.unlink()
    return {
        "codes": Counter(result["ruleId"] for result in run["results"]),
        "sarif": [(result["level"], result["locations"], result["partialFingerprints"]) for result in run["results"]],
        "notifications": len(run["invocations"][0].get("toolExecutionNotifications", ())),
        "json": Counter(
            (key, item[key]) for item in objects for key in ("code", "verdict", "exit_code") if key in item
        ),
        "junit": [(element.tag, element.get("type")) for element in junit.iter()],
    }


def compare_with_scrambled(lockwarden: Lockwarden, project: Path, *options: str, exit_code: int) -> Counter[str]:
    """Assert that scrambling the messages changes no result, and return the SARIF rule IDs."""
    lockwarden.run(*CHECK, *options, folder=project, expected=exit_code, **NO_RETRIES)
    expected = read_results(project)
    process = subprocess.run(
        [sys.executable, "-P", scrambled.__file__, *CHECK, *options],
        cwd=project,
        env={**lockwarden.environment, **NO_RETRIES, "XDG_CACHE_HOME": str(project.parent / "empty-cache")},
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
        check=False,
    )
    assert process.returncode == exit_code, process.stdout + process.stderr
    assert scrambled.MARKER in (project / "report.sarif").read_text()
    assert read_results(project) == expected
    return Counter(expected["codes"])


@pytest.mark.parametrize(
    ("suffix", "options"),
    [
        (".zip", ()),
        ("/versions", ()),
        (".zip", ("--source", MIRROR)),
    ],
)
def test_rewording_preserves_grouped_failures(
    suffix: str,
    options: tuple[str, ...],
    lockwarden: Lockwarden,
    https_server: HttpsServer,
    three_providers: ThreeProviders,
    project: Path,
) -> None:
    serve_errors(https_server, three_providers, {suffix: 503}, itertools.repeat(1))
    assert compare_with_scrambled(lockwarden, project, *options, exit_code=3)["http-status"] == 1


def test_rewording_preserves_syntax_errors_and_offline_results(lockwarden: Lockwarden, project: Path) -> None:
    (project / ".terraform.lock.hcl").write_text(
        f'provider "{HOST}/acme/one" {{\n  version = "1.4.0"\n  version = "1.4.0"\n}}\n'
    )
    codes = compare_with_scrambled(lockwarden, project, "--offline", exit_code=2)
    assert (codes["attribute-redefined"], codes["unchecked"]) == (1, 3)


@pytest.mark.usefixtures("served")
def test_rewording_preserves_verdicts_and_changes(lockwarden: Lockwarden, project: Path) -> None:
    write_lock_file(project / "network", "three", version="1.5.0")
    git = ("git", "-c", "user.name=Test", "-c", "user.email=test@example.test")
    for arguments in (("init", "-q"), ("add", "."), ("commit", "-qm", "Lock providers")):
        subprocess.run([*git, *arguments], cwd=project, env=lockwarden.environment, check=True)
    write_lock_file(project / "network", "three", hash_=UNKNOWN_ZH)
    codes = compare_with_scrambled(lockwarden, project, "--base", "HEAD", exit_code=1)
    assert {"disowned", "unexplained", "change-version-down"} <= codes.keys()


@pytest.mark.parametrize(("suffix", "status"), [("/versions", 403), ("SHA256SUMS", 503), (".zip", 403)])
def test_request_ids_in_server_errors_do_not_split_a_failure(
    suffix: str,
    status: int,
    lockwarden: Lockwarden,
    https_server: HttpsServer,
    three_providers: ThreeProviders,
    project: Path,
) -> None:
    results = []
    for request_ids in (itertools.repeat(1), itertools.count(2)):
        serve_errors(https_server, three_providers, {suffix: status}, request_ids)
        output = lockwarden.run(*CHECK, folder=project, expected=3, **NO_RETRIES).out
        assert output.count("denied, request") == 1
        results.append(read_results(project))
    assert results[0] == results[1]
    assert results[0]["codes"].total() == 1


@pytest.mark.parametrize(
    ("statuses", "count"),
    [({"one/versions": 429, "/versions": 503}, 2), ({"linux_amd64.zip": 404}, 3)],
    ids=["different statuses", "missing packages"],
)
def test_different_failures_are_reported_separately(
    statuses: dict[str, int],
    count: int,
    lockwarden: Lockwarden,
    https_server: HttpsServer,
    three_providers: ThreeProviders,
    project: Path,
) -> None:
    serve_errors(https_server, three_providers, statuses, itertools.repeat(1))
    lockwarden.run(*CHECK, folder=project, expected=3, **NO_RETRIES)
    assert read_results(project)["codes"]["http-status"] == count
