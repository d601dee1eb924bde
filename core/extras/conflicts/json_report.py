"""JSON output of `resolve` (`lockwarden.resolution/1`)."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Final, Literal, Self

from msgspec import Struct

from lockwarden.core.extras.conflicts.merge import Candidate, OmittedHash, ResolvedProvider
from lockwarden.core.extras.conflicts.resolution import ResolvedFile
from lockwarden.core.extras.conflicts.text_report import format_diff_line
from lockwarden.core.reports.model.diffs import compute_diff
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.reports.model.json_values import ProblemJson, SourceJson, ToolJson, encode_hashes, encode_platforms
from lockwarden.core.reports.model.limits import SizeBudget, truncate_text
from lockwarden.core.reports.model.reason_lines import format_reasons
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.suggested_commands import NO_OPTIONS, RepeatedOptions, complete_commands
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.conflict_markers import Hunk
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictKind, ConflictSide
from lockwarden.core.values.problem import Problem

_MAX_LABEL_LENGTH: Final = 1_000
_MAX_DIFF_BYTES: Final = 16_000_000
"""Approximate limit per file."""


def _truncate_diff(lines: list[str]) -> list[str]:
    included = SizeBudget(_MAX_DIFF_BYTES).take("lines", lines)
    omitted = len(lines) - len(included)
    return [*included, f"… ({omitted} more lines)"] if omitted else included


class HunkJson(Struct, frozen=True, kw_only=True):
    """One conflict in the file."""

    first: int
    """The line of its first marker."""
    last: int
    ours: str
    """The conflict marker's label for our side. Untrusted text from the file."""
    theirs: str
    has_base: bool
    """Whether the conflict includes the merge base. The base is ignored."""

    @classmethod
    def from_hunk(cls, hunk: Hunk) -> Self:
        return cls(
            first=hunk.first,
            last=hunk.last,
            ours=truncate_text(hunk.ours, _MAX_LABEL_LENGTH),
            theirs=truncate_text(hunk.theirs, _MAX_LABEL_LENGTH),
            has_base=hunk.has_base,
        )


class SideJson(Struct, frozen=True, kw_only=True):
    """One side of the conflict."""

    name: str
    """The name to pass to `--take`: `ours`, `theirs`, `block-2` and so on."""
    label: str
    """The side's label in the merge. May be empty."""
    providers: int
    """Number of locked providers."""

    @classmethod
    def from_side(cls, side: ConflictSide) -> Self:
        return cls(
            name=side.name, label=truncate_text(side.label, _MAX_LABEL_LENGTH), providers=len(side.lock_file.providers)
        )


class SideHashJson(Struct, frozen=True, kw_only=True):
    """A hash that a side locks, with its verdict for the version of that side."""

    hash: str
    line: int | None
    """Line in the file on disk, or in the side's own content if it was read from the Git index."""
    verdict: Verdict
    platforms: list[str]
    reasons: list[str]
    """Empty for a confirmed hash."""

    @classmethod
    def from_row(cls, row: HashRow) -> Self:
        return cls(
            hash=row.hash.text,
            line=row.line,
            verdict=row.verdict,
            platforms=encode_platforms(row.platforms),
            reasons=[] if row.verdict is Verdict.CONFIRMED else list(format_reasons(row.reasons)),
        )


class CandidateJson(Struct, frozen=True, kw_only=True):
    """One side's entry for a provider."""

    side: str
    version: str
    constraints: str
    line: int
    hashes: list[SideHashJson]

    @classmethod
    def from_candidate(cls, candidate: Candidate) -> Self:
        return cls(
            side=candidate.side,
            version=str(candidate.entry.version),
            constraints=candidate.entry.constraints,
            line=candidate.entry.line,
            hashes=[SideHashJson.from_row(row) for row in candidate.review.rows if row.locked],
        )


class LeftOutHashJson(Struct, frozen=True, kw_only=True):
    """A hash from one of the sides that is omitted from the resolved entry."""

    hash: str
    sides: list[str]
    verdict: Verdict
    """The verdict for the selected version."""
    other_version: bool
    """Whether the hash occurs only on sides that lock a different version."""
    reasons: list[str]

    @classmethod
    def from_hash(cls, omitted: OmittedHash) -> Self:
        return cls(
            hash=omitted.row.hash.text,
            sides=list(omitted.sides),
            verdict=omitted.row.verdict,
            other_version=omitted.other_version,
            reasons=list(format_reasons(omitted.row.reasons)),
        )


class ResolvedProviderJson(Struct, frozen=True, kw_only=True):
    """A provider whose entries conflict."""

    address: str
    sides: list[CandidateJson]
    version: str
    """The selected version."""
    why: str
    resolved: bool
    """False if the entry needs a review, in which case the file is not written."""
    constraints: str
    hashes: list[str]
    """The hashes of the resolved entry. All are confirmed or approved."""
    left_out: list[LeftOutHashJson]
    notes: list[str]
    problems: list[ProblemJson]
    """Why the provider is not resolved, or the findings about its resolved entry, such as a new signer."""

    @classmethod
    def from_provider(
        cls, provider: ResolvedProvider, problems: Iterable[Problem], render_hint: Callable[[str], str]
    ) -> Self:
        entry = provider.entry
        return cls(
            address=str(provider.address),
            sides=[CandidateJson.from_candidate(candidate) for candidate in provider.candidates],
            version=str(provider.version),
            why=provider.reason,
            resolved=entry is not None,
            constraints="" if entry is None else entry.constraints,
            hashes=[] if entry is None else encode_hashes(entry.hash_set),
            left_out=[LeftOutHashJson.from_hash(omitted) for omitted in provider.omitted],
            notes=list(provider.notes),
            problems=[ProblemJson.from_problem(problem, render_hint=render_hint) for problem in problems],
        )


class ConfigurationConflictJson(Struct, frozen=True, kw_only=True):
    """A configuration file of the root that has a merge conflict."""

    path: str
    resolved: bool
    """Whether the file is written together with the lock file. Otherwise it needs an editor."""
    line: int | None = None
    """The first conflict marker of a file that needs an editor."""
    reason: str = ""
    """Why the file needs an editor."""
    difference: list[str] = []


def _list_configuration_files(file: ResolvedFile) -> list[ConfigurationConflictJson]:
    files = []
    for edit in file.edits:
        difference = _truncate_diff(list(map(format_diff_line, compute_diff(edit.before, edit.after))))
        files.append(ConfigurationConflictJson(path=edit.path, resolved=True, difference=difference))
    files += (
        ConfigurationConflictJson(path=left.path, resolved=False, line=left.line, reason=left.reason)
        for left in file.editor_conflicts
    )
    return files


class ResolvedFileJson(Struct, frozen=True, kw_only=True):
    """One lock file."""

    path: str
    conflict: ConflictKind | None
    """The kind of conflict. Null if the file has none or is unreadable."""
    exit_code: ExitCode
    written: bool
    hunks: list[HunkJson]
    sides: list[SideJson]
    providers: list[ResolvedProviderJson]
    alike: list[str]
    """Providers that are identical on all sides and are left unchanged."""
    difference: list[str]
    """The change as a unified diff without file headers. Line endings other than LF are escaped."""
    configuration_files: list[ConfigurationConflictJson]
    problems: list[ProblemJson]

    @classmethod
    def from_file(
        cls,
        resolved_file: ResolvedFile,
        *,
        written: bool,
        problems: Iterable[Problem] = (),
        options: RepeatedOptions = NO_OPTIONS,
    ) -> Self:
        result = resolved_file.resolution
        lines = [] if resolved_file.after is None else compute_diff(result.conflict.data, resolved_file.after)
        errors = list(problems)
        # Without its root, a hint's `resolve --take` would select that version in every conflict.
        render_hint = partial(complete_commands, lock_files=[resolved_file.path], options=options)
        return cls(
            path=resolved_file.path,
            conflict=result.conflict.kind,
            exit_code=combine_exit_codes((select_exit_code(unusable=bool(errors)), resolved_file.exit_code)),
            written=written,
            hunks=[HunkJson.from_hunk(hunk) for hunk in result.conflict.hunks],
            sides=[SideJson.from_side(side) for side in result.conflict.sides],
            providers=[
                ResolvedProviderJson.from_provider(provider, resolved_file.list_problems(provider), render_hint)
                for provider in result.providers
            ],
            alike=[str(provider.address) for provider in result.unchanged],
            difference=_truncate_diff(list(map(format_diff_line, lines))),
            configuration_files=_list_configuration_files(resolved_file),
            problems=[ProblemJson.from_problem(problem) for problem in errors],
        )

    @classmethod
    def from_problems(cls, path: str, problems: Iterable[Problem]) -> Self:
        """Build the entry for a file that has no conflict or is unreadable."""
        errors = list(problems)
        return cls(
            path=path,
            conflict=None,
            exit_code=select_exit_code(unusable=bool(errors)),
            written=False,
            hunks=[],
            sides=[],
            providers=[],
            alike=[],
            difference=[],
            configuration_files=[],
            problems=[ProblemJson.from_problem(problem) for problem in errors],
        )


class ResolutionJson(Struct, frozen=True, kw_only=True):
    """Output of `lockwarden resolve --format json`.

    Within version 1, fields may be added but are never removed or redefined.
    """

    schema: Literal["lockwarden.resolution/1"] = "lockwarden.resolution/1"
    tool: ToolJson
    exit_code: ExitCode
    """Result for the resolved files. 0: passed. 1: findings. 2: a file could not be read or written. 3: verification
    was incomplete.
    """
    sources: list[SourceJson]
    lock_files: list[ResolvedFileJson]


def render_resolution_json(
    result: RunResult, files: Mapping[str, ResolvedFileJson], exit_code: ExitCode, *, version: str
) -> str:
    """Render the report. `result` is the audit of all conflict sides."""
    document = ResolutionJson(
        tool=ToolJson(version=version),
        exit_code=exit_code,
        sources=[SourceJson.from_source(source) for source in result.sources],
        lock_files=list(files.values()),
    )
    return format_json(document)
