"""Find and query `docker-credential-NAME` helpers."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits, build_helper_error, run_helper
from lockwarden.core.sources.cli_config.credentials.service_helpers import parse_helper_json
from lockwarden.core.sources.cli_config.parser.oci_blocks import is_valid_helper_name
from lockwarden.core.sources.cli_config.parser.settings import BasicCredential
from lockwarden.core.system.processes import find_program
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.secret import Secret

_PREFIX: Final = "docker-credential-"
_NOT_FOUND_OUTPUT: Final = b"credentials not found in native keychain"
_TOKEN_USER: Final = "<token>"
_DEFAULT_PATHEXT: Final = ".COM;.EXE;.BAT;.CMD"


def find_docker_helper(name: str, environ: Mapping[str, str], *, windows: bool = False) -> Path | None:
    """Find a helper on PATH. Relative entries are skipped so that a program in the checkout is never run."""
    extensions = environ.get("PATHEXT", _DEFAULT_PATHEXT).split(";") if windows else [""]
    return find_program(_PREFIX + name, environ, separator=";" if windows else ":", extensions=extensions)


def query_docker_helper(
    name: str,
    domain: str,
    *,
    environ: Mapping[str, str],
    directory: Path,
    windows: bool = False,
    limits: HelperLimits | None = None,
) -> BasicCredential | None:
    """Return the helper's credential for a registry, or None if it has none. Blocks until the helper exits.

    Raises NoAnswerError if the helper is missing, fails or returns invalid output.
    """
    if not is_valid_helper_name(name):
        raise build_helper_error(
            f"“{name}”", "has an invalid name", code=ProblemCode.HELPER_NAME, hint=_INVALID_NAME_HINT
        )
    program = find_docker_helper(name, environ, windows=windows)
    if program is None:
        missing = "was not found on PATH"
        raise build_helper_error(
            _PREFIX + name,
            missing,
            code=ProblemCode.HELPER_MISSING,
            hint=f"install `{_PREFIX}{name}`, or remove the helper from your Docker or OpenTofu CLI configuration",
        )
    stdin = f"https://{domain}".encode()
    output = run_helper(program, ("get",), environ=environ, directory=directory, stdin=stdin, limits=limits)
    if output.exit_code:
        if output.stdout.strip() == _NOT_FOUND_OUTPUT:
            return None
        raise build_helper_error(
            program, f"failed with exit code {output.exit_code} for {domain}", code=ProblemCode.HELPER_FAILED
        )
    return _parse_credential(program, output.stdout)


_INVALID_NAME_HINT: Final = (
    "in `credsStore` or `credHelpers`, use only the part of the program name after `docker-credential-`"
)


def _parse_credential(program: Path, stdout: bytes) -> BasicCredential | None:
    response = parse_helper_json(stdout)
    if response is None:
        raise build_helper_error(program, "did not return a JSON object", code=ProblemCode.HELPER_GARBAGE)
    members = {key.lower(): value for key, value in response.items()}
    username, secret = members.get("username") or "", members.get("secret") or ""
    if not (isinstance(username, str) and isinstance(secret, str)):
        raise build_helper_error(
            program, "returned a username or secret that is not a string", code=ProblemCode.HELPER_GARBAGE
        )
    if username == _TOKEN_USER:
        raise build_helper_error(
            program,
            "returned a token, but only a username and password are supported",
            code=ProblemCode.HELPER_TOKEN,
            hint="run `docker login` with a username and password, or add an `oci_credentials` block to the CLI "
            "configuration",
        )
    return BasicCredential(username=username, password=Secret(secret)) if username or secret else None
