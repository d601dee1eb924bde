"""Compare an installed module with its current upstream package, file by file."""

from collections.abc import Mapping
from enum import StrEnum

from msgspec import Struct

from lockwarden.core.review.modules.model.module_lock import describe_file_differences, select_expected_files
from lockwarden.core.values.hashes import compute_h1


class CopyState(StrEnum):
    """How an installed module relates to its upstream package."""

    EQUAL = "equal"
    CHANGED = "locally changed"
    """Same revision, different files."""
    OTHER_REVISION = "other revision"
    DIFFERENT = "different"
    """The files differ and the installed revision is unknown, so the change may be local or upstream."""
    UNKNOWN = "unknown"


class CopyComparison(Struct, frozen=True, kw_only=True):
    """The result of comparing an installed module with its upstream package."""

    state: CopyState
    differences: tuple[str, ...] = ()
    """Descriptions of the first few differing files."""
    reason: str = ""
    """Explains the UNKNOWN and OTHER_REVISION states."""
    installed: str = ""
    """The `h1` of the installed files. Empty if unknown."""
    package: str = ""
    """The `h1` of the upstream files expected in this copy. Empty if unknown."""


def skip_comparison(reason: str) -> CopyComparison:
    return CopyComparison(state=CopyState.UNKNOWN, reason=reason)


def compare_installed_copy(
    installed: Mapping[str, str],
    package: Mapping[str, str],
    *,
    current_revision: str,
    installed_revision: str = "",
    is_immutable: bool = False,
) -> CopyComparison:
    """Compare installed and upstream files, both given as SHA-256 digests by path.

    `installed_revision` comes from `.git` or a matching lock entry, and is empty if unknown. `is_immutable` means that
    the source can only ever resolve to `current_revision`.
    """
    differences = describe_file_differences(package, installed)
    state, reason = CopyState.EQUAL, ""
    if differences:
        if installed_revision and installed_revision != current_revision:
            state, reason = (
                CopyState.OTHER_REVISION,
                f"revision {installed_revision} is installed, but `source` now points to {current_revision}",
            )
        else:
            state = CopyState.CHANGED if installed_revision or is_immutable else CopyState.DIFFERENT
    return CopyComparison(
        state=state,
        differences=differences,
        reason=reason,
        installed=compute_tree_h1(installed),
        package=compute_tree_h1(select_expected_files(package, installed)),
    )


def compute_tree_h1(tree: Mapping[str, str]) -> str:
    """Compute an `h1` from SHA-256 digests by path, as for provider packages."""
    return str(compute_h1((path.encode(), bytes.fromhex(digest)) for path, digest in tree.items()))
