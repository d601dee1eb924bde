"""Resolve every provider in a conflicted lock file."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import partial

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.extras.conflicts.merge import (
    Candidate,
    MergeChoices,
    ResolvedProvider,
    has_conflict,
    is_version_open,
    merge_entries,
    resolve_provider,
    restore_platforms,
    select_version,
)
from lockwarden.core.extras.conflicts.version_lines import EditorConflict, LineEdit
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.evaluation.batch import BatchEvaluator, Evaluators
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes
from lockwarden.core.review.gate.model import PermittedContent, Refusal, Ruling
from lockwarden.core.review.model.side_rules import RULES_DISAGREE
from lockwarden.core.review.repairs.floating_copies import (
    describe_downgrade,
    find_excluding_copy,
    omit_floating_copies,
    suggest_module_update,
)
from lockwarden.core.review.repairs.repair_rules import may_allow
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.configuration.requirements import NOTHING_REQUIRED, ConfigurationRequirements
from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.terraform.lockfile.edit import normalise_entry
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.resolved_text import render_resolved_lock_file
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values import Action, Hint, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.problem import Problem


class Resolution(Struct, frozen=True, kw_only=True):
    conflict: ConflictedLockFile
    reviews: tuple[Review, ...]
    """One review per side, in side order."""
    choices: MergeChoices
    providers: tuple[ResolvedProvider, ...]
    """The conflicting providers, sorted by address."""
    unchanged: tuple[LockedProvider, ...]
    """Providers that are identical on all sides."""
    removed: tuple[ProviderAddress, ...] = ()
    """Providers that one side removed since the merge base."""

    @property
    def unresolved(self) -> tuple[ResolvedProvider, ...]:
        """Providers that the gate has refused. Any of these prevents writing the file."""
        return tuple(provider for provider in self.providers if provider.entry is None)

    @property
    def entries(self) -> tuple[LockedProvider, ...]:
        return (*self.unchanged, *(provider.entry for provider in self.providers if provider.entry is not None))

    def render_lock_file(self, second_reader: SecondReader) -> bytes:
        """Render the resolved file. `unresolved` must be empty. Raises LockFileEditError."""
        return render_resolved_lock_file(self.conflict, self.entries, second_reader)

    def compute_exit_code(self, after: Review | None) -> ExitCode:
        """Return the exit code, given the review `after` of the resolved file."""
        codes = [provider.exit_code for provider in self.providers]
        if after is not None:
            codes.append(after.exit_code)
        return combine_exit_codes(codes)


def resolve_conflict(
    conflict: ConflictedLockFile,
    reviews: Sequence[Review],
    choices: MergeChoices,
    *,
    required: ConfigurationRequirements = NOTHING_REQUIRED,
    deciding: ConfigurationRequirements | None = None,
    format_path: Callable[[str], str] = str,
    evaluators: Evaluators = BatchEvaluator,
) -> Resolution:
    """Resolve a conflict from the reviews of its sides. Raises InputError as `select_version` does.

    `deciding` is `required` without the constraints that `resolve` has merged itself. They follow from the selected
    version, so they must not count as the user's choice of it.
    """
    deciding = deciding or required
    by_address: defaultdict[ProviderAddress, list[tuple[int, Candidate]]] = defaultdict(list)
    for number, (side, review) in enumerate(zip(conflict.sides, reviews, strict=True)):
        for provider in review.providers:
            by_address[provider.address].append((number, Candidate(side=side.name, review=provider)))
    complete_sides = tuple(conflict_side.name for conflict_side in conflict.sides if conflict_side.layer == 1)
    providers, unchanged, removed = [], [], []
    for address in sorted(by_address, key=lambda address: address.sort_key):
        entries = by_address[address]
        candidates = tuple(candidate for _, candidate in entries)
        if not has_conflict(candidates, complete_sides):
            unchanged.append(candidates[0].entry)
            continue
        base = conflict.base.provider(address) if conflict.base else None
        if base and choices.get_choice(address)[0] is None and _was_removed(base, candidates, required):
            removed.append(address)
            continue
        # A Stack ignores a component's ceiling only if every side has passed it. One side may have just added it.
        lowest = min(candidate.entry.version for candidate in candidates)
        allows = partial(may_allow, deciding, conflict.client, address, locked=lowest)
        select = partial(select_version, candidates, choices, base=base.version if base else None)
        version, reason = select(allows=allows)
        constraints = required.get_constraints(address)
        if required.is_terraform_stack:
            constraints = None  # Its client writes no `constraints`, so the entry keeps what its side has.
        merged = merge_entries(candidates, version, choices, required=constraints)
        number, selected = next(pair for pair in entries if pair[1].entry.version == version)
        evaluator = evaluators(reviews[number].settings)
        evaluated = reviews[number].evaluate_entry(selected.review, merged, evaluator)
        rejection = _find_rejection(selected, reviews[number], evaluator)
        if rejection is None:
            evaluated = restore_platforms(candidates, evaluated, reviews[number], evaluator)
        rules, ours = reviews[number].context, reviews[0].lock_file.provider(address)
        is_open = is_version_open(candidates, choices, allows)
        evidence = reviews[number].evidence[address]
        resolved = resolve_provider(
            candidates,
            evaluated,
            rules,
            evidence,
            ours=ours,
            is_open=is_open,
            accepted=reviews[number].accepted.get(address, Precedents()),
            allows=allows,
            other_choices=choices.list_arguments(other for other in by_address if other != address),
            reason=reason,
            required=constraints,
        )
        if rejection is not None and resolved.entry is not None:
            resolved = _mark_rejected(resolved, rejection, allows)
        # A constraint that cannot be read may exclude either version, so only the user can choose.
        unknown = required.find_unknown_constraint(address)
        if unknown is not None and is_open:
            take = Hint(f"choose one of the sides' versions with `--take {address}=VERSION`", Action.TAKE_SIDE)
            refusal = Refusal(unknown.describe(format_path), "correct the configuration first, or " + take)
            resolved = _leave_undecided(resolved, refusal)
        # `resolve` downloads no module, so it cannot tell whether an installed one is outdated.
        without_copies = omit_floating_copies(deciding)
        preferred, _ = select(allows=partial(may_allow, without_copies, conflict.client, address, locked=lowest))
        if preferred > version and (copy := find_excluding_copy(required, conflict.client, address, preferred)):
            take = Hint(f"repeat this command with `--take {address}={version}`", Action.TAKE_SIDE)
            hint = suggest_module_update(conflict.client, take)
            resolved = _leave_undecided(resolved, Refusal(describe_downgrade(copy, preferred, version), hint))
        providers.append(resolved)
    return Resolution(
        conflict=conflict,
        reviews=tuple(reviews),
        choices=choices,
        providers=tuple(providers),
        unchanged=tuple(unchanged),
        removed=tuple(removed),
    )


def _find_rejection(selected: Candidate, review: Review, evaluator: BatchEvaluator) -> Problem | None:
    """Return the error of a release that its own side accepts, but whose key the merged policy does not."""
    rules = review.context.side_rules
    if rules is None or selected.review.has_failed:
        return None
    after_merge = replace(review, context=review.context.with_rules(rules.after))
    problems = after_merge.evaluate_entry(selected.review, selected.entry, evaluator).problems
    return next((problem for problem in problems if problem.code is ProblemCode.KEY_CHANGED), None)


def _mark_rejected(
    resolved: ResolvedProvider, rejection: Problem, allows: Callable[[Version], bool]
) -> ResolvedProvider:
    """The side has committed the release, so it can stay. But it gains no hash, and must not look confirmed."""
    notes = []
    versions = (side.entry.version for side in resolved.candidates)
    if others := [version for version in versions if version != resolved.version and allows(version)]:
        notes.append(f"To go back instead, repeat this command with `--take {resolved.address}={max(others)}`")
    problems = (problem for problem in resolved.problems if problem != RULES_DISAGREE)
    return replace(resolved, problems=(*problems, rejection), notes=tuple(notes), is_rejected=True)


def _leave_undecided(resolved: ResolvedProvider, refusal: Refusal) -> ResolvedProvider:
    return replace(resolved, ruling=Ruling(refusal=refusal), problems=(), omitted=(), notes=(), is_undecided=True)


def _was_removed(base: LockedProvider, candidates: Sequence[Candidate], required: ConfigurationRequirements) -> bool:
    """Return whether one side removed the entry, and neither the configuration nor the other side needs it."""
    is_unused = required.is_complete or normalise_entry(base) == normalise_entry(candidates[0].entry)
    return len(candidates) == 1 and is_unused and not required.requires(base.address)


def validate_merge_choices(choices: MergeChoices, conflicts: Iterable[ConflictedLockFile]) -> None:
    """Raise InputError if there are conflicts and a choice names a provider that none of them locks."""
    sides = (side for conflict in conflicts for side in conflict.sides)
    addresses = dict.fromkeys(str(entry.address) for side in sides for entry in side.lock_file.providers)
    for name in choices.by_provider if addresses else ():
        if not any(f"/{address}".endswith(f"/{name}") for address in addresses):
            raise InputError(
                f"`--take` names “{name}”, which is not locked on any side of the merge",
                hint=f"choose one of: {', '.join(addresses)}",
            )


class ResolvedFile(Struct, frozen=True, kw_only=True):
    """A resolution and the file content it produces."""

    resolution: Resolution
    after: PermittedContent | None
    """The resolved content, or None if any provider is unresolved."""
    review: Review | None
    """Review of the resolved file, reusing the audits of the sides."""
    edits: tuple[LineEdit, ...] = ()
    """The configuration files that are written together with `after`."""
    editor_conflicts: tuple[EditorConflict, ...] = ()

    @property
    def path(self) -> str:
        return self.resolution.conflict.path

    @property
    def exit_code(self) -> ExitCode:
        return self.resolution.compute_exit_code(self.review)

    def list_problems(self, provider: ResolvedProvider) -> list[Problem]:
        """Return the gate's refusal or warnings, and the problems of the resolved entry."""
        if self.review is not None:
            return list(self.review.get_provider(provider.address).problems)
        refusal = provider.ruling.refusal
        if refusal is None:
            return list(provider.problems)
        code, severity = ProblemCode.FIX_REFUSED, Severity.ERROR
        if provider.exit_code is ExitCode.INCOMPLETE:
            code, severity = ProblemCode.FIX_INCOMPLETE, Severity.WARNING
        message = f"cannot resolve {provider.address}: {refusal.message}"
        return [
            Problem(code=code, severity=severity, message=message, hint=refusal.hint, subject=str(provider.address))
        ]
