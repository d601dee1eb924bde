"""Let the real client judge the bot recipe after a module drops a provider that the state still needs."""

import json
import re
import shlex
from pathlib import Path

from builders.versioned_releases import render_configuration, render_header
from end_to_end.support.ci.ci_action import ROOT
from end_to_end.support.modules.remote_modules import REGISTRY_MODULE, build_module_site, render_call
from end_to_end.support.repositories.fix_project import Project, require_widget
from fakes.git_commands import git
from servers.terraform import Workspace

GADGET = "registry.terraform.io/acme/gadget"
VERSIONS = {
    "1.0.0": {"main.tf": render_configuration({"acme/widget": "", "acme/gadget": ""})},
    "2.0.0": {"main.tf": require_widget()},
}


def write_state(path: Path, *providers: str) -> None:
    resources = [
        {
            "module": "module.net",
            "mode": "managed",
            "type": "gadget_item",
            "name": "a",
            "provider": f'provider["{provider}"]',
            "instances": [{"schema_version": 0, "attributes": {"id": "a"}}],
        }
        for provider in providers
    ]
    path.write_text(json.dumps({"version": 4, "terraform_version": "1.5.0", "serial": 1, "resources": resources}))


def test_root_initialises_after_the_recipe_and_after_a_later_prune(project: Project, tmp_path: Path) -> None:
    project.publish("old", "old gadget", sites=[build_module_site(VERSIONS, tmp_path / "net")])
    environment = project.lockwarden.environment
    environment = {**environment, "GIT_SSL_CAINFO": environment["SSL_CERT_FILE"], "TF_DATA_DIR": str(tmp_path / "data")}
    workspace = Workspace.make(project.directory, environment, {})
    state = tmp_path / "state.json"
    write_state(state, GADGET)
    backend = f'terraform {{\n  backend "local" {{\n    path = "{state}"\n  }}\n}}\n'
    project.lock_file.write_text(project.render("old gadget") + project.render("old").removeprefix(render_header()))
    project.write({"main.tf": backend + render_call(REGISTRY_MODULE, "1.0.0")})
    project.commit()
    git(project.directory, "update-ref", "refs/remotes/origin/main", "HEAD")

    project.write({"main.tf": backend + render_call(REGISTRY_MODULE, "2.0.0")})
    commands = re.findall(
        r'(?:^|\[")lockwarden ((?:fix|check) [^"\n]+)', (ROOT / "docs/renovate.md").read_text(), re.MULTILINE
    )
    assert len(commands) == 3
    for command in commands:
        project.lockwarden.run(*shlex.split(command), folder=project.directory, expected=0)
    workspace.run("init", "-lockfile=readonly")

    write_state(state)  # As after `apply`.
    project.run("fix", "--prune")
    assert GADGET not in project.lock_file.read_text()
    workspace.run("init", "-lockfile=readonly")
