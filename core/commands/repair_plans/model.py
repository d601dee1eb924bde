"""The inputs and results of a fix."""

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Self

from msgspec import Struct, field
from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.edits import ConstraintEdit, Exclusions, FileEdit, Hold
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.gate.model import PermittedContent, Ruling, Tampering
from lockwarden.core.review.model.constraint_conflicts import EditFacts, LocatedConstraint
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements, ProviderRequirement
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import Client, Hash, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.constraints import Term
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.hints import Action, join_sentences, record_plan, suggests
from lockwarden.core.values.levels import Level
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.cached_lock_files import CachedCopy, CacheRefresh
from lockwarden.core.workspace.layout.roots import format_path_from


class FixTarget(Struct, frozen=True, kw_only=True):
    """A lock file to repair or create."""

    lock_file: LockFile
    """Has no entries if the file is missing. Its `constraints` are already in canonical form."""
    original: bytes | None
    """The content on disk, or None if the file is missing."""
    context: ReviewContext
    client: Client
    """The client whose registry applies to a `source` without a host."""
    roots: tuple[Path, ...]
    """The roots that use the lock file."""
    requirements: ConfigurationRequirements
    """The combined requirements of `roots`."""
    is_leftover: bool = False
    """Whether the file is in a module or beside a Terragrunt parent, where `init` ignores it."""
    is_called_module: bool = False
    """Whether only a called module uses the file, and the user did not name that module."""
    exempt: frozenset[ProviderAddress] = frozenset()
    """The providers that `init` does not lock, because of `dev_overrides`."""
    committed: LockFile | None = None
    """The file at HEAD, or None if Git has none."""
    is_base_unreadable: bool = False
    """Whether `committed` is only the last readable version, as after a bad merge."""
    dropped_platforms: frozenset[Platform] = frozenset()
    """The platforms that the user no longer needs."""
    drops_leftovers: bool = False
    """Whether to remove the hashes that `find_leftover_hashes` returns."""
    prunes: bool = False
    """Whether to remove the entries that are no longer required."""
    has_failed_download: bool = False
    """Whether a module should have been read but was not, so that it may have any constraints."""
    requires_modules: bool = False
    """Whether the user passed `--fetch-modules`, so that a failed download makes the result incomplete."""
    skips_modules: bool = False
    """Whether the user turned off module downloads, and so answers for the constraints of those modules."""
    module_warnings: tuple[Problem, ...] = ()
    """The warnings about installed modules that are or may be outdated."""
    replaced_terms: Mapping[ProviderAddress, frozenset[Term]] = {}
    """The recorded terms that a partly read root has since edited in its own files. They do not bind an upgrade."""
    only: frozenset[ProviderAddress] | None = None
    """For `upgrade`, the providers to change and verify. None means all."""

    def selects(self, address: ProviderAddress) -> bool:
        return self.only is None or address in self.only

    @property
    def entries(self) -> tuple[LockedProvider, ...]:
        """The locked entries that this run may change."""
        return tuple(entry for entry in self.lock_file.entries if self.selects(entry.address))

    def list_requirements(self, address: ProviderAddress) -> list[ProviderRequirement]:
        """Return the places that are certain to require the provider."""
        return self.requirements.group_by_provider(self.client).get(address, [])

    def with_advice_facts(self, **facts: Any) -> Self:
        """Return a copy whose hints know more about the constraints. See `RootConstraints`."""
        constraints = replace(self.context.hints.constraints, **facts)
        return replace(self, context=self.context.with_hints(constraints=constraints))

    def with_edit_facts(self, facts: Mapping[ProviderRequirement, EditFacts]) -> Self:
        merged = {**dict(self.context.hints.constraints.edit_facts), **facts}
        return self.with_advice_facts(edit_facts=tuple(merged.items()))

    def locate_constraints(self, address: ProviderAddress) -> tuple[LocatedConstraint, ...]:
        return self.context.hints.constraints.locate(address)

    def knows_all_constraints(self, address: ProviderAddress) -> bool:
        return self.requirements.get_constraints(address) is not None

    def follows_callers(self, address: ProviderAddress) -> bool:
        """A tested module may lack the inputs or the installed modules of its callers, so it moves only if it must."""
        return self.is_called_module and not self.knows_all_constraints(address)

    def is_unused(self, address: ProviderAddress) -> bool:
        """Only a root that was read in full is known not to require a provider."""
        return self.is_leftover or (self.requirements.is_complete and not self.list_requirements(address))

    def format_path(self, path: str | Path) -> str:
        """Format an absolute path the way the user named the lock file."""
        return format_path_from(Path(self.lock_file.path).parent, path)

    @property
    def pruned(self) -> tuple[LockedProvider, ...]:
        """The entries to remove. Only a root that was read in full is known not to require a provider."""
        if not self.prunes or self.is_leftover or not self.requirements.is_complete:
            return ()
        # A fresh `init` may install a newer module, which can require any provider.
        if self.requirements.floating_copies:
            return ()
        required = self.requirements.group_by_provider(self.client)
        unlocked = [address for address in required if self.lock_file.provider(address) is None]
        # An entry that moves to the other default registry is removed only once its replacement has been locked.
        moving = {other for address in unlocked for other in iter_equivalent_addresses(address)}
        needed = moving.union(required)
        unused = (entry for entry in self.lock_file.providers if entry.address not in needed)
        return tuple(entry for entry in unused if self.requirements.find_removed_block(entry.address) is None)

    @property
    def addresses(self) -> tuple[ProviderAddress, ...]:
        """The providers that stay locked, or that need to be."""
        pruned = {entry.address for entry in self.pruned}
        locked = (
            entry.address for entry in self.lock_file.entries if pruned.isdisjoint({entry.address, entry.moved_from})
        )
        required = self.requirements.group_by_provider(self.client)
        needed = (address for address in required if address not in self.exempt)
        return tuple(filter(self.selects, dict.fromkeys((*locked, *needed))))


class Upgrade(Struct, frozen=True):
    """One argument of `upgrade` or `fix --upgrade`."""

    version: Version | None = None
    """None for the newest allowed version."""
    level: Level = Level.MAJOR
    edits_constraints: bool = False
    keeps_ceilings: bool = False
    """Whether a `<` bound inside a major version stays. It does in a routine upgrade of all providers."""

    @property
    def options(self) -> tuple[str, ...]:
        """The options that a suggested `upgrade` needs in order to do the same."""
        options = []
        if self.level is not Level.MAJOR:
            options += ["--level", self.level.value]
        if self.edits_constraints:
            options.append("--edit-constraints")
        return tuple(options)


class EntryPlan(Struct, frozen=True, kw_only=True):
    """The planned content of an entry, before its release is audited."""

    draft: LockedProvider
    """The selected version and constraints, with the hashes that are kept."""
    removed: dict[Hash, str]
    """The bad hashes, each with the reason for its removal."""
    current: ProviderReview | None
    """The review of the entry as it is."""
    previous: ProviderReview | None
    """The review of the release that the old hashes belong to, which may have another version or registry."""
    committed: ProviderReview | None = None
    """The review of the committed entry, if it has an `h1` that the current one lacks."""
    tampering: Tampering
    is_relocked: bool
    """Whether the release has no locked hashes yet, so that nothing but the sources vouches for it."""
    platforms: PlatformChoice
    """All the platforms to lock. `entries/planning.py` lists the rules that add to them."""
    named_platforms: frozenset[Platform]
    """The platforms that the user asked for, which must get an `h1`."""
    kept_h1: frozenset[Platform]
    """The platforms whose `h1` stays."""
    had_h1: frozenset[Platform] = frozenset()
    """The platforms whose `h1` is about to be replaced."""
    was_locked: frozenset[Platform] = frozenset()
    """The platforms whose `h1` or `zh` is about to be replaced."""
    own_builds: frozenset[Platform] = frozenset()
    """The platforms whose approved build is about to be replaced."""
    optional: frozenset[Platform] = frozenset()
    """Platforms to add if possible, because the committed entry or the file's other providers have them."""
    warnings: tuple[str, ...] = ()
    """Warnings about the selected version."""
    is_optional_upgrade: bool = False
    """Whether the command has chosen the version, although the locked one is still allowed."""
    precedents: Precedents = Precedents()
    """What may vouch for the draft's signer."""
    follows_other_entries: bool = False
    """Whether the entry's own platforms are unknown, so that it gets those of the file's other providers."""


class EntryFix(Struct, frozen=True, kw_only=True):
    """A change to one provider's entry."""

    before: LockedProvider | None
    after: LockedProvider
    removed: Mapping[Hash, str]
    """The reason for each removal, except for the valid hashes of a version that is no longer locked."""
    previous: LockedProvider | None = None
    """Like `before`, but also a committed entry that was deleted, or the entry for the other default registry."""
    warnings: tuple[str, ...] = ()
    problems: tuple[Problem, ...] = ()
    """The warnings that have a problem code. They become part of the entry's final review."""
    replaces: ProviderAddress | None = None
    """The entry for the other default registry that is removed in favour of this one."""
    ruling: Ruling = Ruling()
    """The entry is saved only if this permits it."""
    is_relocked: bool = False
    """Whether the entry had no hash of this release, for example because its `version` was edited by hand."""
    had_edited_version: bool = False
    """Whether the hashes of `before` belong to another version."""

    def with_problems(self, problems: Iterable[Problem], context: ReviewContext) -> Self:
        marked = (context.ignores.mark(problem, [self.after.address]) for problem in problems)
        return replace(self, problems=(*self.problems, *marked))

    def describe_problems(self) -> Iterator[str]:
        """Yield the text of each problem that the policy does not ignore."""
        for problem in self.problems:
            if problem.ignored_by is not None:
                continue
            # `init` would install a look-alike provider, and it usually runs before the commit.
            if problem.code is ProblemCode.CHANGE_NEAR_NAME:
                yield f"{problem.message}. Before you run `init`, " + problem.hint
            elif problem.hint:
                yield f"{problem.message}. Before you commit, " + problem.hint
            else:
                yield problem.message

    @property
    def notes(self) -> tuple[str, ...]:
        """The text of every warning, for the outputs that show no codes."""
        return (*self.warnings, *self.describe_problems())

    @property
    def is_major(self) -> bool:
        return self.previous is not None and self.previous.version.major != self.after.version.major

    @property
    def locks_new_release(self) -> bool:
        return self.before is None or self.before.version != self.after.version


class MirrorLag(Struct, frozen=True, kw_only=True):
    """What is known about newer versions of a provider that `init` installs only from mirrors."""

    message: str
    hint: str
    newest: Version | None = None
    """None if the origin registry was not asked, or did not respond."""


class OutdatedRoot(Struct, frozen=True, kw_only=True):
    path: str
    command: str
    """The program that runs the root: a client or Terragrunt."""
    has_outdated_module: bool = False


class FixedFile(Struct, frozen=True, kw_only=True):
    result: FileResult
    """The audit result after the fix."""
    before: bytes | None = None
    after: PermittedContent | None = None
    """None if neither the file nor its constraints change."""
    fixes: tuple[EntryFix, ...] = ()
    pruned: tuple[LockedProvider, ...] = ()
    """The entries that `--prune` removed."""
    original: LockFile | None = None
    """The parsed file before the fix."""
    other_audits: tuple[Audit, ...] = ()
    """The audits of the releases that were replaced or refused, for a preview."""
    holds: tuple[Hold, ...] = ()
    lags: tuple[tuple[ProviderAddress, MirrorLag], ...] = ()
    too_new: Mapping[ProviderAddress, tuple[Version, ...]] = {}
    """The versions that were skipped because of `min_age_days`."""
    denied: Mapping[ProviderAddress, tuple[Version, ...]] = {}
    """The newer versions that an upgrade skipped because of a ban."""
    beyond_level: Mapping[ProviderAddress, Version] = {}
    constraint_edits: tuple[ConstraintEdit, ...] = ()
    """The edits to the configuration that must be written together with this file."""
    roots: tuple[Path, ...] = ()
    """The roots that use the lock file."""
    cached_copies: tuple[CachedCopy, ...] = ()
    """Terragrunt's copies of the lock file, which must be updated together with it."""
    outdated_roots: tuple[OutdatedRoot, ...] = ()
    """The initialised roots that have not installed a newly locked release."""

    @property
    def is_created_from_module(self) -> bool:
        """Whether this is a Terragrunt unit's new lock file, which starts as a copy of its source module's."""
        is_created = self.before is None and self.after is not None
        return is_created and self.original is not None and bool(self.original.providers)


def list_configuration_edits(files: Iterable[FixedFile]) -> list[FileEdit]:
    return list(dict.fromkeys(edit.file for file in files for edit in file.constraint_edits))


class FixResult(Struct, frozen=True, kw_only=True):
    run: RunResult
    """The audit result of all files after the fix, including the entries that could not be fixed."""
    files: tuple[FixedFile, ...]
    has_outage: bool = False
    """Whether a source that did not respond, or refused access, may have changed the result."""
    exclusions: Exclusions = Exclusions()
    cache_refresh: CacheRefresh = field(default_factory=CacheRefresh)
    """Empty until the files are saved."""

    @property
    def changed(self) -> tuple[FixedFile, ...]:
        return tuple(file for file in self.files if file.after is not None)


class FixRefusedError(LockwardenError):
    """An entry must stay as it is."""

    problem_code = ProblemCode.FIX_REFUSED
    severity = Severity.ERROR

    def to_problem(self, subject: object, way_out: str = "") -> Problem:
        hint = join_sentences(self.hint, way_out)
        # The search has verified its version. An upgrade to the newest one would be refused again.
        if way_out and suggests(self.hint, Action.UPGRADE):
            hint = way_out
        # Roots with the same refusal may need different versions, so reports must not merge their hints.
        if way_out:
            hint = record_plan(hint, offer=self.hint)
        return Problem(
            code=self.problem_code,
            severity=self.severity,
            message=f"cannot fix {subject}: {self.message}",
            hint=hint,
            subject=str(subject),
        )


class SignerRefusedError(FixRefusedError):
    """The release has another signer than the entry that it would replace."""


class FixIncompleteError(FixRefusedError):
    """The information that a fix needs is unavailable."""

    problem_code = ProblemCode.FIX_INCOMPLETE
    severity = Severity.WARNING


class SignerUncheckedError(FixIncompleteError):
    """A failed request hides whether the release has another signer than the entry that it would replace."""
