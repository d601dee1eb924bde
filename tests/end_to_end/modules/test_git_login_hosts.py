"""With a base, a Git login that names no host goes only to the repository's remotes and to the base's module hosts."""

import base64
import json
import os
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from end_to_end.support.modules.remote_modules import (
    GIT_MODULE,
    MODULE_HOST,
    REGISTRY_MODULE,
    build_module_site,
    render_call,
)
from end_to_end.support.repositories.fix_project import Project, require_widget
from fakes.git_commands import git

from lockwarden.demo.world import Response

TOKEN = "sesame-7f3a9c"
AUTHORIZATION = "Basic " + base64.b64encode(f"bot:{TOKEN}".encode()).decode()
NEW_HOST = "git.example.test"
"""Serves the same private repository as the host that the base uses."""
NEW_MODULE = f"git::https://{NEW_HOST}/net.git"
HELPER = f'helper = "!f() {{ echo username=bot; echo password={TOKEN}; }}; f"\n'
HEADER = f"extraHeader = Authorization: {AUTHORIZATION}\n"
ACCOUNT = f"login bot password {TOKEN}\n"
READ, NOT_READ = 1, 3
"""The module forbids the locked version, so `check` fails if it can read the module."""


@dataclass
class Login:
    config: str = ""
    variables: dict[str, str] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)


ASKPASS = Login(variables={"GIT_ASKPASS": "{home}/askpass"})
UNSCOPED = {
    "GIT_ASKPASS": ASKPASS,
    "SSH_ASKPASS": Login(variables={"SSH_ASKPASS": "{home}/askpass"}),
    "core.askPass": Login("[core]\naskPass = {home}/askpass\n"),
    "helper": Login(f"[credential]\n{HELPER}"),
    "helper for any host": Login(f'[credential "https://"]\n{HELPER}'),
    "header": Login(f"[http]\n{HEADER}"),
    "netrc": Login(files={".netrc": f"machine a.test login a password b\nDEFAULT {ACCOUNT}"}),
    "rewrite": Login(f'[url "https://bot:{TOKEN}@"]\ninsteadOf = https://\n'),
    "rewrite without slash": Login(
        f'[url "https://bot:{TOKEN}@{MODULE_HOST}"]\ninsteadOf = https://{MODULE_HOST}\n'
        f'[url "https://bot:{TOKEN}@git.example"]\ninsteadOf = https://git.example\n'
    ),
}
SCOPED = {
    "helper": Login(f'[credential "https://{NEW_HOST}"]\n{HELPER}'),
    "header": Login(f'[http "https://{NEW_HOST}/"]\n{HEADER}'),
    "rewrite": Login(f'[url "https://bot:{TOKEN}@{NEW_HOST}/"]\ninsteadOf = https://{NEW_HOST}/\n'),
    "netrc": Login(files={".netrc": f"machine {NEW_HOST} {ACCOUNT}default login other password other\n"}),
    "store": Login(
        "[credential]\nhelper = store\n",
        files={".git-credentials": f"https://bot:{TOKEN}@{NEW_HOST}\n", ".netrc": "# No default.\n"},
    ),
}


@dataclass
class Setup:
    project: Project
    recipients: set[str]
    """The hosts that received a login."""

    def commit_to_base(self, path: str, text: str) -> None:
        file = self.project.directory / path
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
        self.project.commit()

    def check(self, login: Login, *calls: str, expected: int, base: str = "HEAD") -> str:
        home = self.project.lockwarden.environment["HOME"]
        for name, text in {".gitconfig": login.config, **login.files}.items():
            Path(home, name).write_text(text.replace("{home}", home))
        variables = {name: value.replace("{home}", home) for name, value in login.variables.items()}
        self.project.require("", "".join(calls))
        arguments = ["check", "--fetch-modules", "-v"]
        if base:
            arguments += ["--base", base]
        result = self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected, **variables)
        assert TOKEN not in result.out + result.err
        return " ".join(result.out.split())


def call(source: str, tag: str = "v1.0.0", name: str = "net") -> str:
    return render_call(f"{source}?ref={tag}", name=name)


@pytest.fixture(scope="module")
def module_site(tmp_path_factory):
    versions = {
        "1.0.0": {"main.tf": require_widget(">= 1.1")},
        "2.0.0": {"main.tf": call(NEW_MODULE)},
        "2.1.0": {"main.tf": call(NEW_MODULE) + "# Another commit.\n"},
    }
    return build_module_site(versions, tmp_path_factory.mktemp("modules") / "net.git")[1]


@pytest.fixture
def setup(project: Project, module_site) -> Setup:
    world = project.publish("old", "new", sites=[(MODULE_HOST, module_site), (NEW_HOST, module_site)])
    recipients = set()

    def respond(host: str, path: str, headers) -> Response:
        is_authorized = headers.get("authorization") == AUTHORIZATION
        if is_authorized:
            recipients.add(host)
        if path.startswith("/moved.git/"):
            target = f"https://{NEW_HOST}{path.replace('/moved', '/net')}"
            return Response.from_status(301, headers=(("Location", target),))
        if path.startswith("/renamed.git/"):
            return Response.from_status(301, headers=(("Location", path.replace("/renamed", "/net")),))
        if path.startswith("/hidden.git/") and not is_authorized:
            return Response.from_status(404)
        if path.startswith("/net.git/") and not is_authorized:
            return Response(status=401, headers=(("WWW-Authenticate", 'Basic realm="git"'),))
        return world.respond(host, path.replace("/hidden", "/net"))

    project.server.serve(respond)
    askpass = Path(project.lockwarden.environment["HOME"], "askpass")
    askpass.write_text(f'#!/bin/sh\ncase "$1" in Username*) echo bot ;; *) echo {TOKEN} ;; esac\n')
    askpass.chmod(0o755)
    setup = Setup(project, recipients)
    setup.commit_to_base("other/main.tf", call(GIT_MODULE))
    return setup


@pytest.mark.parametrize("login", UNSCOPED)
def test_unscoped_login_reaches_only_the_host_of_the_base(setup: Setup, login: str) -> None:
    output = setup.check(UNSCOPED[login], call(GIT_MODULE), call(NEW_MODULE, name="new"), expected=READ)
    assert setup.recipients == {MODULE_HOST}
    assert f"If you trust {NEW_HOST}" in output


@pytest.mark.parametrize("login", SCOPED)
def test_scoped_login_reaches_its_host(setup: Setup, login: str) -> None:
    scoped = Login(SCOPED[login].config, ASKPASS.variables, SCOPED[login].files)
    setup.check(scoped, call(NEW_MODULE), expected=READ)


def test_every_host_gets_the_login_without_a_base(setup: Setup) -> None:
    setup.check(ASKPASS, call(NEW_MODULE), base="", expected=READ)


@pytest.mark.parametrize(
    ("remote", "expected"),
    [
        (f"git@{NEW_HOST}:infra.git", READ),
        (f"https://ci:password@{NEW_HOST.upper()}:443/infra.git", READ),
        (f"ssh://git@{NEW_HOST}:2222/infra.git", READ),
        (f"https://{NEW_HOST}:8443/infra.git", NOT_READ),
    ],
)
def test_own_remote_gets_the_login(setup: Setup, remote: str, expected: int) -> None:
    git(setup.project.directory, "remote", "add", "origin", remote)
    setup.check(ASKPASS, call(NEW_MODULE), expected=expected)


def test_host_of_a_terragrunt_unit_gets_the_login(setup: Setup) -> None:
    unit = f'locals {{\n  host = "{NEW_HOST}"\n}}\nterraform {{\n  source = "git::https://${{local.host}}/a.git"\n}}\n'
    setup.commit_to_base("unit/terragrunt.hcl", unit)
    setup.check(ASKPASS, call(NEW_MODULE), expected=READ)


def test_host_that_the_base_has_stopped_using_gets_no_login(setup: Setup) -> None:
    setup.commit_to_base("retired/main.tf", call(NEW_MODULE))
    setup.commit_to_base("retired/main.tf", "")
    git(setup.project.directory, "branch", "target")
    git(setup.project.directory, "checkout", "HEAD~")
    setup.check(ASKPASS, call(NEW_MODULE), base="target", expected=NOT_READ)
    assert NEW_HOST not in setup.recipients


@pytest.mark.parametrize("base_call", [call(GIT_MODULE, "v2.0.0"), render_call(REGISTRY_MODULE, "2.0.0")])
def test_host_behind_a_module_of_the_base_gets_the_login(setup: Setup, base_call: str) -> None:
    setup.commit_to_base("other/main.tf", base_call)
    setup.check(ASKPASS, call(GIT_MODULE, "v2.1.0"), expected=READ)


def test_host_behind_an_installed_module_of_the_base_gets_the_login(setup: Setup) -> None:
    project = setup.project
    setup.commit_to_base("other/main.tf", call(GIT_MODULE, "v2.0.0"))
    manifest = {"Modules": [{"Key": "net", "Source": f"{NEW_MODULE}?ref=v1.0.0", "Dir": ".terraform/modules/net"}]}
    project.write({".terraform/modules/modules.json": json.dumps(manifest), ".terraform/modules/net/main.tf": ""})
    project.require("", call(NEW_MODULE))
    askpass = str(Path(project.lockwarden.environment["HOME"], "askpass"))
    result = project.lockwarden.run("check", "--modules", "--base=HEAD", folder=project.directory, GIT_ASKPASS=askpass)
    assert "module-not-locked" in result.out
    assert "module-unresolved" not in result.out


def test_host_behind_a_module_of_the_change_gets_no_login(setup: Setup) -> None:
    setup.check(ASKPASS, call(GIT_MODULE, "v2.1.0"), expected=NOT_READ)
    assert setup.recipients == {MODULE_HOST}


@pytest.mark.parametrize("login", ["GIT_ASKPASS", "header", "netrc"])
def test_redirect_does_not_carry_the_login_to_another_host(setup: Setup, login: str) -> None:
    output = setup.check(UNSCOPED[login], call(f"git::https://{MODULE_HOST}/moved.git"), expected=NOT_READ)
    assert NEW_HOST not in setup.recipients
    assert f"If you trust {NEW_HOST}" in output


def test_redirect_carries_the_login_to_an_allowed_host(setup: Setup) -> None:
    git(setup.project.directory, "remote", "add", "origin", f"https://{NEW_HOST}/infra.git")
    setup.check(ASKPASS, call(f"git::https://{MODULE_HOST}/moved.git"), expected=READ)


@pytest.mark.parametrize("name", ["renamed", "hidden"])
def test_allowed_host_may_redirect_to_itself_or_hide_the_repository(setup: Setup, name: str) -> None:
    setup.check(UNSCOPED["header"], call(f"git::https://{MODULE_HOST}/{name}.git"), expected=READ)


@pytest.mark.parametrize("variables", [{}, {"GIT_SSH": "{home}/ssh"}])
def test_ssh_server_cannot_prompt_for_the_passphrase(setup: Setup, variables: dict[str, str]) -> None:
    home = Path(setup.project.lockwarden.environment["HOME"])
    # Stands in for a client whose server accepts only a password.
    (home / "ssh").write_text(
        "#!/bin/sh\n"
        f'case "$*" in *=publickey*) ;; *{NEW_HOST}*) "${{SSH_ASKPASS:-true}}" >> "$HOME/sent" ;; esac\n'
        "echo 'Permission denied (password).' >&2\nexit 255\n"
    )
    (home / "ssh").chmod(0o755)
    (home / "sent").touch()
    login = Login(variables={"SSH_ASKPASS": "{home}/askpass", "PATH": f"{home}:{os.environ['PATH']}", **variables})
    assert "ssh-agent" in setup.check(login, call(f"git::ssh://git@{NEW_HOST}/net.git"), expected=NOT_READ)
    assert (home / "sent").read_text() == ""
