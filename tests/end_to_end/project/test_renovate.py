"""Run the manual's renovate.json with real Renovate and Gitea. `make test-renovate` installs both."""

import json
import re
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from builders.versioned_releases import make_key, make_release, render_configuration
from end_to_end.support.ci.ci_action import ROOT
from end_to_end.support.modules.remote_modules import render_call
from end_to_end.support.registries.incidents import POLICY, get_fingerprint
from end_to_end.support.repositories.fix_project import LOCK_FILE, Project
from fakes.git_commands import git
from servers.gitea import USER, Gitea, running_gitea
from servers.proxy import Proxy
from servers.warm import install_forked_command

from lockwarden.demo.keys import KeyMaker

TOOLS = Path(__file__).parents[3] / "build/renovate"

pytestmark = pytest.mark.needs(TOOLS / ".installed")

PAGE = (ROOT / "docs/renovate.md").read_text(encoding="utf-8")
RECIPE, FOR_LOCAL_MODULES = map(json.loads, re.findall(r"```json\n(.*?)```", PAGE, re.DOTALL))
HOST = "registry.example.test"
REPOSITORY = "infrastructure"
CONSTRAINTS = {
    "shared": "1.0.0",
    "ranged": "~> 1.0",
    "rekeyed": "1.0.0",
    "unconstrained": "",
    "patched": "~> 1.0",
    "narrow": "~> 1.0.0",
    "open": ">= 1.0.0",
}
"""Each provider has a root of the same name, which locks 1.0.0."""
NEW_VERSIONS = {"patched": ["1.0.1"], "narrow": ["1.0.1"], "open": ["1.1.0", "2.0.0"]}
"""The other providers have released 1.1.0."""


@pytest.fixture
def gitea() -> Iterator[Gitea]:
    with running_gitea(Path(TOOLS, "conda/bin/gitea")) as server:
        yield server


def publish_releases(project: Project, key_maker: KeyMaker) -> None:
    publisher, stranger = make_key(key_maker, "maintainer"), make_key(key_maker, "successor")
    project.releases.clear()
    for name in CONSTRAINTS:
        for version in ("1.0.0", *NEW_VERSIONS.get(name, ["1.1.0"])):
            key = publisher
            if (name, version) == ("rekeyed", "1.1.0"):
                key = stranger
            release = make_release(key_maker, key, f"{HOST}/acme/{name}", version)
            project.releases[f"{name} {version}"] = replace(release, download_host="downloads.example.test")
    project.publish(*project.releases)


def push_roots(project: Project, gitea: Gitea, configuration: dict) -> None:
    project.lock_file.unlink()
    (project.directory / "main.tf").unlink()
    files = {"renovate.json": json.dumps(configuration)}
    for name, constraint in CONSTRAINTS.items():
        files[f"{name}/main.tf"] = render_configuration({f"{HOST}/acme/{name}": constraint})
        files[f"{name}/{LOCK_FILE}"] = project.render(f"{name} 1.0.0", constraints=constraint)
    files["shared/modules/net/main.tf"] = files["shared/main.tf"]
    files["shared/net.tf"] = render_call("./modules/net")
    project.write(files)
    project.commit()
    git(project.directory, "remote", "add", "origin", gitea.create_repository(REPOSITORY))
    git(project.directory, "push", "origin", "HEAD:refs/heads/main")
    gitea.wait_for_first_push(REPOSITORY)


def run_renovate(project: Project, gitea: Gitea) -> dict[str, dict]:
    """Return the open pull requests by branch, and fetch those branches."""
    environment = project.lockwarden.environment
    programs = install_forked_command(project.directory.with_name("programs"))
    (command,) = RECIPE["postUpgradeTasks"]["commands"]
    settings = {
        "platform": "gitea",
        "endpoint": gitea.url,
        "token": gitea.token,
        "repositories": [f"{USER}/{REPOSITORY}"],
        "gitAuthor": f"Bot <{USER}@example.test>",
        "allowedCommands": [f"^{command}$"],
        "customEnvVariables": {"SSL_CERT_FILE": environment["SSL_CERT_FILE"]},
        "prHourlyLimit": 0,
        "fetchChangeLogs": "off",
        "osvVulnerabilityAlerts": False,
        "useCloudMetadataServices": False,
    }
    subprocess.run(
        [Path(TOOLS, "conda/bin/node"), Path(TOOLS, "node_modules/.bin/renovate")],
        cwd=environment["HOME"],
        env={
            **environment,
            "PATH": f"{programs}:{environment['PATH']}",
            "LOG_LEVEL": "debug",
            "NO_PROXY": "127.0.0.1",
            "NODE_EXTRA_CA_CERTS": environment["SSL_CERT_FILE"],
            "RENOVATE_CONFIG": json.dumps(settings),
            "RENOVATE_X_IGNORE_RE2": "true",
        },
        stdin=subprocess.DEVNULL,
        check=True,
        timeout=900,
    )
    git(project.directory, "fetch", "origin")
    pull_requests = gitea.request("GET", f"repos/{USER}/{REPOSITORY}/pulls")
    return {item["head"]["ref"].removeprefix("renovate/"): item for item in pull_requests}


def check_pull_request(project: Project, pull_request: dict, expected: int) -> None:
    git(project.directory, "checkout", pull_request["head"]["sha"])
    options = ("--recursive", "--affected-only", "--fetch-known-modules", "--base=refs/remotes/origin/main")
    project.lockwarden.run("check", *options, folder=project.directory, expected=expected)


def assert_refusal_is_explained(gitea: Gitea, pull_request: dict) -> None:
    (comment,) = gitea.request("GET", f"repos/{USER}/{REPOSITORY}/issues/{pull_request['number']}/comments")
    assert re.search(r"error\[[\w-]+\].*acme/rekeyed", comment["body"]), comment["body"]


def test_recipe(project: Project, gitea: Gitea, key_maker: KeyMaker, proxy: Proxy) -> None:
    publish_releases(project, key_maker)
    # Renovate locks the new signer's release itself, which is only a warning without a pin.
    fingerprint = get_fingerprint(project.releases["rekeyed 1.0.0"])
    project.write({POLICY: f'signing_key "{fingerprint}" {{\n  providers = ["{HOST}/acme/*"]\n}}\n'})
    push_roots(project, gitea, RECIPE)

    pull_requests = run_renovate(project, gitea)

    assert not proxy.refused.requests
    for name, version in (("ranged", "1.1.0"), ("patched", "1.0.1"), ("open", "1.1.0")):
        check_pull_request(project, pull_requests[f"{name}-1.x-lockfile"], expected=0)
        assert f'"{version}"' in project.read_lock(name)

    check_pull_request(project, pull_requests["rekeyed-1.x"], expected=1)
    assert_refusal_is_explained(gitea, pull_requests["rekeyed-1.x"])


def test_recipe_for_local_modules(project: Project, gitea: Gitea, key_maker: KeyMaker, proxy: Proxy) -> None:
    publish_releases(project, key_maker)
    push_roots(project, gitea, RECIPE | FOR_LOCAL_MODULES)

    pull_requests = run_renovate(project, gitea)

    assert not proxy.refused.requests
    # As the manual warns, two providers get no update, and `>=` admits a major version.
    assert pull_requests.keys() == {"shared-1.x", "ranged-1.x", "narrow-1.x", "rekeyed-1.x", "open-1.x", "open-2.x"}
    for name, version, constraint in (
        ("shared", "1.1.0", "1.1.0"),
        ("ranged", "1.1.0", "~> 1.1"),
        ("narrow", "1.0.1", "~> 1.0.1"),
        ("open", "2.0.0", ">= 1.1.0"),
    ):
        check_pull_request(project, pull_requests[f"{name}-1.x"], expected=0)
        # Renovate's own lock file would have an h1 for every platform.
        assert project.read_lock(name) == project.render(f"{name} {version}", constraints=constraint)

    check_pull_request(project, pull_requests["rekeyed-1.x"], expected=1)
    assert_refusal_is_explained(gitea, pull_requests["rekeyed-1.x"])
