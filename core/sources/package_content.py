"""Derive observations and problems from a package's content, for any kind of source.

Valid content does not prove who published the package.
"""

from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Final

from lockwarden.core.authentication.archives.facts import ArchiveFacts
from lockwarden.core.authentication.archives.oddities import Oddity, OddityCode
from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.values import Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.shell_words import quote_word

_LOCKWARDEN_LIMITS: Final = frozenset({OddityCode.TOO_LARGE, OddityCode.TOO_MANY_MEMBERS, OddityCode.RATIO})
"""Anomalies that stop Lockwarden but might not stop Terraform."""
_UNPACK_ERRORS: Final = frozenset(
    {
        OddityCode.CLIMBING_NAME,
        OddityCode.CONFLICTING_NAMES,
        OddityCode.EMPTY_ARCHIVE,
        OddityCode.NUL_IN_NAME,
        OddityCode.TOO_LONG_NAME,
        OddityCode.UNNAMED_FILE,
    }
)
"""Anomalies that prevent Terraform from unpacking an archive."""
_HINT: Final = (
    "report this to the publisher. If the package came from a mirror or cache, first compare it with "
    "the one on the origin registry"
)


def iter_archive_observations(
    zh: Hash,
    metadata: ArchiveFacts | None,
    *,
    source: str,
    platform: Platform,
    location: str,
    computed_on: datetime | None = None,
    refused: str = "",
) -> Iterator[tuple[Hash, ComputedLocally]]:
    """Yield an archive's computed hashes, including the directory `h1` only if it differs."""

    def make_observation(basis: Basis) -> ComputedLocally:
        return ComputedLocally(
            source=source,
            platform=platform,
            basis=basis,
            location=location,
            package_zh=zh,
            computed_on=computed_on,
            refused=refused,
        )

    yield zh, make_observation(Basis.ARCHIVE)
    if metadata is None:
        return
    if metadata.h1_archive is not None:
        yield metadata.h1_archive, make_observation(Basis.ARCHIVE)
    if metadata.h1_directory is not None and metadata.h1_directory != metadata.h1_archive:
        yield metadata.h1_directory, make_observation(Basis.DIRECTORY)


def describe_exceeded_limit(metadata: ArchiveFacts) -> str:
    """Describe the Lockwarden limit that an archive exceeded, if any. Terraform might still accept it."""
    fatal = _find_fatal_anomaly(metadata)
    return fatal.message if fatal is not None and fatal.code in _LOCKWARDEN_LIMITS else ""


def find_archive_rejection(metadata: ArchiveFacts, provider_type: str) -> str:
    """Return why Terraform and OpenTofu could not unpack or run an archive, or an empty string.

    Also empty if a Lockwarden limit was exceeded. See `describe_exceeded_limit`.
    """
    fatal = _find_fatal_anomaly(metadata)
    if fatal is not None:
        return "" if fatal.code in _LOCKWARDEN_LIMITS else f"the package cannot be hashed: {fatal.message}"
    if metadata.h1_directory is None:
        reason = next(
            (anomaly.message for anomaly in metadata.oddities if anomaly.code in _UNPACK_ERRORS), "invalid file names"
        )
        return f"the package cannot be unpacked: {reason}"
    return "" if has_executable(metadata.executables, provider_type) else describe_missing_executable(provider_type)


def has_executable(names: tuple[str, ...], provider_type: str) -> bool:
    return bool(find_started_file(names, provider_type))


def find_started_file(names: tuple[str, ...], provider_type: str) -> str:
    """Return the file that both clients start, or an empty string. They take the first match in byte order."""
    prefix = f"terraform-provider-{provider_type}"
    return next((name for name in names if name == prefix or name.startswith((f"{prefix}_", f"{prefix}."))), "")


def find_start_problem(
    names: tuple[str, ...],
    without_execute_bit: tuple[str, ...],
    provider_type: str,
    *,
    platform: Platform,
    source: str = "",
    directory: Path | None = None,
    is_own_copy: bool = False,
) -> Problem | None:
    """Warn if the client installs the package but cannot run it.

    `directory` is set for an unpacked package. `is_own_copy` says that `init` has copied it there.
    """
    started = find_started_file(names, provider_type)
    is_zip = started.endswith(".zip")
    # Windows has no execute bit.
    if not is_zip and (started not in without_execute_bit or platform.os == "windows"):
        return None

    fault = "has no execute bit"
    if is_zip:
        fault = "is a zip"
    if directory is None:
        file, hint = f"{started} from the {platform} package", "ask the publisher to package the provider again"
    elif is_own_copy:
        file = str(directory / started)
        hint = f"delete {directory}, and run `init` again. Pipeline artifacts often lose the execute bit"
    elif is_zip:
        file, hint = str(directory / started), "move the zip out of that directory. Its h1 changes, so lock it again"
    else:
        file, hint = str(directory / started), f"run `chmod +x {quote_word(str(directory / started))}`"
    return Problem(
        code=ProblemCode.PROVIDER_NOT_EXECUTABLE,
        severity=Severity.WARNING,
        message=f"the provider cannot start: the client would run {file}, which {fault}",
        hint=hint,
        source=source,
        subject=str(platform),
    )


def describe_missing_executable(provider_type: str, package: str = "the package") -> str:
    return f"{package} has no executable file whose name starts with terraform-provider-{provider_type}"


def find_executable_problem(
    names: tuple[str, ...], provider_type: str, *, platform: Platform, source: str
) -> Problem | None:
    if has_executable(names, provider_type):
        return None
    missing = describe_missing_executable(provider_type, f"the {platform} package from {source}")
    return Problem(
        code=ProblemCode.NO_EXECUTABLE,
        severity=Severity.WARNING,
        message=f"{missing}, so the provider cannot run",
        hint=_HINT,
        source=source,
    )


def find_archive_problems(
    metadata: ArchiveFacts, provider_type: str, *, platform: Platform, source: str
) -> Iterator[Problem]:
    """Report each kind of anomaly in an archive once."""
    if problem := find_executable_problem(metadata.executables, provider_type, platform=platform, source=source):
        yield problem
    if problem := find_start_problem(
        metadata.executables, metadata.without_execute_bit, provider_type, platform=platform, source=source
    ):
        yield problem
    for anomaly in metadata.oddities:
        if anomaly.code is OddityCode.NO_EXECUTABLE:
            continue
        yield Problem(
            code=ProblemCode(f"archive-{anomaly.code}"),
            severity=Severity.ERROR if anomaly.fatal and anomaly.code not in _LOCKWARDEN_LIMITS else Severity.WARNING,
            message=f"unexpected content in the {platform} package from {source}: {anomaly.message}",
            hint=_HINT,
            source=source,
        )
    if metadata.h1_directory is not None and metadata.h1_archive not in {None, metadata.h1_directory}:
        yield Problem(
            code=ProblemCode.TWO_H1,
            severity=Severity.NOTE,
            message=f"the {platform} package from {source} has different h1 hashes when zipped and unpacked. `init` "
            f"records the unpacked hash {metadata.h1_directory}, not {metadata.h1_archive}",
            hint="no action is needed. The two h1 hashes differ when a zip archive has directory entries or "
            "paths such as `./file`",
            source=source,
        )


def _find_fatal_anomaly(metadata: ArchiveFacts) -> Oddity | None:
    return next((anomaly for anomaly in metadata.oddities if anomaly.fatal), None)


def explain_missing_h1(stored: InspectedPackage) -> str:
    """Return why a package has no `h1`, or an empty string. Its `zh` is still valid."""
    if stored.facts is None:
        return "" if stored.archive_error is None else stored.archive_error.message
    return next((anomaly.message for anomaly in stored.facts.oddities if anomaly.fatal), "")


def find_package_rejection(stored: InspectedPackage, provider_type: str) -> str:
    """Return why Terraform and OpenTofu could not unpack or run the package, or an empty string."""
    return explain_missing_h1(stored) if stored.facts is None else find_archive_rejection(stored.facts, provider_type)


def find_package_problems(
    stored: InspectedPackage, provider_type: str, *, platform: Platform, source: str
) -> Iterator[Problem]:
    """Report each kind of error or anomaly in a package once."""
    if stored.facts is not None:
        yield from find_archive_problems(stored.facts, provider_type, platform=platform, source=source)
    if (error := stored.archive_error) is not None:
        yield Problem(
            code=ProblemCode.PACKAGE_NOT_AN_ARCHIVE,
            severity=Severity.ERROR,
            message=f"cannot read the {platform} package from {source} as a zip archive: {error.message}",
            hint=error.hint or "check that the package is a zip file. A proxy may have returned an error page instead",
            source=source,
        )
