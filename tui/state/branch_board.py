"""The rows of the list of branches, their results, and which branch is checked next."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from lockwarden.core.commands.branch_review.listing import BranchListing, ListedBranch
from lockwarden.core.commands.branch_review.results import (
    BranchJob,
    BranchMoved,
    BranchResult,
    Depth,
    JobOutcome,
    JobProgress,
    NothingToMerge,
    Standing,
    report_unjudged,
)

MAX_AGE: Final = timedelta(minutes=15)
"""A publisher can revoke a key or replace a release at any time."""

type _Tip = tuple[str, str]
"""A branch's full name and its commit."""


class _Finding(NamedTuple):
    standing: Standing
    ref: str


class Inputs(NamedTuple):
    """The inputs of a result, other than its branch. The options are the same for the whole session."""

    targets: frozenset[str]
    configuration: Hashable


class Judged(NamedTuple):
    outcome: BranchResult | NothingToMerge
    inputs: Inputs
    checked_at: datetime
    renews_at: datetime
    was_full: bool


class RunningJob(NamedTuple):
    job: BranchJob
    inputs: Inputs


class BranchBoard:
    def __init__(self) -> None:
        self.listing: BranchListing | None = None
        """None until the branches have been read."""
        self.is_outdated = False
        """Whether a check has found that a ref has moved. Nothing is checked until the list has been read again."""
        self.filter = ""
        self.running: RunningJob | None = None
        self.progress = JobProgress()
        self._order: list[ListedBranch] = []
        self._inputs = Inputs(frozenset(), None)
        self._judged: dict[_Tip, Judged] = {}
        self._to_retry: set[_Tip] = set()
        self._to_verify: list[_Tip] = []
        self._visited: set[_Finding] = set()

    # The rows

    def set_listing(self, listing: BranchListing, configuration: Hashable) -> None:
        """New branches go to the top. The others keep their order, also after a bot has rebased them."""
        places = {branch.ref: place for place, branch in enumerate(self._order)}
        self._order = sorted(listing.branches, key=lambda branch: places.get(branch.ref, -1))
        self.listing, self.is_outdated = listing, False
        self._inputs = Inputs(listing.targets, configuration)
        tips = set(map(_identify, listing.branches))
        self._judged = {tip: judged for tip, judged in self._judged.items() if tip in tips}
        self._to_verify = [tip for tip in self._to_verify if tip in tips]

    @property
    def branches(self) -> list[ListedBranch]:
        """Every row, whatever the filter says."""
        return [branch for branch in self._order if not self._is_merged(branch)]

    @property
    def shown(self) -> list[ListedBranch]:
        terms = self.filter.lower().split()
        return [branch for branch in self.branches if all(term in self._describe(branch) for term in terms)]

    def _describe(self, branch: ListedBranch) -> str:
        words = [branch.name, branch.author]
        for change in branch.changes.providers:
            words += (change.name, str(change.old or ""), str(change.new or ""), "major" if change.is_major else "")
        if (result := self.find_result(branch)) is not None:
            words += (result.standing.name, result.reason)
        return " ".join(words).lower()

    def _is_merged(self, branch: ListedBranch) -> bool:
        """Such a row stays away while it is checked again, so that it does not flicker whenever the target moves."""
        judged = self._judged.get(_identify(branch))
        return judged is not None and isinstance(judged.outcome, NothingToMerge)

    # The results

    def find_judged(self, branch: ListedBranch) -> Judged | None:
        """Return the result for this commit, this tip of its target and this configuration."""
        judged = self._judged.get(_identify(branch))
        return judged if judged is not None and self._is_current(judged) else None

    def find_result(self, branch: ListedBranch) -> BranchResult | None:
        judged = self.find_judged(branch)
        if judged is not None and isinstance(judged.outcome, BranchResult):
            return judged.outcome
        error = branch.changes.error
        return None if error is None else report_unjudged(error.message, error.hint)

    def _is_current(self, judged: Judged) -> bool:
        base = judged.outcome.base if isinstance(judged.outcome, BranchResult) else None
        if self.listing is None or base is None or base.ref not in self.listing.tips:
            return judged.inputs == self._inputs
        return self.listing.tips[base.ref] == base.id and judged.inputs.configuration == self._inputs.configuration

    def record(self, commit: str, result: BranchResult, now: datetime) -> None:
        """Take the result of a branch's review."""
        for branch in self._order:
            if branch.commit == commit:
                self._store(_identify(branch), Judged(result, self._inputs, now, now + MAX_AGE, was_full=True))

    def _store(self, tip: _Tip, new: Judged) -> None:
        old = self._judged.get(tip)
        if old is not None and new.was_full:
            self._retry_sharing(tip, _list_missing_packages(old))
        if old is not None and self._is_current(old) and (not self._is_current(new) or _outweighs(old, new)):
            new = old._replace(renews_at=new.renews_at) if old.renews_at <= new.checked_at else old
        self._judged[tip] = new

    def note_downloads(self) -> None:
        """An audit has ended behind the list, and may have cached what a branch lacks."""
        self._to_retry.update(tip for tip, judged in self._judged.items() if _list_missing_packages(judged))

    def _retry_sharing(self, verified: _Tip, packages: frozenset[str]) -> None:
        """The packages are cached now, so the other branches that need them can get further without a download."""
        for tip, judged in self._judged.items():
            if tip != verified and not packages.isdisjoint(_list_missing_packages(judged)):
                self._to_retry.add(tip)

    # The user's requests

    def visit_next_finding(self, cursor: str) -> str | None:
        """Return the most urgent branch that has not been visited. After the last one, start again.

        The cursor's place does not decide, or a failure would come only after all the warnings below the cursor.
        """
        results = ((branch.ref, self.find_result(branch)) for branch in self.shown)
        findings = [
            _Finding(result.standing, ref) for ref, result in results if result and result.standing <= Standing.WARNING
        ]
        if not findings:
            return None
        self._visited.update(finding for finding in findings if finding.ref == cursor)
        if self._visited.issuperset(findings):
            self._visited.clear()
        unvisited = (finding for finding in findings if finding not in self._visited)
        chosen = min(unvisited, key=lambda finding: (finding.ref == cursor, finding.standing))
        self._visited.add(chosen)
        return chosen.ref

    def list_unverified(self) -> list[ListedBranch]:
        """Return the shown branches that have not failed, and of which a full verification would check more."""
        results = ((branch, self.find_result(branch)) for branch in self.shown)
        return [
            branch
            for branch, result in results
            if result is not None and result.standing is not Standing.FAILED and not result.left_out.is_empty
        ]

    def request_verification(self, branches: Iterable[ListedBranch]) -> None:
        self._to_verify = list(dict.fromkeys([*self._to_verify, *map(_identify, branches)]))

    def awaits_verification(self, branch: ListedBranch) -> bool:
        return _identify(branch) in self._to_verify

    @property
    def verifications_left(self) -> int:
        return len(self._to_verify)

    def stop_verification(self) -> bool:
        """Return whether the running job has to be stopped."""
        self._to_verify = []
        is_verifying = self.running is not None and self.running.job.is_full
        if is_verifying:
            self.running = None
        return is_verifying

    def retry(self, selected: ListedBranch | None) -> None:
        """Check the selected branch again, and each one that had a failed request. The running job is dropped."""
        self.running = None
        for branch in self.branches:
            judged, result = self.find_judged(branch), self.find_result(branch)
            has_failed_request = result is not None and result.depth is Depth.NONE
            if judged is not None and has_failed_request and judged.was_full:
                self.request_verification([branch])
            elif judged is not None and (has_failed_request or branch is selected):
                self._to_retry.add(_identify(branch))

    def is_due(self, branch: ListedBranch, now: datetime) -> bool:
        judged = self.find_judged(branch)
        if judged is None:
            # Its check would hold up every other branch, and then fail in the same way.
            return branch.changes.error is None
        return judged.renews_at <= now or _identify(branch) in self._to_retry

    # The jobs

    def start_job(self, cursor: str, now: datetime) -> BranchJob | None:
        """Choose the next job, unless one is running. `cursor` is the full name of the selected branch."""
        if self.running is not None or self.is_outdated:
            return None
        by_tip = {_identify(branch): branch for branch in self._order}
        if self._to_verify:
            branch = by_tip[self._to_verify[0]]
        elif due := [branch for branch in self._order if self.is_due(branch, now)]:
            places = self._rank_from(cursor)
            # An empty row needs its result more than one that is only old.
            branch = min(due, key=lambda other: (self.find_judged(other) is not None, places[other.ref]))
        else:
            return None
        job = BranchJob(ref=branch.ref, name=branch.name, commit=branch.commit, is_full=bool(self._to_verify))
        self.running, self.progress = RunningJob(job, self._inputs), JobProgress()
        return job

    def _rank_from(self, cursor: str) -> dict[str, int]:
        """The cursor's row comes first, then the rows below it, those above it, and the hidden ones."""
        shown = [branch.ref for branch in self.shown]
        start = shown.index(cursor) if cursor in shown else 0
        refs = dict.fromkeys([*shown[start:], *shown[:start], *(branch.ref for branch in self._order)])
        return {ref: place for place, ref in enumerate(refs)}

    def receive(self, job: BranchJob, message: JobOutcome | JobProgress, now: datetime) -> None:
        if self.running is None or self.running.job is not job:
            return  # The job was stopped.
        if isinstance(message, JobProgress):
            self.progress = message
            return
        inputs, tip = self.running.inputs, (job.ref, job.commit)
        self.running = None
        self._to_retry.discard(tip)
        if job.is_full and tip in self._to_verify:
            self._to_verify.remove(tip)
        if isinstance(message, BranchMoved):
            self.is_outdated = True
            return
        judged = Judged(message, inputs, now, now + MAX_AGE, was_full=job.is_full)
        self._store(tip, judged)
        # The check may have seen a newer tip of the target than the list.
        self.is_outdated |= not self._is_current(judged)


def _identify(branch: ListedBranch) -> _Tip:
    return branch.ref, branch.commit


def _list_missing_packages(judged: Judged) -> frozenset[str]:
    return judged.outcome.left_out.packages if isinstance(judged.outcome, BranchResult) else frozenset()


def _outweighs(old: Judged, new: Judged) -> bool:
    """Return whether a result stays, although there is a newer one for the same commits."""
    if not isinstance(old.outcome, BranchResult) or not isinstance(new.outcome, BranchResult):
        return False
    if new.outcome.depth >= old.outcome.depth:
        return False
    # Only the packages may show the failure.
    if old.outcome.standing is Standing.FAILED:
        return True
    # A new failure or outage must show at once, and an old pass must not last for ever.
    has_bad_news = new.outcome.standing < min(old.outcome.standing, Standing.UNVERIFIED)
    return not has_bad_news and new.checked_at < old.renews_at
