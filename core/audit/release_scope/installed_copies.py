"""Find modified packages in the roots' `.terraform/providers`.

A provider can have hundreds of megabytes, and every root has its own copy. A copy is therefore hashed only if its file
list differs from the package's, or if the root's lock file has an `h1` that no source explains.
"""

import os
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path

from msgspec import Struct

from lockwarden.core.authentication.evidence.source_answers import Audit, InstalledCopy, PackageFacts, SourceKind
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.rules import evaluate_locked_hash
from lockwarden.core.sources.cache.unpacked_packages import inspect_directory, list_executables, measure_directory
from lockwarden.core.sources.package_content import find_start_problem
from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count


class Installation(Struct, frozen=True):
    """A root that may have installed a release."""

    providers_directory: str
    locked: frozenset[Hash]

    def locate(self, audit: Audit) -> Path:
        return Path(self.providers_directory, str(audit.address), str(audit.version), str(current_platform()))


def find_modified_copies(
    audit: Audit, installations: Iterable[Installation], stop: Callable[[], bool]
) -> tuple[InstalledCopy, ...]:
    """Return the installed copies that are known to differ from this machine's package. Blocks."""
    # If the user names `.terraform/providers` as a source, the audit has already compared it.
    if any(result.source.kind is SourceKind.INSTALLED for result in audit.source_answers):
        return ()
    results = (result for result in audit.source_answers if not result.source.kind.traits.is_cache)
    packages = (result.package(current_platform()) for result in results)
    served = [package for package in packages if package is not None and package.h1_directory is not None]
    if not served:
        return ()
    initialised = (installation for installation in installations if os.path.lexists(installation.providers_directory))
    copies = (_inspect(installation, audit, served, stop) for installation in initialised)
    return tuple(copy for copy in copies if copy is not None)


def find_unstartable_copies(audit: Audit, installations: Iterable[Installation]) -> tuple[tuple[str, Problem], ...]:
    """Return a warning for each providers directory whose copy the client cannot run. Blocks."""
    platform = current_platform()
    # A copy has the permissions of its package, and that has a warning of its own.
    problems = (problem for result in audit.source_answers for problem in result.problems)
    if any(item.code is ProblemCode.PROVIDER_NOT_EXECUTABLE and item.subject == str(platform) for item in problems):
        return ()
    found = []
    for installation in installations:
        if not os.path.lexists(installation.providers_directory):
            continue
        path = installation.locate(audit)
        if _links_elsewhere(path):
            continue
        with suppress(ArchiveError):
            names, without_bit = list_executables(path)
            # `init` would link to the same copy again.
            is_own_copy = not path.is_symlink()
            if problem := find_start_problem(
                names, without_bit, audit.address.type, platform=platform, directory=path, is_own_copy=is_own_copy
            ):
                found.append((installation.providers_directory, problem))
    return tuple(found)


def _links_elsewhere(path: Path) -> bool:
    """`init` links to the same layout in its plugin cache.

    A repository could link anywhere, such as to the home directory, which must be neither read nor named in a hint.
    """
    return Path(os.path.realpath(path)).parts[-5:] != path.parts[-5:]


def _inspect(
    installation: Installation, audit: Audit, served: list[PackageFacts], stop: Callable[[], bool]
) -> InstalledCopy | None:
    path = installation.locate(audit)
    if _links_elsewhere(path):
        return None

    try:
        difference = _compare_file_lists(measure_directory(path), served)
        if not difference and not _has_unexplained_h1(installation, audit):
            return None
        h1 = inspect_directory(path, stop=stop).h1
    except ArchiveError:
        return None  # Nothing is known about a copy that is missing or cannot be read.
    if any(package.h1_directory == h1 for package in served):
        return None
    return InstalledCopy(
        providers_directory=installation.providers_directory,
        path=str(path),
        link_target=os.path.realpath(path) if path.is_symlink() else "",
        h1=h1,
        difference=difference or "a file was modified",
    )


def _compare_file_lists(actual: tuple[int, int], served: list[PackageFacts]) -> str:
    """Describe how the number or total size of the files differs. Return an empty string if neither does."""
    expected = [package.unpacked for package in served if package.unpacked is not None]
    if not expected or actual in expected:
        return ""
    (count, _), (expected_count, _) = actual, expected[0]
    if count != expected_count:
        return f"it has {format_count(count, 'file')} instead of {expected_count}"
    return "a file has another size"


def _has_unexplained_h1(installation: Installation, audit: Audit) -> bool:
    evidence = Evidence(audit)
    h1_hashes = (hash_ for hash_ in installation.locked if hash_.scheme == H1)
    return any(evaluate_locked_hash(hash_, evidence).verdict.is_finding for hash_ in h1_hashes)
