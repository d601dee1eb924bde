"""A private Git module is read with every login that `init` accepts, and with nothing from the checkout."""

import base64
import os
import shlex
from dataclasses import dataclass
from pathlib import Path

import pytest
from end_to_end.support.modules.remote_modules import GIT_MODULE, MODULE_HOST, build_module_site, render_call
from end_to_end.support.repositories.fix_project import Project, require_widget
from fakes.git_commands import git
from servers.terraform import Workspace

from lockwarden.demo.world import Response

TOKEN = "sesame-7f3a9c"
AUTHORIZATION = "Basic " + base64.b64encode(f"bot:{TOKEN}".encode()).decode()
SSH_MODULE = f"git::ssh://git@{MODULE_HOST}/net.git"
HOST_URL = f"https://{MODULE_HOST}/"
REWRITE_KEY = f"url.https://bot:{TOKEN}@{MODULE_HOST}/.insteadOf"
REWRITE = f'[url "https://bot:{TOKEN}@{MODULE_HOST}/"]\ninsteadOf = {HOST_URL}\n'
HELPER = '[credential]\nhelper = "!f() { echo username=bot; echo password=$GH_TOKEN; }; f"\n'
READ, NOT_READ = 1, 3
"""The module forbids the locked version, so `check` fails if it can read the module."""


def set_in_environment(key: str, value: str) -> dict[str, str]:
    return {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": key, "GIT_CONFIG_VALUE_0": value}


@dataclass
class Setup:
    """`{tools}` and `{checkout}` in a value stand for two directories that have the same login programs."""

    project: Project
    tools: Path
    module: Path

    def prepare(self, source: str, config: str, variables: dict[str, str]) -> dict[str, str]:
        def expand(text: str) -> str:
            for name, path in {"tools": self.tools, "checkout": self.project.directory, "module": self.module}.items():
                text = text.replace(f"{{{name}}}", str(path))
            return text.replace("{PATH}", os.environ["PATH"])

        self.project.require("", render_call(f"{source}?ref=v1.0.0"))
        environment = self.project.lockwarden.environment
        Path(environment["HOME"], ".gitconfig").write_text(expand(config))
        return {name: expand(value) for name, value in variables.items()}

    def check(self, source: str, config: str, variables: dict[str, str], *arguments: str, expected: int) -> str:
        extra = self.prepare(source, config, variables)
        result = self.project.lockwarden.run(
            "check", "--fetch-modules", "-v", *arguments, folder=self.project.directory, expected=expected, **extra
        )
        assert TOKEN not in result.out + result.err
        return result.out

    @property
    def ran_program_in_checkout(self) -> bool:
        return (self.project.directory / "ran").exists()


@pytest.fixture(scope="module")
def module_repository(tmp_path_factory):
    directory = tmp_path_factory.mktemp("modules") / "net.git"
    return directory, build_module_site({"1.0.0": {"main.tf": require_widget(">= 1.1")}}, directory)


@pytest.fixture
def setup(project: Project, module_repository, tmp_path: Path) -> Setup:
    module, site = module_repository
    world = project.publish("old", "new", sites=[site])

    def respond(host: str, path: str, headers) -> Response:
        if host == MODULE_HOST and headers.get("authorization") != AUTHORIZATION:
            return Response(status=401, headers=(("WWW-Authenticate", 'Basic realm="git"'),))
        return world.respond(host, path)

    project.server.serve(respond)
    tools = tmp_path / "tools"
    tools.mkdir()
    scripts = {
        "askpass": f'case "$1" in Username*) echo bot ;; *) echo {TOKEN} ;; esac',
        "login": f"exec git upload-pack {shlex.quote(str(module))}",
        # The default SSH client, for a user whose key has a passphrase.
        "ssh": 'case "$*" in *BatchMode*) exit 255 ;; esac\n"$SSH_ASKPASS" >/dev/null && exec "${0%/*}/login"',
    }
    for directory in (tools, project.directory):
        (directory / "gitconfig").write_text(REWRITE)
        for name, text in scripts.items():
            (directory / name).write_text(f'#!/bin/sh\ntouch "${{0%/*}}/ran"\n{text}\n')
            (directory / name).chmod(0o755)
    project.commit()
    git(project.directory, "remote", "add", "origin", f"git@{MODULE_HOST}:infra.git")
    return Setup(project, tools, module)


LOGINS = {
    "GIT_CONFIG_COUNT": (GIT_MODULE, "", set_in_environment(REWRITE_KEY, HOST_URL)),
    "GIT_CONFIG_PARAMETERS": (GIT_MODULE, "", {"GIT_CONFIG_PARAMETERS": f"'{REWRITE_KEY}={HOST_URL}'"}),
    "GIT_ASKPASS": (GIT_MODULE, "", {"GIT_ASKPASS": "{tools}/askpass"}),
    "core.askPass": (GIT_MODULE, "[core]\naskPass = {tools}/askpass\n", {}),
    "helper": (GIT_MODULE, HELPER, {"GH_TOKEN": TOKEN}),
    "gitdir": (GIT_MODULE, '[includeIf "gitdir:{checkout}/"]\npath = {tools}/gitconfig\n', {}),
    "hasconfig": (GIT_MODULE, f'[includeIf "hasconfig:remote.*.url:{HOST_URL}**"]\npath = {{tools}}/gitconfig\n', {}),
    "local copy": (GIT_MODULE, f'[url "file://{{module}}"]\ninsteadOf = {HOST_URL}net.git\n', {}),
    "core.sshCommand": (SSH_MODULE, "[core]\nsshCommand = {tools}/login\n", {}),
    "GIT_SSH": (SSH_MODULE, "", {"GIT_SSH": "{tools}/login"}),
    "GIT_SSH_COMMAND": (SSH_MODULE, "", {"GIT_SSH_COMMAND": "{tools}/login -i key"}),
    "SSH_ASKPASS": (SSH_MODULE, "", {"PATH": "{tools}:{PATH}", "SSH_ASKPASS": "{tools}/askpass"}),
}


@pytest.mark.parametrize("login", LOGINS)
def test_login_is_used(setup: Setup, login: str) -> None:
    setup.check(*LOGINS[login], "--base=HEAD", expected=READ)


@pytest.mark.parametrize("login", LOGINS)
def test_terraform_accepts_the_login(setup: Setup, login: str) -> None:
    environment = setup.project.lockwarden.environment
    environment = {**environment, "GIT_SSL_CAINFO": environment["SSL_CERT_FILE"], **setup.prepare(*LOGINS[login])}
    root = setup.project.directory / "root"
    workspace = Workspace.make(root, environment, {})
    (root / "call.tf").write_text(render_call(f"{LOGINS[login][0]}?ref=v1.0.0"))
    workspace.run("get")
    assert (root / ".terraform/modules/net/main.tf").is_file()


@pytest.mark.parametrize("login", sorted(LOGINS.keys() - {"GIT_ASKPASS", "core.askPass", "helper"}))
def test_login_for_one_host_needs_no_use_in_the_base(setup: Setup, login: str) -> None:
    git(setup.project.directory, "remote", "remove", "origin")
    setup.check(*LOGINS[login], "--base=HEAD", expected=READ)


def test_include_for_another_directory_does_not_apply(setup: Setup) -> None:
    config = '[includeIf "gitdir:{tools}/"]\npath = {tools}/gitconfig\n[safe]\ndirectory = {checkout}\n'
    assert "give Git a login" in setup.check(GIT_MODULE, config, {}, "--base=HEAD", expected=NOT_READ)


@pytest.mark.parametrize(
    ("source", "config", "variables", "arguments", "ignored"),
    [
        (GIT_MODULE, "", {"GIT_ASKPASS": "{checkout}/askpass"}, (), "GIT_ASKPASS"),
        (GIT_MODULE, "", set_in_environment("include.path", "{checkout}/gitconfig"), (), "url.insteadof"),
        (GIT_MODULE, "[include]\npath = {checkout}/gitconfig\n", {}, ("--base=HEAD",), "url.insteadof"),
        (GIT_MODULE, "[core]\naskPass = {checkout}/askpass\n", {}, ("--base=HEAD",), "core.askpass"),
        (GIT_MODULE, "[credential]\nhelper = !sh {checkout}/askpass\n", {}, ("--base=HEAD",), "credential.helper"),
        (
            SSH_MODULE,
            "",
            {"GIT_SSH_COMMAND": "sh '{checkout}/login'", "PATH": "{tools}:{PATH}"},
            ("--base=HEAD",),
            "GIT_SSH_COMMAND",
        ),
    ],
)
def test_login_in_the_checkout_is_ignored(setup: Setup, source, config, variables, arguments, ignored) -> None:
    assert f"ignored {ignored}." in setup.check(source, config, variables, *arguments, expected=NOT_READ)
    assert not setup.ran_program_in_checkout


def test_other_settings_survive_the_removal_of_one(setup: Setup) -> None:
    config = f"[core]\naskPass = {{checkout}}/askpass\n[http]\nsslVerify\n{HELPER}"
    setup.check(GIT_MODULE, config, {"GH_TOKEN": TOKEN}, "--base=HEAD", expected=READ)


def test_own_settings_may_name_the_checkout_without_a_base(setup: Setup) -> None:
    setup.check(SSH_MODULE, "", {"GIT_SSH_COMMAND": "{tools}/login -i {checkout}/key"}, expected=READ)
    setup.check(GIT_MODULE, "[include]\npath = {checkout}/gitconfig\n", {}, expected=READ)


def test_repository_of_a_hook_is_neither_read_nor_written(setup: Setup, tmp_path: Path) -> None:
    other = tmp_path / "other"
    other.mkdir()
    git(other, "init")
    for repository in (other, setup.project.directory):
        git(repository, "config", REWRITE_KEY, HOST_URL)
    before = sorted(other.rglob("*"))
    hook = {
        "GIT_DIR": f"{other}/.git",
        "GIT_COMMON_DIR": f"{other}/.git",
        "GIT_OBJECT_DIRECTORY": f"{other}/.git/objects",
    }
    setup.check(GIT_MODULE, "", hook, expected=NOT_READ)
    setup.check(GIT_MODULE, REWRITE, hook, expected=READ)
    assert sorted(other.rglob("*")) == before


@pytest.mark.parametrize(
    ("config", "variables"),
    [
        (f'[url "https://{MODULE_HOST}/{TOKEN}/"]\ninsteadOf = {HOST_URL}\n{HELPER}', {"GH_TOKEN": "wrong"}),
        (f'[url "https://{TOKEN}@{MODULE_HOST}/"]\ninsteadOf = {HOST_URL}\n', {}),
        (f'[credential]\nhelper = "!echo fatal: {TOKEN} has expired >&2; false"\n', {}),
        ("", {"GIT_CONFIG_PARAMETERS": f"'{TOKEN}'", "GH_TOKEN": TOKEN}),
    ],
)
def test_failure_reveals_no_credential(setup: Setup, config: str, variables: dict[str, str]) -> None:
    output = setup.check(GIT_MODULE, config, {"GIT_CURL_VERBOSE": "1", **variables}, expected=NOT_READ)
    assert "git could not list the refs" in output
