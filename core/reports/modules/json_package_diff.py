"""JSON models for `lockwarden modules --diff`. Secrets in sources are redacted."""

from typing import Final, Self

from msgspec import Struct

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.reports.model.module_lines import format_call_name
from lockwarden.core.review.contents.package_diff import FileChange, FileDiff, PackageDiff, PackageFile
from lockwarden.core.review.modules.model.listing import DiffedCall
from lockwarden.core.review.modules.model.resolution import Unresolved
from lockwarden.core.values.urls.source_redaction import redact_committed_source

_MAX_PATH_LENGTH: Final = 1_000


class PackageFileJson(Struct, frozen=True, kw_only=True):
    """One file of a package."""

    sha256: str
    size: int | None
    """The file size in bytes. Null if only the digest is known."""
    mode: str | None
    """Octal permissions. Null if the package does not record them."""
    program: str
    """The executable format of the provider binary. Empty for other files."""

    @classmethod
    def from_model(cls, file: PackageFile | None) -> Self | None:
        if file is None:
            return None
        mode = None if file.mode is None else f"{file.mode:o}"
        return cls(sha256=file.digest, size=file.size, mode=mode, program=file.program)


class FileDiffJson(Struct, frozen=True, kw_only=True):
    """One file that differs."""

    path: str
    change: FileChange
    before: PackageFileJson | None
    """The file in the old package. Null if the file was added."""
    after: PackageFileJson | None
    """The file in the new package. Null if the file was removed."""
    lines: list[str]
    """A unified diff without its header. Long lines are truncated."""
    not_shown: str | None
    """Why `lines` is empty or incomplete. Otherwise null."""

    @classmethod
    def from_model(cls, diff: FileDiff) -> Self:
        return cls(
            path=truncate_text(diff.path, _MAX_PATH_LENGTH),
            change=diff.change,
            before=PackageFileJson.from_model(diff.before),
            after=PackageFileJson.from_model(diff.after),
            lines=list(diff.lines),
            not_shown=diff.omission or None,
        )


class PackageDiffJson(Struct, frozen=True, kw_only=True):
    """The diff between the locked and current packages of a module source."""

    key: str
    """The dotted path of the module call, such as network.subnets."""
    source: str
    before: str | None
    """The locked revision. Null if no diff is available."""
    after: str | None
    unknown: str | None
    """Why no diff is available. Otherwise null."""
    files: list[FileDiffJson]
    alike: int
    """The number of identical files."""
    left_out: int
    """The number of differing files omitted from `files`."""

    @classmethod
    def from_model(cls, diffed: DiffedCall) -> Self:
        diff = diffed.diff
        available = diff if isinstance(diff, PackageDiff) else None
        return cls(
            key=format_call_name(diffed.listed),
            source=redact_committed_source(diffed.listed.call.source),
            before=None if available is None else available.before,
            after=None if available is None else available.after,
            unknown=diff.reason if isinstance(diff, Unresolved) else None,
            files=[] if available is None else list(map(FileDiffJson.from_model, available.files)),
            alike=0 if available is None else available.unchanged,
            left_out=0 if available is None else available.omitted,
        )
