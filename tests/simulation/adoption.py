"""Create a team's servers and repository, and adopt Lockwarden as docs/adopt.md describes."""

import re
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from builders.versioned_releases import LOCK_FILE, render_configuration
from servers.authority import NAMES, Authority
from servers.environment import environment
from servers.https import run_server
from servers.installed import Lockwarden
from servers.proxy import run_proxy
from servers.socket_bypass import ServerRoute, register_route
from servers.terraform import render_mirror_config

from lockwarden.demo.keys import KeyMaker
from simulation.clients import ModelClient, RealClient
from simulation.files import CLONE, GADGET, POLICY, REMOTE_MODULE, WIDGET, join
from simulation.outside import MIRROR_HOST, PRIVATE_HOST, TOKEN, TOKEN_VARIABLE, Outside
from simulation.repository import Repository
from simulation.setups import TEAM_PLATFORMS, SetUp
from simulation.team import Team

VAULT = f"{PRIVATE_HOST}/corp/vault"
_SAVED_ORIGIN = 'sources {\n  providers = ["*/*/*"]\n  with_origin = true\n}\n'
_LOCK_FILES_REQUIRED = re.compile(r"^ *lock_file *= true\n", re.MULTILINE)


@contextmanager
def start_team(setup: SetUp, *, uses_real_client: bool) -> Iterator[Team]:
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="team-"))).resolve()
        for name in ("home", "mirror"):
            (directory / name).mkdir()
        outside = Outside(stack.enter_context(KeyMaker()), directory / "mirror")
        authority = Authority.make(directory)
        server = stack.enter_context(run_server(outside.respond, context=authority.server_context))
        proxy = stack.enter_context(run_proxy(server.address, hosts=NAMES))
        stack.enter_context(register_route(ServerRoute(proxy=proxy, server=server, ca_file=str(authority.ca_file))))

        extra = {TOKEN_VARIABLE: TOKEN}
        variables = environment(directory / "home", proxy_url=proxy.url, ca_file=authority.ca_file, extra=extra)
        Path(variables["TF_CLI_CONFIG_FILE"]).write_text(_render_cli_configuration(setup, outside))
        client = model = ModelClient(setup, outside)
        if uses_real_client and (program := shutil.which(setup.client)):
            client = RealClient(program, directory / "checkout", variables)
        lockwarden = Lockwarden(environment=variables, temporary=directory)
        yield Team(setup, Repository(setup, directory), outside, lockwarden, model, client)


def _render_cli_configuration(setup: SetUp, outside: Outside) -> str:
    if setup.has_network_mirror:
        return render_mirror_config("network_mirror", f"https://{MIRROR_HOST}/")
    if setup.has_mirror:
        return render_mirror_config("filesystem_mirror", str(outside.mirror))
    return ""


def release(team: Team, source: str, version: str) -> None:
    """Publish a release. The mirror copies it at once."""
    team.outside.publish(team.setup.qualify(source), version)
    team.outside.copy_to_mirror(team.setup.qualify(source), version)


def write_root(team: Team, root: str, constraints: dict[str, str], *, has_backend: bool = True) -> None:
    """Each root has a state file and some content of its own."""
    name = root.rpartition("/")[2].replace(".", "top")
    content = "".join(f'output "{name}_{part}" {{\n  value = "the {part} of {name}"\n}}\n' for part in ("id", "url"))
    backend = f'terraform {{\n  backend "local" {{\n    path = "{name}.tfstate"\n  }}\n}}\n'
    if not has_backend:
        team.write(f"{root}/main.tf", f"# Uses {name}.tfstate.\n" + render_configuration(constraints) + content)
    elif team.setup.layout == "Terragrunt units":
        team.write(f"modules/{name}/main.tf", render_configuration(constraints) + content)
        source = f'terraform {{\n  source = "../../modules/{name}"\n}}\n'
        settings = f'terraform_binary = "{team.setup.client}"\ninputs = {{ state = "{name}.tfstate" }}\n'
        team.write(f"{root}/terragrunt.hcl", source + settings)
    elif team.setup.layout == "shared module":
        own = {source: constraint for source, constraint in constraints.items() if source != WIDGET}
        call = 'module "shared" {\n  source = "../../modules/shared"\n}\n'
        team.write(f"{root}/main.tf", backend + render_configuration(own) + call + content)
    else:
        team.write(join(root, "main.tf"), backend + render_configuration(constraints) + content)


def adopt(team: Team) -> None:
    setup = team.setup
    for source, version in ((WIDGET, "1.0.0"), (WIDGET, "1.1.0"), (GADGET, "1.0.0"), (VAULT, "1.0.0")):
        release(team, source, version)
    _write_roots(team)

    if setup.has_mirror and setup.queries_origin:
        team.options = ["--with-origin"]
    steps = [("fix",), ("lock", *(f"--platform={platform}" for platform in TEAM_PLATFORMS))]
    if setup.policy != "no policy":
        steps.append(("init", "--write"))
    for step in steps:
        run = team.run(*step, *team.all_roots, *team.options)
        assert run.code == 0, run.text
    if setup.policy != "no policy" and team.options:
        team.append(POLICY, _SAVED_ORIGIN)
        team.options = []
    if setup.policy != "no policy":
        without_setting, count = _LOCK_FILES_REQUIRED.subn("", (team.top / POLICY).read_text())
        assert count == 1, "every root has a lock file, so `lockwarden init` must require one"
        # The other teams delete the setting, so that the warnings about a missing lock file are tested too.
        if setup.policy != "lock files required":
            team.write(POLICY, without_setting)
    if setup.policy == "nested policies":
        shutil.copy(team.top / POLICY, team.top / "prod")
    if setup.layout == "ignored clone":
        _add_ignored_clone(team)

    team.repository.publish()
    if setup.layout == "ignored clone":
        shutil.copytree(team.top / CLONE, team.repository.ci_top / CLONE)
    team.main = team.read()
    release(team, WIDGET, "1.2.0")


def _write_roots(team: Team) -> None:
    private = {VAULT: ">= 1.0.0"} if team.setup.registries == "private registry" else {}
    roots = {"dev/app": {WIDGET: ">= 1.0.0"}, "prod/web": {WIDGET: "~> 1.0", **private}}
    if team.setup.layout == "top is a root":
        roots["."] = {WIDGET: ">= 1.0.0"}
    if team.setup.layout == "shared module":
        team.write("modules/shared/main.tf", render_configuration({WIDGET: ">= 1.0.0"}))
    for root, constraints in roots.items():
        write_root(team, root, constraints)
        if team.setup.layout == "remote module" and root == "prod/web":
            team.append(
                f"{root}/main.tf", f'module "network" {{\n  source  = "{REMOTE_MODULE}"\n  version = "1.0.0"\n}}\n'
            )
        team.write(join(root, LOCK_FILE), team.client.upgrade(team.read(), root))


def _add_ignored_clone(team: Team) -> None:
    """A scanner has downloaded a module whose example has a lock file."""
    clone = team.top / CLONE / "network"
    shutil.copytree(team.top / "dev/app", clone / "example")
    for command in (("init", "--initial-branch=trunk"), ("add", "--all"), ("commit", "--message=Release")):
        team.git("-C", str(clone), *command)
    team.write(".gitignore", f"{CLONE}/\n")
