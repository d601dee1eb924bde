"""Describe how a mirror's package differs from the origin's, for the list, the dialog and the preview."""

from typing import Final

from textual.content import Content

from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.mirrors.differences import summarize_differences
from lockwarden.core.review.package_diff import PackageDiff
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.text import render_plain

ALARM: Final = "bold $text-error"
_MAX_NAMED_FILES: Final = 3


def render_difference(package: MirrorPackage, diff: PackageDiff | LockwardenError | None) -> Content:
    """Render a few words about a package that needs a reason. `diff` is None until the files have been compared."""
    if package.status is MirrorStatus.REPACKAGED:
        return Content("same files")
    if package.status is MirrorStatus.MIRROR_ONLY:
        return Content("not at the origin")
    if diff is None:
        return Content.styled("comparing files…", QUIET)
    if isinstance(diff, LockwardenError):
        return Content.styled("files not compared", ALARM)

    differences = summarize_differences(diff)
    if differences.changes_executable:
        return Content.styled("EXECUTABLE differs", ALARM)
    count = format_count(differences.differing, "file")
    if differences.changes_executable is None:
        return render_plain(f"{count} differ", ALARM)
    return render_plain(f"{count}, same executable")


def describe_files(package: MirrorPackage, diff: PackageDiff | LockwardenError | None) -> str:
    """Return a sentence about any package. It names the differing files once they are known."""
    if package.status is not MirrorStatus.DIFFERENT or diff is None:
        return package.detail
    if isinstance(diff, LockwardenError):
        return f"{package.detail}, but could not be listed ({diff.message})"
    differences = summarize_differences(diff)
    names = summarize_names((f"{file.path} ({file.change.label})" for file in differences.files), _MAX_NAMED_FILES)
    count = f"{differences.differing:,} of {format_count(differences.total, 'file')}"
    return f"differs from {package.provider.address.hostname.display} in {count}: {names}"
