"""The JSON module listing, `lockwarden.modules/1`. Secrets in sources are redacted."""

from collections.abc import Callable, Iterable
from typing import Final, Literal, Self

import msgspec
from msgspec import UNSET, Struct, UnsetType

from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import Time, encode_time
from lockwarden.core.reports.model.limits import MAX_JSON_SIZE, SizeBudget, fit_json, truncate_text
from lockwarden.core.reports.model.module_lines import format_call_name
from lockwarden.core.reports.modules.json_package_diff import PackageDiffJson
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.modules.model.comparison import CopyComparison, CopyState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import DiffedCall, ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.model.lock_changes import LockChange, LockChangeKind
from lockwarden.core.review.modules.model.module_lock import LockedModule
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.rules.findings import ModuleFinding, collect_module_findings
from lockwarden.core.values import Client, ProblemCode, Severity
from lockwarden.core.values.urls.source_redaction import redact_committed_source

_MAX_TEXT_LENGTH: Final = 200


class ModuleProblemJson(Struct, frozen=True, kw_only=True):
    """A finding about a module call. An error causes exit code 1, and a warning causes exit code 3."""

    code: ProblemCode
    """A stable problem code."""
    severity: Severity
    message: str
    hint: str

    @classmethod
    def from_model(cls, finding: ModuleFinding) -> Self:
        return cls(code=finding.code, severity=finding.severity, message=finding.message, hint=finding.hint)


class LockedModuleJson(Struct, frozen=True, kw_only=True):
    """A module lock entry."""

    revision: str | None
    """The locked commit ID or digest. Null if the source was not resolved."""
    h1: str | None
    """The hash of the installed files. Null if the module was not installed."""
    by: str
    """Who locked the module, according to their Git configuration. Not verified."""
    at: Time

    @classmethod
    def from_model(cls, entry: LockedModule) -> Self:
        return cls(
            revision=entry.revision or None,
            h1=entry.h1 if entry.files else None,
            by=truncate_text(entry.by, _MAX_TEXT_LENGTH),
            at=encode_time(entry.at),
        )


class ResolvedJson(Struct, frozen=True, kw_only=True):
    """The commit or digest that a module source currently points to."""

    revision: str
    """The commit ID, or the manifest or archive digest."""
    package: str | None
    """The package digest, if it differs from `revision`."""
    how: str
    pinned: str | None
    """The source address pinned to this revision, with secrets redacted.

    Null if the source is already pinned or cannot be pinned.
    """

    @classmethod
    def from_model(cls, resolved: Resolved) -> Self:
        return cls(
            revision=resolved.revision,
            package=resolved.package or None,
            how=truncate_text(resolved.description, _MAX_TEXT_LENGTH),
            pinned=redact_committed_source(resolved.pinned) if resolved.pinned else None,
        )


class ComparisonJson(Struct, frozen=True, kw_only=True):
    """An installed module compared with its current upstream package."""

    state: CopyState
    differences: list[str]
    """The first few differences between the installed and upstream files."""
    reason: str | None
    """Why the comparison was not possible, or which revisions differ."""
    installed: str | None
    """The h1 of the installed files."""
    package: str | None
    """The h1 that the installed files should have, computed from the upstream package."""

    @classmethod
    def from_model(cls, comparison: CopyComparison) -> Self:
        return cls(
            state=comparison.state,
            differences=[truncate_text(difference, _MAX_TEXT_LENGTH) for difference in comparison.differences],
            reason=comparison.reason or None,
            installed=comparison.installed or None,
            package=comparison.package or None,
        )


class LockChangeJson(Struct, frozen=True, kw_only=True):
    """A change to a module lock entry."""

    kind: LockChangeKind
    source: str
    """The source address, with secrets redacted."""
    before: LockedModuleJson | None
    """The entry in the base revision, where the source address may be written differently. Null for a new entry."""
    after: LockedModuleJson | None
    """The new entry. Null if it was removed."""
    counts: bool
    """Whether the policy in the base revision accepts the change."""

    @classmethod
    def from_model(cls, change: LockChange) -> Self:
        return cls(
            kind=change.kind,
            source=redact_committed_source(change.entry.source),
            before=None if change.before is None else LockedModuleJson.from_model(change.before),
            after=None if change.after is None else LockedModuleJson.from_model(change.after),
            counts=change.is_trusted,
        )


class ModuleCallJson(Struct, frozen=True, kw_only=True):
    """One module call."""

    key: str
    """The dotted call path, such as network.subnets."""
    path: str
    line: int
    source: str | None
    """The source address, with secrets redacted. Null if it is not a literal."""
    version: str | None
    """The version constraint."""
    kind: str | None
    """The source type: local, registry, git, hg, http, s3, gcs, oci or file. Null if unknown."""
    pinning: Pinning = msgspec.field(name="class")
    """Whether the source always installs the same content or can change, as a tag or branch can."""
    reason: str
    unverifiable_transport: str | None
    """Why downloading from this source is insecure, for example because it uses plain HTTP. Otherwise null."""
    secrets: list[str]
    """Names of the possible secrets in the address, without their values."""
    installed: InstalledState | None
    """Whether `init` has installed the module. Null for local modules."""
    folder: str | None
    installed_version: str | None
    locked: LockedModuleJson | None
    """The module lock entry, if any."""
    resolved: ResolvedJson | None
    """The source's current revision. Null if resolution failed or was not requested."""
    comparison: ComparisonJson | None
    """The installed copy compared with upstream. Null if not compared."""
    lock_change: LockChangeJson | None
    """The change to this call's module lock entry. Null if it is unchanged or without --base."""
    problems: list[ModuleProblemJson]

    @classmethod
    def from_model(cls, listed: ListedCall) -> Self:
        call, classification, lock_comparison = listed.call, listed.classification, listed.lock_comparison
        return cls(
            key=format_call_name(listed),
            path=call.path,
            line=call.line,
            source=redact_committed_source(call.source) if call.source else None,
            version=truncate_text(call.version, _MAX_TEXT_LENGTH) if call.version else None,
            kind=classification.kind or None,
            pinning=classification.pinning,
            reason=classification.reason,
            unverifiable_transport=classification.unverifiable_transport or None,
            secrets=list(classification.secrets),
            installed=listed.installed,
            folder=listed.directory or None,
            installed_version=listed.version or None,
            locked=None
            if lock_comparison is None or lock_comparison.entry is None
            else LockedModuleJson.from_model(lock_comparison.entry),
            resolved=ResolvedJson.from_model(listed.resolution) if isinstance(listed.resolution, Resolved) else None,
            comparison=None if listed.comparison is None else ComparisonJson.from_model(listed.comparison),
            lock_change=None if listed.lock_change is None else LockChangeJson.from_model(listed.lock_change),
            problems=list(map(ModuleProblemJson.from_model, collect_module_findings(listed))),
        )


class UnreadJson(Struct, frozen=True, kw_only=True):
    """A part of the configuration that could not be read."""

    path: str
    line: int | None
    message: str

    @classmethod
    def from_model(cls, problem: ReadingProblem) -> Self:
        return cls(path=problem.path, line=problem.line or None, message=problem.message)


class RootModuleJson(Struct, frozen=True, kw_only=True):
    """One root module."""

    path: str
    client: Client
    """Whether the configuration files were selected by Terraform's or OpenTofu's rules."""
    calls: list[ModuleCallJson]
    problems: list[UnreadJson]

    @classmethod
    def from_model(cls, listing: ModuleListing, budget: SizeBudget) -> Self:
        return cls(
            path=listing.path,
            client=listing.client,
            calls=budget.take("calls", map(ModuleCallJson.from_model, listing.calls)),
            problems=list(map(UnreadJson.from_model, listing.problems)),
        )


class ModulesJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden modules --format json`, with secrets in sources redacted.

    Version 1 may gain fields, but existing fields are never removed or redefined.
    """

    schema: Literal["lockwarden.modules/1"] = "lockwarden.modules/1"
    exit_code: ExitCode
    """0 passed, 1 findings, 2 unreadable input, 3 verification incomplete."""
    configurations: list[RootModuleJson]
    diffs: list[PackageDiffJson] | UnsetType = UNSET
    """File diffs for the sources that no longer match the module lock. Absent without --diff."""
    omitted: int | UnsetType = UNSET
    """The number of module calls omitted to keep the report within its size limit. Absent if zero."""


def render_modules_json(
    listings: Iterable[ModuleListing],
    exit_code: ExitCode,
    *,
    diffs: Iterable[DiffedCall] | None = None,
    limit: int = MAX_JSON_SIZE,
    on_omitted: Callable[[int], None] | None = None,
) -> str:
    """Render the listings as JSON. Calls that do not fit in `limit` bytes are counted in `omitted`."""
    all_listings, all_diffs = tuple(listings), tuple(diffs or ())

    def render(budget: int) -> tuple[str, int]:
        # Diffs are 2 levels deep and calls 4. Overestimate their size only if the report is too large anyway.
        remaining = SizeBudget(budget, depth=4 if budget < limit else 2)
        configurations = [RootModuleJson.from_model(listing, remaining) for listing in all_listings]
        included = UNSET if diffs is None else remaining.take("diffs", map(PackageDiffJson.from_model, all_diffs))
        omitted = sum(remaining.omitted.values())
        document = ModulesJson(
            exit_code=exit_code, configurations=configurations, diffs=included, omitted=omitted or UNSET
        )
        return format_json(document), omitted

    return fit_json(render, limit, on_omitted)
