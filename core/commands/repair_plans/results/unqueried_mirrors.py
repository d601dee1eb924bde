"""Warn if a fix locks a release that `init` must get from a mirror, although `--source` has bypassed that mirror."""

from collections.abc import Iterator, Sequence

from lockwarden.core.audit.source_selection.configured_sources import select_serving_sources
from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceKind
from lockwarden.core.commands.repair_plans.mirror_filling import suggest_filling_mirror
from lockwarden.core.commands.repair_plans.model import EntryFix, FixTarget
from lockwarden.core.commands.repair_plans.releases import Releases
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.urls.mirror_locations import comparable_location


def check_unqueried_mirrors(
    fix: EntryFix, configured: Sequence[SourceSpec], releases: Releases, target: FixTarget
) -> Iterator[Problem]:
    """`configured` are the installation methods of the CLI configuration. This sends no request."""
    address = fix.after.address
    if not fix.is_relocked:
        return

    by_id = {ref.id: spec for ref, spec in zip(name_sources(configured), configured, strict=True)}
    results = releases.get_audit(fix.after).source_answers
    outcomes = {comparable_location(result.source.location): result.outcome for result in results}
    unqueried = {}
    # `init` tries the methods in order, as `core/review/coverage/chain.py` describes.
    for id_, method in select_serving_sources(address, by_id, reader=releases.settings.reader).items():
        outcome = outcomes.get(comparable_location(method.location))
        if method.kind is SourceKind.DIRECT or outcome is Outcome.ANSWERED:
            return
        if outcome is None:
            unqueried[id_] = method
        # `init` skips a directory that lacks the version, but fails at a server that lacks it.
        if method.kind.traits.is_remote:
            break

    # The message names no release, so that a report shows it once for all providers.
    if unqueried:
        first = next(iter(unqueried.values()))
        yield Problem(
            code=ProblemCode.MIRROR_NOT_QUERIED,
            severity=Severity.WARNING,
            message=f"`init` will fail unless {' or '.join(unqueried)} has the new version. The CLI configuration "
            "installs from that mirror, which was not queried",
            hint=_suggest_next_step(fix, first, target),
        )


def _suggest_next_step(fix: EntryFix, mirror: SourceSpec, target: FixTarget) -> str:
    approvals = target.context.approvals
    # Publishing a copy of the publisher's packages would overwrite the team's build at the same URL.
    versions = {entry.version for entry in (fix.previous, fix.after) if entry is not None}
    records = (record for version in versions for record in approvals.list_for(fix.after.address, version))
    if any(record.verdict.may_be_patched_build for record in records):
        return "to keep your patched build, restore the lock file. Then upgrade again with that mirror as a source"
    fill = suggest_filling_mirror(fix.after.address, mirror, target)
    return "make sure that the mirror has the release. If it does not, " + fill
