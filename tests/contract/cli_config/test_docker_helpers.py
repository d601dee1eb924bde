"""Tests for finding and running Docker credential helpers."""

import json
from pathlib import Path
from typing import Protocol

import pytest

from lockwarden.core.sources.cli_config.credentials.docker_helpers import find_docker_helper
from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits
from lockwarden.core.sources.cli_config.credentials.oci_credentials import OciCredentialStore
from lockwarden.core.sources.cli_config.credentials.stores import create_oci_credential_store
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential
from lockwarden.core.values.errors import NoAnswerError, Stage

LIMITS = HelperLimits(seconds=60, output_bytes=1000)
SHORT = HelperLimits(seconds=2, output_bytes=1000)
"""Long enough for a helper to start."""
RESPONSE = json.dumps({"ServerURL": "https://r.test:5000", "Username": "me", "Secret": "s3cret"})


class Sandbox(Protocol):
    """The parts of the `sandbox` fixture that these tests use."""

    folder: Path
    home: Path
    programs: Path
    environ: dict[str, str]

    def surroundings(self, **environ: str) -> ClientEnvironment: ...

    def program(self, path: Path, *lines: str) -> Path: ...

    def docker_helper(self, *lines: str, name: str = "one") -> Path: ...

    def note(self, name: str) -> str: ...


def make_store(
    sandbox: Sandbox, content: object, *, config: str = "", limits: HelperLimits = LIMITS, **environ: str
) -> OciCredentialStore:
    (sandbox.home / ".tofurc").write_text(config, encoding="utf-8")
    (sandbox.home / ".docker").mkdir(exist_ok=True)
    (sandbox.home / ".docker" / "config.json").write_text(json.dumps(content), encoding="utf-8")
    environment = sandbox.surroundings(**environ)
    return create_oci_credential_store(load_cli_config(environment), environment, limits=limits)


def test_helper_is_called_once_with_registry_url(sandbox: Sandbox) -> None:
    sandbox.docker_helper('echo "$@" >> "$NOTES/asked"', 'cat >> "$NOTES/asked"', f"echo '{RESPONSE}'")
    credentials = make_store(sandbox, {"credsStore": "one"})
    for repository in ("team/x", "team/y"):
        result = credentials.find("r.test:5000", repository)
        assert isinstance(result.credential, BasicCredential)
        assert (result.credential.username, result.credential.password.expose()) == ("me", "s3cret")
        assert result.description == f"credsStore “one” ({sandbox.home}/.docker/config.json)"
        assert "s3cret" not in repr(result) + repr(credentials)
    assert sandbox.note("asked") == "get\nhttps://r.test:5000"


@pytest.mark.parametrize(
    "lines",
    [
        ["echo 'credentials not found in native keychain'", "exit 1"],
        ["echo '{}'"],
        ['echo \'{"ServerURL":"","Username":"","Secret":""}\''],
        ["echo null"],
    ],
)
def test_empty_helper_result_is_anonymous_without_fallback(sandbox: Sandbox, lines: list[str]) -> None:
    sandbox.docker_helper(*lines)
    sandbox.docker_helper(f"echo '{RESPONSE}'", name="two")
    result = make_store(sandbox, {"credHelpers": {"r.test": "one"}, "credsStore": "two"}).find("r.test", "x")
    assert result.credential is None
    assert result.description.startswith("anonymous")
    assert f"“one” ({sandbox.home}/.docker/config.json)" in result.description


def test_no_credential_source_is_anonymous(sandbox: Sandbox) -> None:
    assert make_store(sandbox, {}).find("r.test", "x").description == "anonymous"


def test_property_names_are_case_insensitive(sandbox: Sandbox) -> None:
    sandbox.docker_helper('echo \'{"username":"me","SECRET":"s","more":1}\'')
    credential = make_store(sandbox, {"credsStore": "one"}).find("r.test", "x").credential
    assert isinstance(credential, BasicCredential)
    assert (credential.username, credential.password.expose()) == ("me", "s")


@pytest.mark.parametrize(
    ("lines", "code", "message"),
    [
        (["echo s3cret", "exit 1"], "helper-failed", "failed with exit code 1 for r.test"),
        (["echo 'credentials not found in native keychain' >&2", "exit 1"], "helper-failed", "failed with exit code 1"),
        (["echo s3cret"], "helper-garbage", "JSON object"),
        (['echo \'{"Username":"me","Secret":["s3cret"]}\''], "helper-garbage", "not a string"),
        (['echo \'{"Username":"<token>","Secret":"s3cret"}\''], "helper-token", "a token"),
        (["sleep 600"], "helper-timeout", "2 seconds"),
        (["yes s3cret"], "helper-output", "1000 bytes"),
    ],
)
def test_failing_helper_is_reported_and_run_once(sandbox: Sandbox, lines: list[str], code: str, message: str) -> None:
    program = sandbox.docker_helper('echo x >> "$NOTES/asked"', *lines)
    credentials = make_store(sandbox, {"credsStore": "one"}, limits=SHORT if code == "helper-timeout" else LIMITS)
    for _ in range(2):
        with pytest.raises(NoAnswerError) as caught:
            credentials.find("r.test", "x")
        assert (caught.value.code, caught.value.stage) == (code, Stage.CREDENTIALS)
        assert caught.value.message.startswith(f"the credentials helper {program} ")
        assert message in caught.value.message
        assert "s3cret" not in caught.value.message + caught.value.hint
    assert sandbox.note("asked") == "x\n"


@pytest.mark.parametrize(
    ("name", "code"), [("nothere", "helper-missing"), ("../one", "helper-name"), ("a/b", "helper-name")]
)
def test_missing_or_invalid_helper_name_is_reported(sandbox: Sandbox, name: str, code: str) -> None:
    sandbox.docker_helper(f"echo '{RESPONSE}'")
    with pytest.raises(NoAnswerError) as caught:
        make_store(sandbox, {"credsStore": name}).find("r.test", "x")
    assert caught.value.code == code
    assert name in caught.value.message


def test_relative_path_entries_are_skipped(sandbox: Sandbox, monkeypatch: pytest.MonkeyPatch) -> None:
    trap = sandbox.program(sandbox.folder / "checkout" / "docker-credential-one", "echo trapped")
    monkeypatch.chdir(trap.parent)
    for path in (".", "", ":", "./", "../checkout", f".::{sandbox.programs}"):
        assert find_docker_helper("one", {"PATH": path}) is None
    assert find_docker_helper("one", {}) is None
    with pytest.raises(NoAnswerError, match=r"docker-credential-one .* PATH"):
        make_store(sandbox, {"credsStore": "one"}, PATH=".").find("r.test", "x")


def test_first_executable_on_path_is_used(sandbox: Sandbox) -> None:
    first, second, third = (sandbox.folder / name for name in ("a", "b", "c"))
    (first / "docker-credential-one").mkdir(parents=True)
    sandbox.program(second / "docker-credential-one").chmod(0o644)
    program = sandbox.program(third / "docker-credential-one")
    assert find_docker_helper("one", {"PATH": f"{first}:{second}:{third}"}) == program


def test_windows_lookup_uses_pathext(tmp_path: Path, sandbox: Sandbox) -> None:
    program = sandbox.program(tmp_path / "docker-credential-one.CMD")
    assert find_docker_helper("one", {"PATH": f"{tmp_path}"}, windows=True) == program
    assert find_docker_helper("one", {"PATH": f"{tmp_path}", "PATHEXT": ".EXE"}, windows=True) is None


def test_malformed_auth_entry_fails_lookup(sandbox: Sandbox) -> None:
    content = {"auths": {"r.test": {"auth": "czNjcmV0"}}, "credsStore": "one"}
    with pytest.raises(NoAnswerError, match=r"value for “r\.test”") as caught:
        make_store(sandbox, content).find("r.test", "x")
    assert (caught.value.code, "s3cret" in str(caught.value)) == ("credentials-unusable", False)


def test_missing_explicit_config_file_fails_lookup(sandbox: Sandbox) -> None:
    block = 'oci_credentials "r.test" {\n  username = "me"\n  password = "s3cret"\n}\n'
    files = 'oci_default_credentials { docker_style_config_files = ["none.json"] }\n'
    with pytest.raises(NoAnswerError, match=r"none\.json does not exist"):
        make_store(sandbox, {}, config=block + files).find("r.test", "x")
    assert (
        make_store(sandbox, {}, config=block).find("r.test", "x").description
        == f"oci_credentials block ({sandbox.home}/.tofurc:1)"
    )
