"""Warn if a mirror lacks a platform of the new version that it had for the old one.

The registry confirms that platform's `h1`, but `init` does not install from it. A platform that the mirror never had
is no loss, because the machines that use it may have other sources.
"""

from collections.abc import Iterable, Iterator

from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome, SourceResult
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.own_builds.locked_builds import iter_replaced_versions
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import Platform, ProblemCode, Severity
from lockwarden.core.values.hashes import H1
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem


def check_lost_packages(
    entry: LockedProvider, evidence: Evidence, context: ReviewContext, problems: Iterable[Problem]
) -> Iterator[Problem]:
    """`problems` are those found so far. A required platform has an error among them."""
    mirrors = _list_only_mirrors(evidence.audit)
    if not any(mirror.outcome is Outcome.ANSWERED for mirror in mirrors):
        return
    reported = {problem.subject for problem in problems if problem.code is ProblemCode.INSTALL_FAILS}
    locked = set[Platform]().union(*(evidence.get_platforms(hash_) for hash_ in entry.hash_set if hash_.scheme == H1))
    missing = {
        platform
        for platform in locked
        if str(platform) not in reported and all(mirror.lacks_package(platform) for mirror in mirrors)
    }

    names = " or ".join(mirror.source.name for mirror in mirrors)
    for side, old in iter_replaced_versions(entry, context):
        lost = missing & _find_mirrored_platforms(side.find_audit(old))
        missing -= lost
        for platform in sorted(lost, key=by_popularity):
            yield Problem(
                code=ProblemCode.INSTALL_FAILS,
                severity=Severity.WARNING,
                message=f"unusable on {platform}: there is no such package of version {entry.version} on {names}, "
                f"although there is one of version {old.version}",
                hint=f"copy the {platform} package of version {entry.version} to the mirror",
                subject=str(platform),
            )


def is_lost_package(problem: Problem) -> bool:
    """The other warnings with this code are about a package that a source serves, and name that source."""
    return problem.code is ProblemCode.INSTALL_FAILS and problem.severity is Severity.WARNING and not problem.source


def _list_only_mirrors(audit: Audit) -> list[SourceResult]:
    """Return the sources that `init` uses, if all of them are mirrors."""
    used = [result for result in audit.chosen_answers if not audit.chain or result.source.id in audit.chain]
    return used if all(result.source.kind.traits.is_mirror for result in used) else []


def _find_mirrored_platforms(audit: Audit | None) -> frozenset[Platform]:
    mirrors = () if audit is None else _list_only_mirrors(audit)
    return frozenset[Platform]().union(*((mirror.platforms or frozenset()) - mirror.absent for mirror in mirrors))
