"""Derive observations and problems from a package's content, for any kind of source.

Valid content does not prove who published the package.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Final

from lockwarden.core.archives.facts import ArchiveFacts
from lockwarden.core.archives.oddities import Oddity, OddityCode
from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.evidence.observations import Basis, ComputedLocally
from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_OUR_LIMITS: Final = frozenset({OddityCode.TOO_LARGE, OddityCode.TOO_MANY_MEMBERS, OddityCode.RATIO})
"""Anomalies that stop Lockwarden but might not stop Terraform."""
_NOT_UNPACKED: Final = frozenset(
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
_HINT: Final = "compare this package with the one on the origin registry, and contact its publisher"


def archive_observations(
    zh: Hash,
    facts: ArchiveFacts | None,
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
    if facts is None:
        return
    if facts.h1_archive is not None:
        yield facts.h1_archive, make_observation(Basis.ARCHIVE)
    if facts.h1_directory is not None and facts.h1_directory != facts.h1_archive:
        yield facts.h1_directory, make_observation(Basis.DIRECTORY)


def archive_doubt(facts: ArchiveFacts) -> str:
    """Describe the Lockwarden limit that an archive exceeded, if any. Terraform might still accept it."""
    fatal = _fatal(facts)
    return fatal.message if fatal is not None and fatal.code in _OUR_LIMITS else ""


def archive_refusal(facts: ArchiveFacts, provider_type: str) -> str:
    """Return why Terraform and OpenTofu could not unpack or run an archive, or an empty string.

    Also empty if a Lockwarden limit was exceeded. See `describe_exceeded_limit`.
    """
    fatal = _fatal(facts)
    if fatal is not None:
        return "" if fatal.code in _OUR_LIMITS else f"its content cannot be hashed: {fatal.message}"
    if facts.h1_directory is None:
        reason = next(
            (anomaly.message for anomaly in facts.oddities if anomaly.code in _NOT_UNPACKED), "invalid file names"
        )
        return f"it cannot be unpacked: {reason}"
    return "" if has_executable(facts.executables, provider_type) else no_executable(provider_type)


def has_executable(names: tuple[str, ...], provider_type: str) -> bool:
    """Check whether the root files include the provider executable that Terraform looks for."""
    prefix = f"terraform-provider-{provider_type}"
    return any(name.startswith(prefix) and name[len(prefix) : len(prefix) + 1] in {"", "_", "."} for name in names)


def no_executable(provider_type: str) -> str:
    return f"it has no executable file whose name starts with terraform-provider-{provider_type}"


def executable_problem(
    names: tuple[str, ...], provider_type: str, *, platform: Platform, source: str
) -> Problem | None:
    if has_executable(names, provider_type):
        return None
    return Problem(
        code=ProblemCode.NO_EXECUTABLE,
        severity=Severity.WARNING,
        message=f"the {platform} package from {source} cannot be used: {no_executable(provider_type)}",
        hint=_HINT,
        source=source,
    )


def archive_problems(facts: ArchiveFacts, provider_type: str, *, platform: Platform, source: str) -> Iterator[Problem]:
    """Report each kind of anomaly in an archive once."""
    if problem := executable_problem(facts.executables, provider_type, platform=platform, source=source):
        yield problem
    for anomaly in facts.oddities:
        if anomaly.code is OddityCode.NO_EXECUTABLE:
            continue
        yield Problem(
            code=ProblemCode(f"archive-{anomaly.code}"),
            severity=Severity.ERROR if anomaly.fatal and anomaly.code not in _OUR_LIMITS else Severity.WARNING,
            message=f"unexpected content in the {platform} package from {source}: {anomaly.message}",
            hint=_HINT,
            source=source,
        )
    if facts.h1_directory is not None and facts.h1_archive not in {None, facts.h1_directory}:
        yield Problem(
            code=ProblemCode.TWO_H1,
            severity=Severity.NOTE,
            message=f"the {platform} package from {source} has different h1 hashes when zipped and unpacked. `init` "
            f"records the unpacked hash {facts.h1_directory}, not {facts.h1_archive}",
            hint="no action is needed. This happens when an archive has directory entries or non-canonical paths",
            source=source,
        )


def _fatal(facts: ArchiveFacts) -> Oddity | None:
    return next((anomaly for anomaly in facts.oddities if anomaly.fatal), None)


def unhashable(stored: KnownPackage) -> str:
    """Return why a package has no `h1`, or an empty string. Its `zh` is still valid."""
    if stored.facts is None:
        return "" if stored.archive_error is None else stored.archive_error.message
    return next((anomaly.message for anomaly in stored.facts.oddities if anomaly.fatal), "")


def stored_refusal(stored: KnownPackage, provider_type: str) -> str:
    """Return why Terraform and OpenTofu could not unpack or run the package, or an empty string."""
    return unhashable(stored) if stored.facts is None else archive_refusal(stored.facts, provider_type)


def stored_problems(stored: KnownPackage, provider_type: str, *, platform: Platform, source: str) -> Iterator[Problem]:
    """Report each kind of error or anomaly in a package once."""
    if stored.facts is not None:
        yield from archive_problems(stored.facts, provider_type, platform=platform, source=source)
    if (error := stored.archive_error) is not None:
        yield Problem(
            code=ProblemCode.PACKAGE_NOT_AN_ARCHIVE,
            severity=Severity.ERROR,
            message=f"cannot read the {platform} package from {source} as a zip archive: {error.message}",
            hint=error.hint or "inspect the file. A proxy may have returned an error page instead of the package",
            source=source,
        )
