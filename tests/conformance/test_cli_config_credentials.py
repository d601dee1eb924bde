"""Compare token and OCI credential lookup with the recorded client runs.

In `cli_config.json`, `tokens` records the token sent with each kind of request (`none` means no header, `Bearer` an
empty token). `oci_credentials` records the outcome of a request for `localhost:PORT/team/x/plain`. The setup for each
case is defined here.
"""

import base64
import json
import shlex
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from conformance.config_home import RECORDED, Home

from lockwarden.core.sources.cli_config.credentials.stores import create_oci_credential_store, create_token_store
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential, TokenCredential
from lockwarden.core.values.errors import NoAnswerError
from lockwarden.core.values.severity import Severity

TOKENS: dict[str, Any] = RECORDED["tokens"]
OCI: dict[str, Any] = RECORDED["oci_credentials"]


@pytest.fixture
def home(tmp_path: Path) -> Home:
    directory = tmp_path / "home"
    directory.mkdir()
    return Home(folder=directory)


# Tokens

REGISTRY = "example.test"
MIRROR = "localhost:8443"


def credentials_block(token: str, host: str = REGISTRY) -> str:
    return f'credentials "{host}" {{\n  token = "{token}"\n}}\n'


def credentials_json(token: str) -> str:
    return json.dumps({"credentials": {REGISTRY: {"token": token}}})


def install_token_helper(home: Home, script: str, arguments: str = "") -> None:
    home.write(".tofurc", f'credentials_helper "h" {{\n  args = [{arguments}]\n}}\n')
    calls = shlex.quote(str(home.folder / "calls"))
    program = f'#!/bin/sh\necho "$@" >> {calls}\n{script}\n'
    home.write(".terraform.d/plugins/terraform-credentials-h", program, program=True)


def set_up_xdg(home: Home) -> None:
    home.variables["XDG_CONFIG_HOME"] = str(home.folder / "xdg")
    home.write("xdg/opentofu/tofurc", credentials_block("xdg"))


def set_config_variable(home: Home, variable: str, token: str) -> None:
    home.variables[variable] = str(home.write(f"named-{token}", credentials_block(token)))


def combine(*steps: Callable[[Home], object]) -> Callable[[Home], None]:
    def set_up(home: Home) -> None:
        for step in steps:
            step(home)

    return set_up


def rc(text: str, name: str = ".tofurc") -> Callable[[Home], object]:
    return lambda home: home.write(name, text)


def variable(name: str, value: str = "env") -> Callable[[Home], object]:
    return lambda home: home.variables.update({name: value})


TOKEN_CASES: Mapping[str, Callable[[Home], object]] = {
    ".tofurc": rc(credentials_block("tofurc")),
    ".terraformrc": rc(credentials_block("terraformrc"), ".terraformrc"),
    "both rc files": combine(rc(credentials_block("tofurc")), rc(credentials_block("terraformrc"), ".terraformrc")),
    "XDG_CONFIG_HOME": set_up_xdg,
    "XDG_CONFIG_HOME and .tofurc": combine(set_up_xdg, rc(credentials_block("tofurc"))),
    "TF_CLI_CONFIG_FILE": lambda home: set_config_variable(home, "TF_CLI_CONFIG_FILE", "file"),
    "TERRAFORM_CONFIG": lambda home: set_config_variable(home, "TERRAFORM_CONFIG", "file"),
    "both variables": combine(
        lambda home: set_config_variable(home, "TF_CLI_CONFIG_FILE", "one"),
        lambda home: set_config_variable(home, "TERRAFORM_CONFIG", "two"),
    ),
    "credentials.tfrc.json": rc(credentials_json("stored"), ".terraform.d/credentials.tfrc.json"),
    "credentials.tfrc.json and .tofurc": combine(
        rc(credentials_json("stored"), ".terraform.d/credentials.tfrc.json"), rc(credentials_block("tofurc"))
    ),
    "two directory files": combine(
        rc(credentials_block("a"), ".terraform.d/a.tfrc"), rc(credentials_block("b"), ".terraform.d/b.tfrc")
    ),
    "directory file and TF_CLI_CONFIG_FILE": combine(
        rc(credentials_block("a"), ".terraform.d/a.tfrc"),
        rc("", "named"),
        lambda home: home.variables.update(TF_CLI_CONFIG_FILE=str(home.folder / "named")),
    ),
    "TF_TOKEN_ over block": combine(variable("TF_TOKEN_example_test"), rc(credentials_block("tofurc"))),
    "TF_TOKEN_ empty": variable("TF_TOKEN_example_test", ""),
    "TF_TOKEN_ with dots": variable("TF_TOKEN_example.test"),
    "TF_TOKEN_ upper case": variable("TF_TOKEN_EXAMPLE_TEST"),
    "TF_TOKEN_ for a dash": variable("TF_TOKEN_ex__ample_test"),
    "TF_TOKEN_ for another host": variable("TF_TOKEN_other_test"),
    "block without token": combine(
        rc(f'credentials "{REGISTRY}" {{}}\n'), rc(credentials_block("tofurc", "other.test"), ".terraform.d/a.tfrc")
    ),
    "block, other spelling": rc(credentials_block("spelt", "Example.TEST")),
    "block with port 443": rc(credentials_block("port", f"{REGISTRY}:443")),
    "helper": lambda home: install_token_helper(home, """echo '{"token": "helper"}'""", '"x", "y"'),
    "helper says {}": lambda home: install_token_helper(home, "echo '{}'"),
    "helper fails": lambda home: install_token_helper(home, "echo bad luck >&2; exit 1"),
    "helper prints garbage": lambda home: install_token_helper(home, "echo hello"),
    "network mirror, block for the mirror with port": rc(credentials_block("mirror", MIRROR)),
    "network mirror, block without port": rc(credentials_block("mirror", "localhost")),
    "network mirror, block for the provider's host": rc(credentials_block("mirror", REGISTRY)),
}
HOSTS = {"TF_TOKEN_ for a dash": "ex-ample.test"}
SENT_TO = {"metadata": REGISTRY, "mirror": MIRROR}
"""The host whose token each kind of request carries. Other requests never carry a token."""
UNOBSERVED_CASES = {"TF_CLI_CONFIG_FILE missing"}
"""Recorded against an unreachable host, so no token could be observed."""


def test_every_token_case_has_setup() -> None:
    assert set(TOKENS) - UNOBSERVED_CASES == set(TOKEN_CASES)


@pytest.mark.parametrize("case", TOKEN_CASES)
def test_token_lookup_matches_client(home: Home, case: str) -> None:
    TOKEN_CASES[case](home)
    tokens = create_token_store(home.load().raise_for_errors(), home.environment)
    recorded = TOKENS[case]
    if recorded.get("failed"):
        with pytest.raises(NoAnswerError, match="terraform-credentials-h"):
            tokens(REGISTRY)
        return
    for kind, sent in recorded["sent"].items():
        if kind not in SENT_TO:
            assert sent == "none"
            continue
        token = tokens(HOSTS.get(case, SENT_TO[kind]))
        assert ("none" if token is None else token or "Bearer") == sent
    if "helper_calls" in recorded:
        assert (home.folder / "calls").read_text().splitlines() == recorded["helper_calls"]


def test_missing_tf_cli_config_file_warns(home: Home) -> None:
    home.variables["TF_CLI_CONFIG_FILE"] = str(home.folder / "nope")
    home.write(".tofurc", credentials_block("tofurc"))
    home.write(".terraform.d/a.tfrc", credentials_block("a"))
    config = home.load().raise_for_errors()
    assert [(diagnostic.severity, diagnostic.summary) for diagnostic in config.diagnostics] == [
        (Severity.WARNING, "Unable to open CLI configuration file")
    ]
    assert create_token_store(config, home.environment)(REGISTRY) is None


# OCI credentials

DOMAIN = "localhost:5000"
REPOSITORY = "team/x/plain"


def encode_auth(user: str, password: str = "p") -> str:
    return base64.b64encode(f"{user}:{password}".encode()).decode()


def auths(**entries: str) -> dict[str, Any]:
    keys = {"domain": DOMAIN, "path": f"{DOMAIN}/team", "url": f"https://{DOMAIN}/v1/"}
    return {"auths": {keys[kind]: {"auth": encode_auth(user)} for kind, user in entries.items()}}


def block(user: str, prefix: str = DOMAIN) -> str:
    return f'oci_credentials "{prefix}" {{\n  username = "{user}"\n  password = "p"\n}}\n'


def docker(content: object) -> Callable[[Home], object]:
    return rc(content if isinstance(content, str) else json.dumps(content), ".docker/config.json")


def containers(content: object, directory: str = ".config") -> Callable[[Home], object]:
    text = content if isinstance(content, str) else json.dumps(content)
    return rc(text, f"{directory}/containers/auth.json")


def helper(user: str, name: str = "one", script: str = "") -> Callable[[Home], object]:
    def set_up(home: Home) -> None:
        call_log = shlex.quote(str(home.folder / "asked"))
        response = json.dumps({"ServerURL": "x", "Username": user, "Secret": "s"})
        lines = [
            "#!/bin/sh",
            f'echo "$(basename "$0") $@" > {call_log}',
            f"cat >> {call_log}",
            script or f"echo '{response}'",
        ]
        home.write(f"bin/docker-credential-{name}", "\n".join([*lines, ""]), program=True)

    return set_up


def directory_variable(name: str, directory: str) -> Callable[[Home], object]:
    return lambda home: home.variables.update({name: str(home.folder / directory)})


NOT_FOUND_SCRIPT = "echo 'credentials not found in native keychain'; exit 1"
DEFAULTS = "oci_default_credentials {{\n  {}\n}}\n"
DEFAULT_HELPER = DEFAULTS.format('docker_credentials_helper = "one"')
BLOCK_HELPER = f'oci_credentials "{DOMAIN}" {{\n  docker_credentials_helper = "one"\n}}\n'
OCI_CASES: Mapping[str, Callable[[Home], object]] = {
    "nothing": combine(),
    "block for the domain": rc(block("domain")),
    "block without the port": rc(block("domain", "localhost")),
    "blocks for domain and path": rc(block("domain") + block("teamx", f"{DOMAIN}/team/x")),
    "path that is no whole segment": rc(block("domain") + block("part", f"{DOMAIN}/team/x/pl")),
    "docker config": docker(auths(domain="docker")),
    "containers file": containers(auths(domain="containers")),
    "containers before docker": combine(containers(auths(domain="containers")), docker(auths(domain="docker"))),
    "docker path beats containers domain": combine(
        containers(auths(domain="containers")), docker(auths(path="docker"))
    ),
    "XDG_RUNTIME_DIR first": combine(
        directory_variable("XDG_RUNTIME_DIR", "run"),
        containers(auths(domain="runtime"), "run"),
        containers(auths(domain="containers")),
    ),
    "XDG_CONFIG_HOME": combine(
        directory_variable("XDG_CONFIG_HOME", "xdg"),
        containers(auths(domain="xdg"), "xdg"),
        containers(auths(domain="containers")),
    ),
    "block beats file": combine(rc(block("block")), docker(auths(domain="docker"))),
    "file path beats block domain": combine(rc(block("block")), docker(auths(path="docker"))),
    "URL key": docker(auths(url="docker")),
    "DOCKER_CONFIG": combine(
        directory_variable("DOCKER_CONFIG", "elsewhere"),
        rc(json.dumps(auths(domain="docker")), "elsewhere/config.json"),
    ),
    "discovery off": combine(
        rc(DEFAULTS.format("discover_ambient_credentials = false")), docker(auths(domain="docker"))
    ),
    "named file": combine(
        rc(DEFAULTS.format('docker_style_config_files = ["mine.json"]')),
        rc(json.dumps(auths(domain="mine")), "mine.json"),
        docker(auths(domain="docker")),
    ),
    "named file missing": rc(DEFAULTS.format('docker_style_config_files = ["none.json"]')),
    "one broken file of two": combine(containers("{"), docker(auths(domain="docker"))),
    "auth not base64": docker({"auths": {DOMAIN: {"auth": "%%%"}}}),
    "auth without colon": docker({"auths": {DOMAIN: {"auth": base64.b64encode(b"nothing").decode()}}}),
    "username and password keys": docker({"auths": {DOMAIN: {"username": "u", "password": "p"}}}),
    "identitytoken": docker({"auths": {DOMAIN: {"identitytoken": "t"}}}),
    "colon in the password": docker({"auths": {DOMAIN: {"auth": encode_auth("u", "a:b")}}}),
    "empty entry and credsStore": combine(docker({"auths": {DOMAIN: {}}, "credsStore": "one"}), helper("store")),
    "credHelpers": combine(docker({"credHelpers": {DOMAIN: "one"}}), helper("credhelper")),
    "credHelpers and auths of one domain": combine(
        docker({**auths(domain="static"), "credHelpers": {DOMAIN: "one"}}), helper("credhelper")
    ),
    "credsStore and auths": combine(docker({**auths(domain="static"), "credsStore": "one"}), helper("store")),
    "credHelpers and credsStore": combine(
        docker({"credHelpers": {DOMAIN: "one"}, "credsStore": "two"}), helper("credhelper"), helper("store", "two")
    ),
    "default helper": combine(rc(DEFAULT_HELPER), helper("default")),
    "default helper and credsStore": combine(
        rc(DEFAULT_HELPER), docker({"credsStore": "two"}), helper("default"), helper("store", "two")
    ),
    "block with helper": combine(rc(BLOCK_HELPER), helper("blockhelper")),
    "helper finds nothing, block for all": combine(
        rc(BLOCK_HELPER + DEFAULTS.format('docker_credentials_helper = "two"')),
        helper("one", script=NOT_FOUND_SCRIPT),
        helper("all", "two"),
    ),
    "helper fails": combine(rc(BLOCK_HELPER), helper("one", script="echo boom; exit 1")),
    "helper says <token>": combine(rc(BLOCK_HELPER), helper("<token>")),
    "helper missing": rc(BLOCK_HELPER.replace("one", "nothere")),
    "access token block": rc(f'oci_credentials "{DOMAIN}" {{\n  access_token = "a"\n  refresh_token = "r"\n}}\n'),
}


def test_every_oci_case_has_setup() -> None:
    assert set(OCI) == set(OCI_CASES)


@pytest.mark.parametrize("case", OCI_CASES)
def test_oci_credential_lookup_matches_client(home: Home, case: str) -> None:
    OCI_CASES[case](home)
    recorded = OCI[case]
    store = create_oci_credential_store(home.load().raise_for_errors(), home.environment)
    if recorded["end"] == "failed":
        with pytest.raises(NoAnswerError):
            store.find(DOMAIN, REPOSITORY)
    else:
        match store.find(DOMAIN, REPOSITORY).credential:
            case BasicCredential(username=username, password=password):
                assert ("sent", f"{username}:{password.expose()}") == (recorded["end"], recorded["sent"])
            case TokenCredential():
                assert recorded["end"] == "access token"
            case None:
                assert recorded["end"] == "anonymous"
    if "asked" in recorded:
        call = (home.folder / "asked").read_text().splitlines()
        assert call == [recorded["asked"]["program"], recorded["asked"]["input"].replace("localhost:PORT", DOMAIN)]
