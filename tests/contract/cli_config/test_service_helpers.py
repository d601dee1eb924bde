"""Tests for finding and running Terraform credentials helpers."""

from collections.abc import Callable
from pathlib import Path
from typing import Protocol

import pytest

from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits
from lockwarden.core.sources.cli_config.credentials.stores import create_token_store, find_helper
from lockwarden.core.sources.cli_config.credentials.tokens import TokenStore
from lockwarden.core.sources.cli_config.loading import load_cli_config
from lockwarden.core.sources.cli_config.parser.locations import ClientEnvironment
from lockwarden.core.values.errors import NoAnswerError

LIMITS = HelperLimits(seconds=60, output_bytes=1000)
SHORT = HelperLimits(seconds=2, output_bytes=1000)
"""Long enough for a helper to start."""


class Sandbox(Protocol):
    """The parts of the `sandbox` fixture that these tests use."""

    folder: Path
    home: Path
    plugins: Path

    def surroundings(self, **environ: str) -> ClientEnvironment: ...

    def service_helper(self, *lines: str, name: str = "terraform-credentials-h") -> Path: ...

    def note(self, name: str) -> str: ...


@pytest.fixture
def make_store(sandbox: Sandbox) -> Callable[..., TokenStore]:
    """Create a token store that uses the helper named `h`."""

    def make(arguments: str = "", *, limits: HelperLimits = LIMITS, **environ: str) -> TokenStore:
        text = f'credentials_helper "h" {{ args = [{arguments}] }}\n'
        (sandbox.home / ".tofurc").write_text(text, encoding="utf-8")
        environment = sandbox.surroundings(**environ)
        return create_token_store(load_cli_config(environment), environment, limits=limits)

    return make


@pytest.mark.parametrize(
    ("output", "token"),
    [
        ('{"token":"t"}', "t"),
        ('{"token":"t","expires":"never"}', "t"),
        ('{"token":""}', ""),
        ("{}", None),
        ("null", None),
        ('{"token":1}', None),
        ('{"Token":"t"}', None),
    ],
)
def test_token_is_parsed_from_helper_output(
    sandbox: Sandbox, make_store: Callable[..., TokenStore], output: str, token: str | None
) -> None:
    sandbox.service_helper('echo "$@" >> "$NOTES/asked"', f"echo '{output}'")
    tokens = make_store('"--secret", "s3cret"')
    assert [tokens("xn--caf-dma.test:8443"), tokens("xn--caf-dma.test:8443")] == [token, token]
    assert sandbox.note("asked") == "--secret s3cret get xn--caf-dma.test:8443\n"


@pytest.mark.parametrize(
    ("lines", "code", "message"),
    [
        (["echo s3cret >&2", "exit 1"], "helper-failed", "exit code 1 (error output hidden"),
        (['echo \'{"token":"s3cret"}\'', "exit 2"], "helper-failed", "exit code 2 (no error output"),
        (["kill -9 $$"], "helper-failed", "exit code -9 (no error output"),
        (["echo s3cret"], "helper-garbage", "JSON object"),
        ([":"], "helper-garbage", "JSON object"),
        (["echo '[\"s3cret\"]'"], "helper-garbage", "JSON object"),
        (["echo '{\"token\":NaN}'"], "helper-garbage", "JSON object"),
        (['echo \'{"token":"s3cret"} {}\''], "helper-garbage", "JSON object"),
        (["sleep 600"], "helper-timeout", "2 seconds"),
        (["yes s3cret"], "helper-output", "1000 bytes"),
    ],
)
def test_failing_helper_is_reported_and_run_once(
    sandbox: Sandbox, make_store: Callable[..., TokenStore], lines: list[str], code: str, message: str
) -> None:
    program = sandbox.service_helper('echo "$@" >> "$NOTES/asked"', *lines)
    tokens = make_store('"--secret", "s3cret"', limits=SHORT if code == "helper-timeout" else LIMITS)
    for _ in range(2):
        with pytest.raises(NoAnswerError) as caught:
            tokens("a.test")
        assert (caught.value.code, message in caught.value.message) == (code, True)
        assert str(program) in caught.value.message
        assert "s3cret" not in caught.value.message + caught.value.hint
    assert sandbox.note("asked").count("\n") == 1


def test_missing_helper_is_skipped(make_store: Callable[..., TokenStore]) -> None:
    assert make_store()("a.test") is None


def test_helper_in_cwd_or_on_path_is_not_run(sandbox: Sandbox, make_store: Callable[..., TokenStore]) -> None:
    program = sandbox.service_helper('echo \'{"token":"t"}\'')
    moved = sandbox.folder / "terraform-credentials-h"
    program.rename(moved)
    assert make_store(PATH=f"{sandbox.folder}:/usr/bin:/bin")("a.test") is None


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        (["terraform-credentials-h"], "terraform-credentials-h"),
        (["terraform-credentials-h", "terraform-credentials-h_v1.0.0"], "terraform-credentials-h_v1.0.0"),
        (["terraform-credentials-h_v1.9.0", "terraform-credentials-h_v1.10.0"], "terraform-credentials-h_v1.10.0"),
        (
            ["terraform-credentials-h_v2.0.0-rc1", "terraform-credentials-h_v1.0.0_x4"],
            "terraform-credentials-h_v2.0.0-rc1",
        ),
        (["terraform-credentials-h_vnonsense", "terraform-credentials-h.exe"], "terraform-credentials-h.exe"),
        (["terraform-credentials-H_V1.0.0"], "terraform-credentials-H_V1.0.0"),
        (
            ["linux_amd64/terraform-credentials-h_v1.0.0", "terraform-credentials-h"],
            "linux_amd64/terraform-credentials-h_v1.0.0",
        ),
        (
            ["terraform-credentials-h_v1.0.0", "linux_amd64/terraform-credentials-h_v1.0.0"],
            "terraform-credentials-h_v1.0.0",
        ),
        (["terraform-credentials-hh", "credentials-h", "darwin_arm64/terraform-credentials-h"], None),
    ],
)
def test_newest_helper_version_is_used(
    sandbox: Sandbox, make_store: Callable[..., TokenStore], names: list[str], expected: str | None
) -> None:
    for name in names:
        sandbox.service_helper(name=name)
    (sandbox.plugins / "terraform-credentials-h_v9.0.0").mkdir()
    (sandbox.plugins / "terraform-credentials-h_v8.0.0").symlink_to("nowhere")
    make_store()
    environment = sandbox.surroundings()
    helper = find_helper(load_cli_config(environment), environment)
    assert (helper and str(helper.path)) == (expected and str(sandbox.plugins / expected))


def test_home_plugins_take_precedence_over_xdg(sandbox: Sandbox, make_store: Callable[..., TokenStore]) -> None:
    sandbox.service_helper('echo \'{"token":"xdg"}\'', name="../../xdg/opentofu/plugins/terraform-credentials-h")
    assert make_store(XDG_DATA_HOME=str(sandbox.home / "xdg"))("a.test") == "xdg"
    sandbox.service_helper('echo \'{"token":"home"}\'')
    assert make_store(XDG_DATA_HOME=str(sandbox.home / "xdg"))("a.test") == "home"
