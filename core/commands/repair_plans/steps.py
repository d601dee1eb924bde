"""Audit, plan and complete the entries of all lock files, one step at a time."""

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.batch import build_review
from lockwarden.core.audit.release_scope.approved_hashes import find_approved_hashes
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.replacements.release_evidence import EvidenceCollector
from lockwarden.core.commands.repair_plans.constraints.edit_survey import PinnedEntry, survey_edits
from lockwarden.core.commands.repair_plans.constraints.plans import ConstraintPlan
from lockwarden.core.commands.repair_plans.entries.inspection import Findings, SelectedRelease, collect_findings
from lockwarden.core.commands.repair_plans.entries.planning import (
    complete_entry,
    cover_mirrored_platforms,
    follow_other_entries,
    plan_entry,
    propose_entry,
    request_missing_packages,
)
from lockwarden.core.commands.repair_plans.entries.proposals import ContradictedError
from lockwarden.core.commands.repair_plans.jobs import FixJob, list_known_entries
from lockwarden.core.commands.repair_plans.model import FixRefusedError, FixTarget, SignerRefusedError, Upgrade
from lockwarden.core.commands.repair_plans.new_roots import follow_other_roots
from lockwarden.core.commands.repair_plans.releases import AuditRequest, Releases
from lockwarden.core.commands.repair_plans.results.signers import (
    audit_precedents,
    find_precedents,
    find_refusal_elsewhere,
    list_signer_refusals,
)
from lockwarden.core.commands.repair_plans.versions.holds import find_beyond_level, find_hold
from lockwarden.core.commands.repair_plans.versions.missing_versions import (
    ExcludedError,
    build_incomplete_error,
    find_mirror_lag,
    merge_exclusions,
)
from lockwarden.core.commands.repair_plans.versions.replaced_terms import find_replaced_terms
from lockwarden.core.commands.repair_plans.versions.selection import Selection, select_version
from lockwarden.core.review.changes.precedents import Precedents
from lockwarden.core.review.checks.accepted_signers import accepts_any_signer
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.hints.other_releases import ReleaseSearch
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.own_builds.builds_to_approve import iter_builds_needing_approval
from lockwarden.core.review.repairs.locked_platforms import find_served_platforms
from lockwarden.core.review.repairs.outgoing_entries import has_only_origin, infer_h1_platforms
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.package_approvals import DownloadedPackage
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.levels import Level
from lockwarden.core.values.problem import Problem
from lockwarden.core.workspace.context_finder import ContextFinder


def uses_any(target: FixTarget, providers: Collection[ProviderAddress]) -> bool:
    return any(address in providers for address in target.addresses)


async def fix_entries(
    jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade], finder: ContextFinder
) -> None:
    """Finish each step for all files before the next, so that the result does not depend on their order."""
    # 1. Select each provider's version. If the policy denies a key, that depends on who signed the locked one.
    await _audit(jobs, _request_signers)
    for job in jobs:
        _prepare_upgrades(job, upgrades, finder)
    constraints = ConstraintPlan(finder)
    await constraints.select_versions(jobs, upgrades)
    for job in jobs:
        await _select_versions(job, upgrades)
    await _survey_held_entries(jobs, upgrades, finder)
    _merge_exclusions(jobs)

    # 2. Audit what is locked now, and what was committed. This reveals tampering, and the platforms to keep.
    # For an outgoing version, its metadata and the cache are often enough.
    await _audit(jobs, lambda job: map(AuditRequest.for_cached, filter(job.is_outgoing, list_known_entries(job))))
    await _audit(jobs, _request_known_entries)

    # 3. Inspect each current entry, and plan its repair.
    active = [job for job in jobs if not _is_bystander(job, upgrades, finder)]
    findings = await collect_findings(_list_selected_releases(active), finder)
    for job in active:
        await _plan_entries(job, upgrades, findings)
    await _audit(jobs, _request_followed_entries)
    collector = EvidenceCollector(finder, (job.target.lock_file for job in jobs))
    for job in jobs:
        job.plans = follow_other_entries(job.plans, job.target, job.releases)
        job.plans = await follow_other_roots(job, collector, finder)

    # 4. Audit the selected releases for the planned platforms. The result shows whether more packages are needed.
    await _audit(jobs, lambda job: (job.request(plan.draft, plan.platforms) for plan in job.plans))
    for job in jobs:
        plans = [cover_mirrored_platforms(plan, job.target, job.releases) for plan in job.plans]
        job.plans = follow_other_entries(plans, job.target, job.releases)
    await _audit(jobs, _request_missing_packages)
    await _audit(jobs, _request_mirrored_proposals)
    await _add_precedents(jobs, finder)

    # 5. Add their hashes, and pass each new entry through the gate.
    for job in jobs:
        for plan in job.plans:
            try:
                if fix := await complete_entry(plan, job.target, job.releases, collector):
                    job.fixes.append(fix)
            except ContradictedError as error:
                # These hashes show step 7 that the release is broken.
                job.refusals.append((replace(plan.draft, hashes=error.original_hashes), error))
            except FixRefusedError as error:
                job.refusals.append((plan.draft, error))
        # An entry that has moved to the other default registry needs no repair of its own.
        superseded = {fix.replaces for fix in job.fixes}
        job.refusals = [(entry, error) for entry, error in job.refusals if entry.address not in superseded]

    _refuse_signers_across_roots(jobs)
    constraints.withdraw_refused()
    constraints.apply()

    # 6. An outgoing version that could not be replaced stays locked, so the report must verify it after all.
    await _audit(jobs, _request_unfixed_entries)

    # 7. If a release is broken, look for a version that works, so that the hints can name it.
    await _add_alternatives(jobs)
    for job in jobs:
        job.problems += (_report_refusal(job, entry, error) for entry, error in job.refusals)


def _prepare_upgrades(job: FixJob, upgrades: Mapping[ProviderAddress, Upgrade], finder: ContextFinder) -> None:
    entries = (entry for entry in job.target.entries if entry.address in upgrades)
    replaced = {entry.address: find_replaced_terms(entry, job.target, finder) for entry in entries}
    levels = tuple((address, upgrades[address].level) for address in replaced)
    job.target = replace(job.target, replaced_terms=replaced).with_advice_facts(levels=levels)


async def _add_precedents(jobs: Sequence[FixJob], finder: ContextFinder) -> None:
    on_disk = _list_distinct_entries(jobs)
    wanted: defaultdict[Releases, list[tuple[Precedents, ReviewContext]]] = defaultdict(list)
    for job in jobs:
        _add_base_locks(job, finder)
        search_base = finder.history.open_precedent_search(job.target.lock_file, job.target.context)
        for index, plan in enumerate(job.plans):
            previous = None if plan.previous is None else plan.previous.entry
            precedents = find_precedents(plan.draft, previous, job.target, on_disk, search_base)
            job.plans[index] = replace(plan, precedents=precedents)
            wanted[job.releases].append((precedents, job.target.context))
    for releases, batch in wanted.items():
        await audit_precedents(batch, releases)


def _add_base_locks(job: FixJob, finder: ContextFinder) -> None:
    """The name of a new provider is compared with those of all roots."""
    lock_file = job.target.lock_file
    if any(lock_file.provider(plan.draft.address) is None for plan in job.plans):
        job.target = replace(job.target, context=finder.history.prepare_write(lock_file, job.target.context))


def _list_distinct_entries(jobs: Sequence[FixJob]) -> list[LockedProvider]:
    """Keep the last of the entries that lock the same hashes. Without a base, each new entry is compared with all."""
    distinct: dict[Hashable, LockedProvider] = {}
    for entry in (entry for job in jobs for entry in job.target.lock_file.providers):
        key = entry.address, entry.version, entry.hash_set
        distinct.pop(key, None)
        distinct[key] = entry
    return list(distinct.values())


def _refuse_signers_across_roots(jobs: Sequence[FixJob]) -> None:
    refused = [item for job in jobs for item in list_signer_refusals(job.refusals, job.target.context.policy)]
    for job in jobs:
        proposed, job.fixes = job.fixes, []
        for fix in proposed:
            refusal = find_refusal_elsewhere(fix, job.target.context.policy, refused)
            if refusal is None or accepts_any_signer(fix.after.address, job.target.context):
                job.fixes.append(fix)
            else:
                job.refusals.append(refusal)


def _request_signers(job: FixJob) -> Iterator[AuditRequest]:
    for entry in job.target.entries:
        if job.target.context.policy.denies_signers_of(entry.address, entry.version):
            yield AuditRequest.for_cached(entry)


async def _add_alternatives(jobs: Sequence[FixJob]) -> None:
    entries: defaultdict[Releases, list[tuple[LockedProvider, ReviewContext]]] = defaultdict(list)
    for job in jobs:
        refused = (entry for entry, _ in job.refusals)
        entries[job.releases] += ((entry, job.target.context) for entry in (*_list_unfixed_entries(job), *refused))
    for releases, batch in entries.items():
        await releases.add_alternatives(batch)


def _report_refusal(job: FixJob, entry: LockedProvider, error: FixRefusedError) -> Problem:
    locked = job.target.lock_file.entry(entry.address)
    in_use = None
    if locked is not None:
        in_use = job.releases.audits.get((locked.address, locked.version))

    def open_search(release: LockedProvider) -> ReleaseSearch | None:
        audit = job.releases.audits.get((release.address, release.version))
        return ReleaseSearch.start(release, audit, job.target.context, in_use)

    way_out = ""
    if search := open_search(entry):
        way_out = search.describe(locked)
    # A denied version must be left, but not necessarily for the newest one.
    if not way_out and isinstance(error, SignerRefusedError) and locked is not None:
        search = open_search(locked)
        if search is not None and search.is_denied:
            way_out = search.suggest_version_without_new_key()
    return error.to_problem(entry.address, way_out)


async def _select_versions(job: FixJob, upgrades: Mapping[ProviderAddress, Upgrade]) -> None:
    target = job.target
    if target.original is None and not target.requirements.is_complete:
        job.problems.append(build_incomplete_error(target).to_problem("the missing lock file"))
        return
    for address in target.addresses:
        if address not in job.selections:
            await _select_version(job, address, upgrades.get(address))


async def _select_version(job: FixJob, address: ProviderAddress, upgrade: Upgrade | None) -> None:
    try:
        job.selections[address] = await select_version(address, job.target, job.releases, upgrade)
    except FixRefusedError as error:
        job.selections[address] = error


async def _survey_held_entries(
    jobs: Sequence[FixJob], upgrades: Mapping[ProviderAddress, Upgrade], finder: ContextFinder
) -> None:
    """The report offers to edit the constraints of an entry that could not move, so find out whether that works."""

    def is_held(job: FixJob, entry: LockedProvider) -> bool:
        if upgrade := upgrades.get(entry.address):
            return not upgrade.edits_constraints and not job.is_outgoing(entry)
        return isinstance(job.selections.get(entry.address), FixRefusedError)

    held = [(job, entry.address) for job in jobs for entry in job.target.entries if is_held(job, entry)]
    entries = (PinnedEntry(job.target.lock_file.path, job.target.client, address) for job, address in held)
    facts = survey_edits(entries, finder)
    for job, address in held:
        job.target = job.target.with_edit_facts(facts.get(job.target.lock_file.path, {}))
        # Selecting again gives the refusal a hint that knows these facts.
        if isinstance(job.selections.get(address), FixRefusedError):
            await _select_version(job, address, upgrades.get(address))


def _merge_exclusions(jobs: Sequence[FixJob]) -> None:
    excluded = [
        (job, address, error)
        for job in jobs
        for address, error in job.selections.items()
        if isinstance(error, ExcludedError)
    ]
    merged = merge_exclusions((address, error) for _, address, error in excluded)
    for job, address, error in excluded:
        job.selections[address] = merged[error]


def _request_known_entries(job: FixJob) -> Iterator[AuditRequest]:
    for entry in list_known_entries(job):
        # A committed entry only has to reveal its platforms.
        in_full = job.request(entry) if entry in job.target.lock_file.entries else AuditRequest(entry)
        if job.is_outgoing(entry):
            yield from _request_outgoing(job, in_full)
        else:
            yield in_full


def _request_outgoing(job: FixJob, in_full: AuditRequest) -> Iterator[AuditRequest]:
    """Request as little as possible of a version that is being replaced."""
    entry = in_full.entry
    review = job.releases.review(entry, job.target.context, job.platforms.requested)
    needs_downloads = infer_h1_platforms(review) is None
    if has_only_origin(review.audit):
        # Asking for a platform that has no package costs nothing, and shows that a gap is not new.
        unserved = in_full.choice.requested - find_served_platforms(review)
        yield AuditRequest(entry, PlatformChoice(requested=unserved, cached_only=not needs_downloads))
    else:
        # Any requested package may be the one that a mirror has swapped. A committed entry gets the same audit, so
        # that a second `fix` finds the same platforms as the first.
        yield job.request(entry)
    selection = job.selections[entry.address]
    if needs_downloads and isinstance(selection, Selection):
        yield job.request(selection.create_draft(entry.address))  # Download both versions together.


def _request_followed_entries(job: FixJob) -> Iterator[AuditRequest]:
    """`upgrade` looks at the other providers only if nothing else shows which platforms an entry needs."""
    if any(plan.follows_other_entries for plan in job.plans):
        yield from (
            AuditRequest(entry) for entry in job.target.lock_file.entries if not job.target.selects(entry.address)
        )


def _request_missing_packages(job: FixJob) -> Iterator[AuditRequest]:
    for plan in job.plans:
        yield request_missing_packages(plan, job.decide_trust(plan.draft.address), job.target, job.releases)


def _request_mirrored_proposals(job: FixJob) -> Iterator[AuditRequest]:
    """While `check` looks for the platforms of the new hashes, it may find a swapped package. `fix` must see it too."""
    for plan in job.plans:
        if not has_only_origin(job.releases.get_audit(plan.draft)):
            yield job.request(propose_entry(plan, job.target, job.releases))


def _request_unfixed_entries(job: FixJob) -> Iterator[AuditRequest]:
    return map(job.request, _list_unfixed_entries(job))


def _list_unfixed_entries(job: FixJob) -> list[LockedProvider]:
    fixed = {fix.after.address for fix in job.fixes}
    return [entry for entry in job.target.entries if entry.address not in fixed]


def _is_bystander(job: FixJob, upgrades: Collection[ProviderAddress], finder: ContextFinder) -> bool:
    """Return whether an upgrade leaves the file alone, because it passes and does not use the provider."""
    target = job.target
    if not upgrades or uses_any(target, upgrades) or target.lock_file.data != target.original:
        return False
    return review_file(job, target.lock_file, finder).exit_code is not ExitCode.FINDINGS


def _list_selected_releases(jobs: Sequence[FixJob]) -> Iterator[SelectedRelease]:
    for job in jobs:
        for address, selection in job.selections.items():
            if isinstance(selection, Selection):
                yield SelectedRelease(address, selection.version, job.target, job.platforms.requested, job.releases)


async def _plan_entries(job: FixJob, upgrades: Mapping[ProviderAddress, Upgrade], findings: Findings) -> None:
    for address, selection in job.selections.items():
        if isinstance(selection, FixRefusedError):
            job.problems.append(selection.to_problem(address))
            continue
        tampering = findings[job.target.lock_file.path, address]
        try:
            job.plans.append(plan_entry(address, selection, job.target, job.platforms, job.releases, tampering))
            await _note_newer_versions(job, address, selection, upgrades.get(address))
        except FixRefusedError as error:
            # The refusal is about the current or committed entry that has the selected version.
            release = address, selection.version
            known = (entry for entry in list_known_entries(job) if (entry.address, entry.version) == release)
            refused = selection.create_draft(address)
            # Hashes that may be another version's must not make the release look broken.
            if not tampering.is_owner_unknown:
                refused = next(known, refused)
            job.refusals.append((refused, error))


async def _note_newer_versions(
    job: FixJob, address: ProviderAddress, selection: Selection, upgrade: Upgrade | None
) -> None:
    """Record why no newer version was selected."""
    target, releases = job.target, job.releases
    if selection.too_new:
        job.too_new[address] = selection.too_new
    if selection.denied:
        job.denied[address] = selection.denied
    if upgrade is None or upgrade.version is not None:
        return
    if lag := await find_mirror_lag(address, selection.version, target, releases, upgrade):
        job.lags[address] = lag

    entry = target.lock_file.entry(address)
    if entry is None:
        return
    # Someone who lets us edit constraints expects the newest version, so a shorter step needs a reason too.
    needs_reason = (entry.version == selection.version or upgrade.edits_constraints) and not selection.too_new
    if needs_reason and (hold := await find_hold(entry, selection.version, upgrade, target, releases)):
        job.holds.append(hold)
    if upgrade.level is not Level.MAJOR and (newest := await find_beyond_level(entry, upgrade, target, releases)):
        job.beyond_level[address] = newest


async def _audit(jobs: Sequence[FixJob], select: Callable[[FixJob], Iterable[AuditRequest]]) -> None:
    requests: defaultdict[Releases, list[AuditRequest]] = defaultdict(list)
    for job in jobs:
        for request in select(job):
            approved_hashes = find_approved_hashes(request.entry, job.target.context)
            requests[job.releases].append(request._replace(approved_hashes=approved_hashes))
    for releases, batch in requests.items():
        await releases.audit(batch)


def review_file(job: FixJob, lock_file: LockFile, finder: ContextFinder | None) -> Review:
    """Review a lock file as `check` would. Without `finder`, it is not compared with the configuration."""
    context, releases = job.target.context, job.releases
    context = replace(context, problems=tuple(item for item in context.problems if not _is_restored(item, lock_file)))
    if finder is not None and finder.configurations is not None:
        context = finder.configurations.add_problems(lock_file, context)
        # Without a configuration, no constraint has limited the choice of the version.
        if any(fix.locks_new_release for fix in job.fixes):
            context = finder.configurations.note_missing_configuration(lock_file, context)
    # `upgrade` neither verifies the other providers nor fails because of them.
    known = {entry.address for entry in lock_file.entries}.union(replace(job.target, only=None).addresses)
    skipped = frozenset(address for address in known if not job.target.selects(address))
    subjects = set(map(str, skipped))
    problems = (problem for problem in context.problems if problem.subject not in subjects)
    context = replace(context, problems=(*job.problems, *problems, *job.target.module_warnings))
    context = context.with_hints(refused_builds=tuple(_iter_refused_builds(job)))
    return build_review(
        lock_file,
        releases.audits,
        releases.settings,
        job.platforms,
        context,
        shared_evaluator=releases.evaluator,
        skipped=skipped,
    )


def _iter_refused_builds(job: FixJob) -> Iterator[DownloadedPackage]:
    audited = (entry for entry, _ in job.refusals if (entry.address, entry.version) in job.releases.audits)
    for entry in audited:
        yield from iter_builds_needing_approval(job.releases.review(entry, job.target.context))


def _is_restored(problem: Problem, lock_file: LockFile) -> bool:
    """With a base, the context reports the entries that were missing before the fix."""
    return bool(problem.unlocked_providers) and all(map(lock_file.entry, problem.unlocked_providers))
