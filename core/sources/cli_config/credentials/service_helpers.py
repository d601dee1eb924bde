"""Find and query `terraform-credentials-NAME` helpers."""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePath
from typing import Final, NoReturn

from msgspec import Struct

from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits, build_helper_error, run_helper
from lockwarden.core.sources.cli_config.parser.settings import CredentialsHelper
from lockwarden.core.values import ProblemCode, Version
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.json_depth import check_json_depth
from lockwarden.core.values.secret import Secret

_PREFIX: Final = "terraform-credentials-"
_UNVERSIONED: Final = "0.0.0"


class HelperProgram(Struct, frozen=True, kw_only=True):
    """A helper executable and the configured arguments that precede `get HOST`."""

    path: Path
    arguments: tuple[Secret, ...]


def find_service_helper(helper: CredentialsHelper, directories: Sequence[PurePath]) -> HelperProgram | None:
    """Return the newest version of the helper, preferring earlier directories on ties.

    Returns None if it is not installed, in which case the clients continue without credentials. Does not check that the
    file is executable.
    """
    candidates: list[tuple[Version, int, Path]] = []
    for order, path in enumerate(_iter_helper_files(directories)):
        version = _parse_helper_version(path.name.lower(), helper.name)
        if version is not None:
            candidates.append((version, -order, path))
    if not candidates:
        return None
    newest = max(candidates, key=lambda candidate: (candidate[0].order_key, candidate[1]))
    return HelperProgram(path=newest[2], arguments=helper.arguments)


def query_service_helper(
    program: HelperProgram,
    host: str,
    *,
    environ: Mapping[str, str],
    directory: Path,
    limits: HelperLimits | None = None,
) -> Secret | None:
    """Return the helper's token for a normalized host, or None if it has none. Blocks until the helper exits.

    Raises NoAnswerError if the helper fails or returns invalid output.
    """
    arguments = (*(argument.expose() for argument in program.arguments), "get", host)
    output = run_helper(program.path, arguments, environ=environ, directory=directory, limits=limits)
    if output.exit_code:
        detail = "(error output hidden because it may contain secrets)" if output.has_stderr else "(no error output)"
        raise build_helper_error(
            program.path, f"failed with exit code {output.exit_code} {detail}", code=ProblemCode.HELPER_FAILED
        )
    response = parse_helper_json(output.stdout)
    if response is None:
        raise build_helper_error(program.path, "did not return a JSON object", code=ProblemCode.HELPER_GARBAGE)
    token = response.get("token")
    return Secret(token) if isinstance(token, str) else None


def parse_helper_json(stdout: bytes) -> dict[str, object] | None:
    """Parse a JSON object, treating `null` as empty. Return None for anything else."""
    try:
        check_json_depth(stdout)
        value = json.loads(stdout, parse_constant=_reject_constant)
    except ValueError, RecursionError:
        return None
    if value is None:
        return {}
    return value if isinstance(value, dict) else None


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not JSON")


def _iter_helper_files(directories: Iterable[PurePath]) -> Iterator[Path]:
    for directory in directories:
        for name in _list_directory(Path(directory)):
            path = Path(directory, name)
            if name.startswith(_PREFIX) and not path.is_dir() and path.exists():
                yield path.absolute()


def _list_directory(directory: Path) -> list[str]:
    try:
        return sorted(path.name for path in directory.iterdir())
    except OSError, ValueError:
        return []


def _parse_helper_version(name: str, expected: str) -> Version | None:
    """Return the version in a lower-case filename, or None if the file is not the expected helper."""
    helper_name, _, version = name.removeprefix(_PREFIX).removesuffix(".exe").partition("_v")
    if helper_name != expected:
        return None
    try:
        return Version.parse(version.partition("_x")[0] or _UNVERSIONED)
    except InvalidVersionError:
        return None
