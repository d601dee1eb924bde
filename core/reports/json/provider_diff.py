"""The JSON diff of two provider packages, `lockwarden.package-diff/1`."""

from typing import Literal, Self

from msgspec import Struct

from lockwarden.core.reports.json.builds import DeclaredBuildsJson
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import ToolJson, encode_hash
from lockwarden.core.reports.modules.json_package_diff import FileDiffJson
from lockwarden.core.review.contents.package_diff import PackageDiff
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.rereleases.model import PackageRelation
from lockwarden.core.values import Hash


class ComparedArchiveJson(Struct, frozen=True, kw_only=True):
    """One of the two compared packages."""

    name: str
    """The package's path or zh hash, as given on the command line, or its release and platform."""
    zh: str
    size: int
    """The archive size in bytes."""
    h1: str | None
    """The h1 that `init` records. Null if it cannot be computed."""

    @classmethod
    def from_model(cls, name: str, zh: Hash, size: int, h1: Hash | None) -> Self:
        return cls(name=name, zh=zh.text, size=size, h1=encode_hash(h1))


class ProviderDiffJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden package-diff --format json`.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.package-diff/1"] = "lockwarden.package-diff/1"
    tool: ToolJson
    exit_code: ExitCode
    """0 if the archives are identical, 1 if they differ."""
    relation: PackageRelation
    before: ComparedArchiveJson
    after: ComparedArchiveJson
    files: list[FileDiffJson]
    """The files that differ."""
    alike: int
    """The number of identical files."""
    left_out: int
    """The number of differing files omitted from `files`."""
    declared_builds: DeclaredBuildsJson | None = None


def render_provider_diff_json(
    before: ComparedArchiveJson,
    after: ComparedArchiveJson,
    diff: PackageDiff,
    relation: PackageRelation,
    exit_code: ExitCode,
    *,
    version: str,
) -> str:
    return format_json(
        ProviderDiffJson(
            tool=ToolJson(version=version),
            exit_code=exit_code,
            relation=relation,
            before=before,
            after=after,
            files=[FileDiffJson.from_model(file) for file in diff.files],
            alike=diff.unchanged,
            left_out=diff.omitted,
            declared_builds=None if diff.builds is None else DeclaredBuildsJson.from_model(diff.builds),
        )
    )
