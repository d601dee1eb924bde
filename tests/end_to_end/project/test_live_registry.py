"""`make test-live`, behind a proxy on loopback that reaches no public registry."""

import subprocess

import pytest
from end_to_end.support.ci.ci_action import ROOT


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
