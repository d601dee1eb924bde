"""Decide when a failing `init` on this machine is an error, although nothing requires the machine's platform.

A team may check on a platform where it never runs `init`, so the failure alone is only a warning.
"""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.model import BaseSide, SideRole
from lockwarden.core.review.checks.install_rules import check_required_platforms, find_platforms_served_elsewhere
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ClientSettings, Platform, ProblemCode, Severity
from lockwarden.core.values.platforms import current_platform
from lockwarden.core.values.problem import Problem


def check_this_machine(
    entry: LockedProvider, audit: Audit, settings: ClientSettings, context: ReviewContext, problems: Iterable[Problem]
) -> Iterator[Problem]:
    """Yield an error if the change breaks `init` here, or if the client rejects the release everywhere."""
    here = current_platform()
    if has_install_error_here(problems) or not may_require_this_machine(entry, context):
        return
    is_lost = _is_lost_by_change(here, entry, audit, settings, context)
    if not is_lost and not _is_every_package_rejected(audit):
        return
    if here in find_platforms_served_elsewhere(audit):
        return
    for problem in check_required_platforms(entry, audit, settings, [here]):
        if is_lost:
            yield replace(problem, message=f"{problem.message}. This change breaks `init` there")
        else:
            yield problem


def has_install_error_here(problems: Iterable[Problem]) -> bool:
    errors = (problem for problem in problems if problem.severity is Severity.ERROR)
    return any(error.code is ProblemCode.INSTALL_FAILS and error.subject == str(current_platform()) for error in errors)


def may_require_this_machine(entry: LockedProvider, context: ReviewContext) -> bool:
    """A team that names its platforms has said where `init` must work."""
    required = context.required_platforms
    if required is None or required.named:
        return False
    return not any(rule.platforms for rule in context.policy.requirements_for(entry.address))


def _is_every_package_rejected(audit: Audit) -> bool:
    packages = (package for result in audit.source_answers for package in result.packages)
    inspected = [package for package in packages if package.h1s or package.client_refusal]
    return bool(inspected) and all(package.client_refusal for package in inspected)


def _is_lost_by_change(
    platform: Platform, entry: LockedProvider, audit: Audit, settings: ClientSettings, context: ReviewContext
) -> bool:
    # Changes that are only shown never fail a check.
    if context.change.view_only:
        return False
    # A merge loses nothing that one of its sides had lost already.
    sides = [side for side in context.sides if side.role is not SideRole.REPLACED]
    return bool(sides) and all(_has_lost_hash(platform, entry, audit, settings, side) for side in sides)


def _has_lost_hash(
    platform: Platform, entry: LockedProvider, audit: Audit, settings: ClientSettings, side: BaseSide
) -> bool:
    """Return whether the entry lacks a hash with which `init` could install the side's release on the platform."""
    before = side.get_previous_entry(entry.address)
    if before is None:
        return False
    is_same_release = (before.address, before.version) == (entry.address, entry.version)
    audit_before = audit if is_same_release else side.find_audit(before)
    if audit_before is None:
        return False
    evidence = Evidence(audit_before)
    was_locked = any(platform in evidence.get_platforms(hash_) for hash_ in before.hash_set - entry.hash_set)
    return was_locked and not any(check_required_platforms(before, audit_before, settings, [platform]))
