"""The status of one root's entry for a provider. Every tick in the TUI and the reports starts here."""

from collections.abc import Hashable, Iterable, Iterator

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.compared_platforms import has_partly_compared_mirror
from lockwarden.core.reports.model.concerns import Attention, Concern, fold_concerns, list_phrases
from lockwarden.core.reports.model.entry_concerns import list_entry_concerns
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.problems import (
    EntryFindings,
    ProblemKey,
    fold_keys,
    fold_problems,
    identify_entry_findings,
    identify_known_findings,
)
from lockwarden.core.reports.model.settled import has_merged_approvals, is_fully_approved
from lockwarden.core.review.listing.bumps import SignerChange, find_bumps
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.repairs.repair_rules import FIXED_BY_VERSION, can_fix, find_unfixable_error
from lockwarden.core.review.replacements.replaced_packages import may_be_wholly_rebuilt
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Action, Hash, ProblemCode, Severity, Version
from lockwarden.core.values.hints import suggests
from lockwarden.core.values.text.amounts import format_count


class HashCounts(Struct, frozen=True, kw_only=True):
    """Locked hashes, by how they passed."""

    total: int = 0
    confirmed: int = 0
    """Includes `reported`."""
    reported: int = 0
    """Confirmed only because the registry's hashes are trusted."""
    left_to_ci: int = 0
    """Unchecked because of `--defer-other-platforms`."""
    approved: int = 0
    """Unlike in the other counts, a hash that several lock files share counts once."""
    approved_files: int = 0
    """In a sum of entries, the number of lock files with an approved hash."""
    approved_repeats: int = 0
    """In a sum of entries, how often further lock files have one of the `approved` hashes."""

    @property
    def caveats(self) -> tuple[str, ...]:
        """The reasons why a pass does not mean that every hash was verified."""
        caveats = []
        if self.reported:
            caveats.append(f"{self.reported:,} only registry-reported")
        if self.left_to_ci:
            caveats.append(f"{format_count(self.left_to_ci, 'hash', 'hashes')} left to CI")
        if self.approved:
            caveats.append(self.describe_approved())
        return tuple(caveats)

    def describe_approved(self) -> str:
        """Return text such as "2 approved hashes in 6 lock files"."""
        text = format_count(self.approved, "approved hash", "approved hashes")
        if self.approved_files > 1:
            text += f" in {format_count(self.approved_files, 'lock file')}"
        return text

    def describe_approved_share(self) -> str:
        """Return text such as "6 approved hashes (2 distinct)", which adds up to `total` with the other counts."""
        text = format_count(self.approved + self.approved_repeats, "approved hash", "approved hashes")
        if self.approved_repeats:
            text += f" ({self.approved:,} distinct)"
        return text

    def describe(self) -> str:
        """Return text such as "all 14 hashes confirmed (3 only registry-reported)"."""
        hashes = format_count(self.total, "hash", "hashes")
        if self.confirmed < self.total:
            text = f"{self.confirmed:,} of {hashes} confirmed"
        elif self.total > 1:
            text = f"all {hashes} confirmed"
        else:
            text = f"{hashes} confirmed"
        if self.reported:
            text += f" ({self.reported:,} only registry-reported)"
        if self.approved:
            text += f", {self.describe_approved_share()}"
        return text


def collect_approved_hashes(providers: Iterable[ProviderReview | None]) -> set[Hash]:
    """Return the locked hashes that pass only by approval. A removed entry has none."""
    hashes: set[Hash] = set()
    for provider in providers:
        if provider is not None and provider.approved_count:
            hashes.update(row.hash for row in provider.rows if row.verdict.is_finding and not row.is_blocking)
    return hashes


class EntrySummary(Struct, frozen=True, kw_only=True, cache_hash=True):
    """Equal for two roots only if their hashes, policy and result are the same."""

    attention: Attention
    concerns: tuple[Concern, ...] = ()
    """Most urgent first."""
    counted: frozenset[ProblemKey] = frozenset()
    """The errors and warnings that `check` counts."""
    settled: frozenset[ProblemKey] = frozenset()
    """The warnings that merged approvals cover. They are neither in `concerns` nor in `counted`."""
    counts: HashCounts = HashCounts()
    old_versions: tuple[Version, ...] = ()
    """The other versions that the base locked. A merge can have two."""
    signer_change: SignerChange | None = None
    """None unless the version changed."""
    is_fixable: bool = False
    """Whether `fix` repairs one of the concerns, and no other error stops it."""
    rests_on_mirror: bool = False
    """Whether only a mirror that the policy does not trust confirmed the hashes."""
    rests_on_proxy: bool = False
    """Whether the checksums and keys came from a proxy, and the origin registry was not contacted."""
    has_partly_compared_mirror: bool = False
    """Whether a mirror's package for a locked platform was not compared with the origin's."""
    inputs: Hashable = None
    """The inputs of the result that the other fields omit."""

    @property
    def findings(self) -> tuple[str, ...]:
        """Short phrases, most severe first."""
        return (*list_phrases(self.concerns), *self.counts.caveats)


def summarize_entry(
    review: Review, provider: ProviderReview, *, folds: bool = True, settles: bool = True
) -> EntrySummary:
    context = review.context
    bumps = find_bumps(provider, context)
    findings = _list_findings(review, provider)
    concerns = list_entry_concerns(review, provider, findings, bumps)
    counted = {key for key, finding in findings.all if _is_counted(finding, review)}
    settled: set[ProblemKey] = set()
    if settles and concerns and has_merged_approvals(review, provider):
        settled = counted & {key for key, finding in findings.all if is_fully_approved(finding, provider, context)}
        concerns = tuple(concern for concern in concerns if not is_fully_approved(concern, provider, context))
        counted -= settled
    if folds and concerns:
        folded = fold_problems(findings.all, review, provider)
        concerns, counted = fold_concerns(concerns, folded), fold_keys(counted, folded)
    attention = min((concern.attention for concern in concerns), default=Attention.PASSED)
    # Until the audit ends, only an error is final.
    if provider.is_pending and attention is not Attention.FAILED:
        attention = Attention.PENDING

    rules = tuple(file.digest for file in (*context.rules.policy_files, *context.rules.approval_files))
    verdicts = frozenset((row.hash, row.verdict, row.is_blocking) for row in provider.rows if row.locked)
    return EntrySummary(
        attention=attention,
        concerns=concerns,
        counted=frozenset(counted),
        settled=frozenset(settled),
        counts=count_hashes(provider),
        old_versions=tuple(dict.fromkeys(_iter_old_versions(review, provider))),
        signer_change=max((bump.signer_change for bump in bumps), default=None),
        is_fixable=bool(concerns) and _is_fixable(review, provider, concerns),
        rests_on_mirror=any(problem.code is ProblemCode.MIRROR_ONLY for problem in provider.problems),
        rests_on_proxy=any(problem.code is ProblemCode.REGISTRY_PROXIED for problem in provider.problems),
        has_partly_compared_mirror=has_partly_compared_mirror(provider),
        inputs=(review.settings, rules, verdicts),
    )


def _list_findings(review: Review, provider: ProviderReview) -> EntryFindings:
    if not provider.is_pending:
        return identify_entry_findings(review, provider)
    # The hashes that are still unchecked are no problem yet.
    bad_rows = tuple(row for row in provider.rows if row.is_blocking)
    return EntryFindings(identify_known_findings(replace(provider, rows=bad_rows)))


def _is_counted(finding: Finding, review: Review) -> bool:
    # Without a base, the TUI also shows the uncommitted changes, which `check` does not look at.
    is_only_shown = review.context.change.view_only and finding.is_change
    return finding.severity is not Severity.NOTE and not is_only_shown and finding.ignored_by is None


def count_hashes(provider: ProviderReview) -> HashCounts:
    return HashCounts(
        total=sum(row.locked for row in provider.rows),
        confirmed=provider.counts.get(Verdict.CONFIRMED, 0),
        reported=provider.reported_count,
        left_to_ci=len(provider.left_to_ci),
        approved=provider.approved_count,
    )


def _iter_old_versions(review: Review, provider: ProviderReview) -> Iterator[Version]:
    if not provider.changes:
        return
    for side in review.context.sides:
        old = side.get_previous_entry(provider.address)
        if old is not None and old.version != provider.entry.version:
            yield old.version


def _is_fixable(review: Review, provider: ProviderReview, concerns: Iterable[Concern]) -> bool:
    problems = (*provider.problems, *review.get_configuration_problems(provider))
    reported = (problem for problem in problems if problem.severity is not Severity.NOTE)
    if not can_fix(provider, reported) and not any(suggests(concern.hint, Action.FIX) for concern in concerns):
        return False
    # `fix` leaves a denied release whatever else is wrong with it.
    if any(problem.code in {ProblemCode.VERSION_DENIED, ProblemCode.KEY_DENIED} for problem in problems):
        return True
    if may_be_wholly_rebuilt(provider, review.context):
        return False
    # `fix` leaves an entry alone if another error needs a review, or if it could not be checked.
    return find_unfixable_error(provider, FIXED_BY_VERSION) is None and not provider.incomplete


class EntrySummarizer:
    """Summarises the entries of many roots. Entries that share one evaluation are summarised once."""

    def __init__(self, *, folds: bool = True, settles: bool = True) -> None:
        self.folds = folds
        self._settles = settles
        self._known: dict[Hashable, tuple[ProviderReview, EntrySummary]] = {}

    def summarize(self, review: Review, provider: ProviderReview) -> EntrySummary:
        context = review.context
        # `BatchEvaluator` gives identical entries the same `counts` object. The cache keeps it alive.
        evaluation: Hashable = id(provider.counts)
        if provider.is_pending:
            # Without an audit, the summary depends only on the entry, its change and its final errors.
            entry, old_versions = provider.entry, tuple(_iter_old_versions(review, provider))
            bad_hashes = frozenset((row.hash, row.verdict) for row in provider.rows if row.is_blocking)
            evaluation = (entry.address, entry.version, entry.hash_set, provider.problems, old_versions, bad_hashes)
        key = (
            evaluation,
            review.settings,
            review.platforms,
            context.change.view_only,
            review.get_configuration_problems(provider),
            provider.problems,  # A few of them depend on the root.
            provider.ignores,
            context.rules.policy_files,
            context.rules.approval_files,
            bool(provider.problems) and has_merged_approvals(review, provider),
        )
        if key not in self._known:
            self._known[key] = (provider, summarize_entry(review, provider, folds=self.folds, settles=self._settles))
        return self._known[key][1]
