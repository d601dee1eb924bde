"""What a bot can quote from `fix` and `upgrade`: a failure's reason on stderr, and links in a pull request's body."""

import subprocess

import pytest
from builders.versioned_releases import make_key, make_release, render_configuration
from end_to_end.support.registries.outages import fail_requests
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project, list_codes
from servers.installed import COMMAND_TIMEOUT, PROGRAM

pytestmark = pytest.mark.for_coverage


def list_reasons(stderr: str) -> list[str]:
    return list_codes(stderr.replace("lockwarden: ", ""))


@pytest.fixture
def refused(project: Project) -> Project:
    project.publish("old", "new, other key")
    project.require("1.1.0")
    return project


@pytest.mark.parametrize("output_format", ["text", "json"])
def test_refusal_is_explained_on_stderr(refused: Project, output_format: str) -> None:
    result = refused.run("fix", f"--format={output_format}", expected=1)
    assert "fix-refused" in list_reasons(result.err)
    assert "acme/widget" in result.err
    assert LOCK_FILE in result.err
    assert "fix-refused" in result.out


def test_incomplete_run_is_explained_on_stderr(project: Project) -> None:
    fail_requests(project, project.publish("old"), "SHA256SUMS", 403)
    result = project.run("fix", expected=3)
    assert list_reasons(result.err)
    assert "403" in result.err


def test_only_the_first_problems_are_repeated(project: Project) -> None:
    project.write({f"root{number}/{LOCK_FILE}": f'provider "bad{number}" {{\n}}\n' for number in range(5)})
    result = project.run("fix", "--recursive", expected=2)
    assert (len(list_codes(result.out)), len(list_reasons(result.err))) == (5, 3)
    assert "2 more" in result.err


def test_success_leaves_stderr_empty(project: Project) -> None:
    project.require("1.1.0")
    assert project.run("fix").err == ""


def test_combined_log_has_the_reason_once(refused: Project) -> None:
    result = subprocess.run(
        [PROGRAM, "fix"],
        cwd=refused.directory,
        env=refused.lockwarden.environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert result.stdout.count("error[fix-refused]") == 1


def test_markdown_links_every_upgrade_while_text_stays_short(project: Project, key_maker, tmp_path) -> None:
    key, names = make_key(key_maker, "linked"), ("archive", "aws", "random", "tls")
    project.releases = {
        f"{name} {version}": make_release(key_maker, key, f"registry.terraform.io/hashicorp/{name}", version)
        for name in names
        for version in ("1.0.0", "1.1.0")
    }
    project.publish(*project.releases)
    for name in names:
        configuration = render_configuration({f"hashicorp/{name}": ""})
        project.write({f"roots/{name}/main.tf": configuration})
        project.write({f"roots/{name}/{LOCK_FILE}": project.render(f"{name} 1.0.0")})
    body, link = tmp_path / "body.md", "/releases/tag/v1.1.0"
    upgrade = ("upgrade", "--all", "--recursive", "--dry-run", "roots")

    assert project.run(*upgrade, f"--report=markdown:{body}").out.count(link) == 0
    assert body.read_text().count(link) == 4
    assert project.run(*upgrade, "--exclude=hashicorp/tls").out.count(link) == 3
