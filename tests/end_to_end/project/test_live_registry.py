"""`make test-live`, behind a proxy on loopback that reaches no public registry."""

import json
import os
import subprocess
from dataclasses import replace

import pytest
from builders.versioned_releases import DARWIN, LINUX, make_key, make_release
from end_to_end.support.ci.ci_action import ROOT
from end_to_end.support.modules.module_packages import build_zip
from servers.installed import PROGRAM

from lockwarden.core.values import ProblemCode
from lockwarden.demo.releases import build_registry_sites
from lockwarden.demo.world import Response


def run_make(environment, *variables):
    # --old-file keeps make from installing anything again.
    command = ["make", "--old-file=.venv/.installed", "test-live", *variables]
    return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=300)


def test_both_registries_are_queried_despite_a_configured_mirror(program_environment, https_server, tmp_path):
    """The test server has neither the provider nor the module, so both runs fail."""
    configuration = tmp_path / "mirror.tfrc"
    configuration.write_text(
        'provider_installation {\n  network_mirror {\n    url = "https://m.example.test/"\n  }\n}\n'
    )

    result = run_make(program_environment(TF_CLI_CONFIG_FILE=str(configuration)))

    assert result.returncode != 0
    assert {request.host for request in https_server.journal.requests} == {
        "registry.terraform.io",
        "registry.opentofu.org",
    }


@pytest.mark.parametrize("failing", ["terraform", "opentofu", "neither"])
def test_one_failure_fails_the_target_after_both_have_run(program_environment, tmp_path, failing):
    log, program = tmp_path / "log", tmp_path / "programs/lockwarden"
    program.parent.mkdir()
    program.write_text(f'#!/bin/sh\necho "$3" >>"{log}"\necho {{}} >report.json\ntest "$3" != {failing}\n')
    program.chmod(0o755)

    result = run_make(program_environment(), f"BIN={program.parent}")

    assert (result.returncode == 0) == (failing == "neither")
    assert set(log.read_text().split()) == {"terraform", "opentofu"}


HOSTS = {"terraform": "registry.terraform.io", "opentofu": "registry.opentofu.org"}
MODULE = "/m/cloudposse/label/null"


@pytest.fixture(scope="module")
def key(key_maker):
    return make_key(key_maker, "official")


@pytest.fixture
def run_script(project, key_maker, key, tmp_path):
    """Serve the script's provider and module with one fault, and run the script."""

    def run(client, fault="", **variables):
        host = HOSTS[client]
        release = make_release(key_maker, key, f"{host}/hashicorp/random", "3.7.2")
        other = make_release(key_maker, key, release.address, "3.7.2", platforms=[LINUX])
        broken = {
            "no key": replace(release, offered=()),
            "bad signature": replace(release, signature=other.signature),
            "no Mac": other,
        }
        parts = build_registry_sites((broken.get(fault, release),))
        site = {path: response for _, part in parts for path, response in part.items()}

        dates = [
            {"type": "provider-versions", "attributes": {"version": "3.7.2", "published-at": "2025-04-01T00:00:00Z"}}
        ]
        module = {"unreadable module": b'module "child" {\n  source = lower("X")\n}\n'}.get(fault, b"")
        discovery = json.loads(site["/.well-known/terraform.json"].body) | {"modules.v1": "/m/"}
        site = site | {
            "/.well-known/terraform.json": Response.from_json(discovery),
            "/v2/providers/hashicorp/random": Response.from_json({"included": {"no date": []}.get(fault, dates)}),
            f"{MODULE}/versions": Response.from_json({"modules": [{"versions": [{"version": "0.25.0"}]}]}),
            f"{MODULE}/0.25.0/download": Response(
                status=204, headers=(("X-Terraform-Get", f"https://{host}/label.zip"),)
            ),
            "/label.zip": Response.from_bytes(build_zip({"main.tf": module})),
        }
        if fault == "no module":
            del site["/label.zip"]
        if fault == "other package":
            (path,) = (path for path in site if path.endswith(f"{DARWIN}.zip"))
            site[path] = Response.from_bytes(release.packages[LINUX].archive)
        project.publish(sites=[(host, site)])

        # No test can sign with the real official keys.
        if fault != "other signer":
            (tmp_path / "sitecustomize.py").write_text(
                "from lockwarden.core.authentication.keys.official import OFFICIAL_KEYS, OfficialKey\n"
                f"OFFICIAL_KEYS.update(dict.fromkeys(OFFICIAL_KEYS, OfficialKey('Test', '{key.fingerprint}')))\n"
            )
        environment = {**project.lockwarden.environment, "PYTHONPATH": str(tmp_path), **variables}
        environment["PATH"] = f"{PROGRAM.parent}{os.pathsep}{environment['PATH']}"
        command = ["sh", ROOT / "scripts/live_registry.sh", client]
        return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300)

    return run


@pytest.mark.parametrize(("client", "log"), [("terraform", "live.log"), ("opentofu", "{top}/live.log")])
def test_honest_registry_passes_and_the_log_is_kept(run_script, tmp_path, client, log):
    result = run_script(client, LOCKWARDEN_LOG=log.format(top=tmp_path))
    assert result.returncode == 0, result.stdout + result.stderr
    assert HOSTS[client] in (tmp_path / "live.log").read_text()


@pytest.mark.parametrize(
    ("client", "fault", "cause"),
    [
        ("opentofu", "no key", "accepted signature"),
        ("terraform", "no key", "no signing key"),
        ("opentofu", "bad signature", "accepted signature"),
        ("terraform", "other signer", "official key"),
        ("opentofu", "other signer", "official key"),
        ("terraform", "no date", "release date"),
        ("terraform", "no Mac", DARWIN),
        ("terraform", "other package", "checksum mismatch"),
        ("terraform", "no module", "label.zip"),
        ("terraform", "unreadable module", "cloudposse/label/null"),
    ],
)
def test_each_fault_of_a_registry_fails_the_script(run_script, client, fault, cause):
    result = run_script(client, fault)
    assert result.returncode in {1, 3}, result.stdout + result.stderr
    assert cause in result.stdout  # The refusals of `fix` share their codes.


def test_passing_check_of_a_partly_read_root_fails_the_target(program_environment, tmp_path):
    """The real `fix` refuses such a root first, so only a stand-in reaches the script's search of the report."""
    program = tmp_path / "programs/lockwarden"
    program.parent.mkdir()
    program.write_text(f"#!/bin/sh\necho '\"{ProblemCode.REQUIREMENTS_INCOMPLETE}\"' >report.json\n")
    program.chmod(0o755)
    result = run_make(program_environment(), f"BIN={program.parent}")
    assert result.returncode != 0
    assert ProblemCode.REQUIREMENTS_INCOMPLETE in result.stdout
