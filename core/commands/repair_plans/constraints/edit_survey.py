"""Find out whether `--edit-constraints` would work, before a hint offers it."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from lockwarden.core.commands.repair_plans.constraints.files import ConstraintFiles, ConstraintSite
from lockwarden.core.commands.repair_plans.constraints.users import (
    Reason,
    find_other_users,
    has_upper_bound,
    stays_partly_read,
)
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.constraint_conflicts import EditFacts, find_edit_obstacle
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.configuration.requirements import ProviderRequirement
from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.workspace.context_finder import ContextFinder


class PinnedEntry(NamedTuple):
    lock_file: str
    client: Client
    address: ProviderAddress


class _Use(NamedTuple):
    lock_file: str
    root: Path
    requirement: ProviderRequirement
    is_partly_read: bool


def survey_edits(
    entries: Iterable[PinnedEntry], finder: ContextFinder
) -> dict[str, dict[ProviderRequirement, EditFacts]]:
    """Return the facts by lock file, for a command that names all these lock files. If Git fails, there are none."""
    files, model = ConstraintFiles(finder), finder.get_model()
    uses: defaultdict[ConstraintSite, list[_Use]] = defaultdict(list)
    for entry in entries:
        for use in _iter_uses(entry, finder):
            uses[files.locate(use.requirement)].append(use)

    found: defaultdict[str, dict[ProviderRequirement, EditFacts]] = defaultdict(dict)
    with suppress(GitError, ToolError):
        obstacles = {site: _find_obstacle(site, readers, files) for site, readers in uses.items()}
        roots = {site: {use.root for use in readers} for site, readers in uses.items() if not obstacles[site]}
        others = find_other_users(roots, files, finder)
        for site, readers in uses.items():
            facts = EditFacts(obstacle=obstacles[site])
            if site in others:
                facts = others[site].summarize(partial(model.format_path, Path(readers[0].lock_file).parent))
            facts = replace(facts, is_shared=len(roots.get(site, ())) > 1)
            for use in readers:
                found[use.lock_file][use.requirement] = facts
    return found


def _iter_uses(entry: PinnedEntry, finder: ContextFinder) -> Iterator[_Use]:
    model = finder.get_model()
    for root in model.find_use(Path(entry.lock_file)).roots:
        required = model.read(root, entry.client)
        for requirement in required.group_by_provider(entry.client).get(entry.address, ()):
            if has_upper_bound(requirement) and not find_edit_obstacle(requirement):
                yield _Use(entry.lock_file, root, requirement, stays_partly_read(required))


def _find_obstacle(site: ConstraintSite, readers: Sequence[_Use], files: ConstraintFiles) -> str:
    obstacle = files.find_obstacle(site, readers[0].root)
    if not obstacle and any(use.is_partly_read for use in readers):
        return f"in a root that is {Reason.PARTLY_READ}"
    return obstacle


def review_edit_offers(files: Sequence[FileResult], finder: ContextFinder) -> Iterator[FileResult]:
    """Plan the hints that offer an edit again, with what Git and the other roots show."""
    entries = [entry for file in files if file.review is not None for entry in _iter_offers(file.review)]
    found = survey_edits(entries, finder)
    for file in files:
        review = file.review
        if review is not None and (facts := found.get(review.lock_file.path)):
            review = review.with_hint_facts(
                constraints=replace(review.context.hints.constraints, edit_facts=tuple(facts.items()))
            )
        yield replace(file, review=review)


def _iter_offers(review: Review) -> Iterator[PinnedEntry]:
    for provider in review.providers:
        if review.offers_constraint_edit(provider):
            yield PinnedEntry(review.lock_file.path, review.context.hints.constraints.client, provider.address)
