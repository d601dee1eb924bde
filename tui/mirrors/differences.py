"""Describe how a mirror's package differs from the origin's, for the list, the dialog and the preview."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from textual.content import Content

from lockwarden.core.review.contents.package_diff import FileChange, PackageDiff
from lockwarden.core.review.mirrors.comparison import MirrorPackage, MirrorStatus
from lockwarden.core.review.mirrors.differences import summarize_differences
from lockwarden.core.review.mirrors.groups import ChangedFile, Difference, GroupKind
from lockwarden.core.review.mirrors.rejections import Rejection
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import render_plain

ALARM: Final = "bold $text-error"
_MAX_NAMED_FILES: Final = 3
_ERROR: Final = Indicator("✗", ColorRole.ERROR)
_WARNING: Final = Indicator("▲", ColorRole.WARNING)
_UNKNOWN: Final = Indicator("?", ColorRole.WARNING)
_GOOD: Final = Indicator("✓", ColorRole.SUCCESS)


class Wording(NamedTuple):
    indicator: Indicator
    singular: str
    plural: str
    note: str = ""
    """The short form for a package's row. Empty if the row's status says enough."""

    @property
    def style(self) -> str:
        if self.indicator is _ERROR:
            return ALARM
        return ""


WORDINGS: Final = {
    GroupKind.REPLACEMENT: Wording(_ERROR, "may be a REPLACEMENT", "may be REPLACEMENTS", "may be a REPLACEMENT"),
    GroupKind.DENIED: Wording(_ERROR, "is DENIED by the policy", "are DENIED by the policy", "DENIED"),
    GroupKind.WITHDRAWN_OR_OWN: Wording(
        _ERROR, "is WITHDRAWN or your own", "are WITHDRAWN or your own", "WITHDRAWN or yours"
    ),
    GroupKind.OTHER_PLATFORM: Wording(
        _ERROR, "is another platform's archive", "are archives of other platforms", "WRONG PLATFORM"
    ),
    GroupKind.EXECUTABLE: Wording(_ERROR, "has another executable", "have another executable", "EXECUTABLE differs"),
    GroupKind.UNKNOWN_FILES: Wording(
        _ERROR, "may have another executable", "may have another executable", "files not compared"
    ),
    GroupKind.NOT_AT_ORIGIN: Wording(_ERROR, "is not at the origin", "are not at the origin", "not at the origin"),
    GroupKind.IN_HOUSE: Wording(_WARNING, "is in-house (not compared)", "are in-house (not compared)", "in-house"),
    GroupKind.PENDING: Wording(
        _UNKNOWN, "differs (files not compared yet)", "differ (files not compared yet)", "comparing files…"
    ),
    GroupKind.OTHER_FILES: Wording(_WARNING, "has other files", "have other files"),
    GroupKind.REPACKAGED: Wording(
        _WARNING, "has the same files in another zip", "have the same files in another zip", "same files"
    ),
    GroupKind.RENEWAL: Wording(
        _WARNING, "is unchanged and needs renewal", "are unchanged and need renewal", "needs renewal"
    ),
    GroupKind.REJECTED: Wording(_ERROR, "is rejected", "are rejected"),
    GroupKind.UNCHECKED: Wording(_UNKNOWN, "could not be downloaded or checked", "could not be downloaded or checked"),
    GroupKind.WAITING: Wording(
        _WARNING,
        "is identical, and can be locked once the build is approved, if the build is your own",
        "are identical, and can be locked once the build is approved, if the build is your own",
    ),
    GroupKind.APPROVED: Wording(_GOOD, "approved", "approved"),
    GroupKind.IDENTICAL: Wording(_GOOD, "identical", "identical"),
    GroupKind.MISSING: Wording(Indicator(DASH, ColorRole.MUTED), "not mirrored", "not mirrored"),
}
_CAUSES: Final = {
    Rejection.INIT_FAILS: "`init` would fail",
    Rejection.KEY_NOT_PINNED: "key not pinned",
    Rejection.NO_ACCEPTED_SIGNATURE: "no accepted signature",
    Rejection.REQUIREMENT: "`require` not met",
    Rejection.REPLACEMENT: "possible replacement",
    Rejection.OTHER_SIGNER: "signing key changed",
}
"""Each is short enough for a package's row. The package's details have the full sentence."""
_VERBS: Final = {
    FileChange.ADDED: ("adds", "add"),
    FileChange.REMOVED: ("removes", "remove"),
    FileChange.CHANGED: ("changes", "change"),
    FileChange.MODE_CHANGED: ("changes the mode of", "change the mode of"),
}


def format_platforms(package: MirrorPackage) -> str:
    if len(package.platforms) == 1:
        return str(package.platforms[0])
    return f"{len(package.platforms) or 'all'} platforms"


def inflect(count: int, singular: str, plural: str) -> str:
    if count == 1:
        return singular
    return plural


def describe_difference(difference: Difference, count: int) -> str:
    """Return the words that follow a number of packages, such as "add NOTICE.txt"."""
    if difference.files:
        return _describe_changes(difference.files, count)
    wording = WORDINGS[difference.kind]
    text = inflect(count, wording.singular, wording.plural)
    if difference.rejection is not None:
        text += f" ({_CAUSES[difference.rejection]})"
    return text


def _describe_changes(files: Sequence[ChangedFile], count: int) -> str:
    by_verb: dict[str, list[str]] = {}
    for file in files[:_MAX_NAMED_FILES]:
        by_verb.setdefault(inflect(count, *_VERBS[file.change]), []).append(file.path)
    parts = [f"{verb} {', '.join(paths)}" for verb, paths in by_verb.items()]
    if rest := files[_MAX_NAMED_FILES:]:
        parts.append(f"{inflect(count, 'differs', 'differ')} in {format_count(len(rest), 'more file')}")
    return " and ".join(parts)


def render_note(difference: Difference) -> Content:
    """Render a few words for a package's row."""
    if difference.files:
        return render_plain(_describe_changes(difference.files, 1))
    wording = WORDINGS[difference.kind]
    if difference.rejection is not None:
        return render_plain(_CAUSES[difference.rejection], wording.style)
    return render_plain(wording.note, wording.style)


def describe_files(package: MirrorPackage, diff: PackageDiff | LockwardenError | None) -> str:
    """Return a sentence about any package. It names the differing files once they are known."""
    if package.status is not MirrorStatus.DIFFERENT or diff is None or package.is_for_other_platform:
        return package.detail
    if isinstance(diff, LockwardenError):
        return f"{package.detail}, but could not be listed ({diff.message})"
    differences = summarize_differences(diff)
    names = summarize_names((f"{file.path} ({file.change.label})" for file in differences.files), _MAX_NAMED_FILES)
    count = f"{differences.differing:,} of {format_count(differences.total, 'file')}"
    return f"differs from {package.provider.address.hostname.display} in {count}: {names}"
