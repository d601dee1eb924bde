"""A ban holds in every directory below its policy, even below a nested policy or in a submodule.

No other block is inherited, because a pin or a source of the parent could contradict the nearer policy's.
"""

from collections.abc import Iterable
from datetime import date
from functools import lru_cache
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.trust.policy.model import DenyRule, Policy
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def inherit_enclosing_bans(policy: Policy, lock_file: Path, today: date) -> Policy:
    """Apply the bans of the policies above, unless an `ignore` block lifts them. `lock_file` is an absolute path."""

    def inherit(layer: Policy) -> Policy:
        # A user who selects a policy has replaced the repository's on purpose.
        if layer.chosen_by or not (layer.enclosing_denials or layer.unread_files):
            return layer
        ignores = layer.list_ignores(ProblemCode.DENIAL_NOT_APPLIED)
        lifting = [rule for rule in ignores if rule.covers_path(lock_file) and rule.is_valid_on(today)]
        if any(not rule.providers for rule in lifting):
            return layer
        layer = warn_about_unread_bans(layer, layer.unread_files)
        lifted = tuple(pattern for rule in lifting for pattern in rule.providers)
        return add_bans(layer, (replace(ban, exceptions=(*ban.exceptions, *lifted)) for ban in layer.enclosing_denials))

    return policy.map_layers(inherit)


def warn_about_unread_bans(policy: Policy, files: Iterable[str]) -> Policy:
    """An invalid policy above a root does not stop its check, but the result must say that bans may be missing."""
    warnings = tuple(map(_report_unread_bans, files))
    return replace(policy, warnings=(*policy.warnings, *warnings)) if warnings else policy


def _report_unread_bans(name: str) -> Problem:
    return Problem(
        code=ProblemCode.DENIAL_NOT_APPLIED,
        severity=Severity.WARNING,
        message=f"the enclosing policy {name} is invalid or unreadable, so its denials were not applied",
        hint="correct that policy. To see its errors, select it with `--policy`",
        subject=name,
        facts=(name,),
    )


def add_bans(policy: Policy, bans: Iterable[DenyRule]) -> Policy:
    return _add_bans(policy, tuple(bans))


@lru_cache(maxsize=64)
def _add_bans(policy: Policy, bans: tuple[DenyRule, ...]) -> Policy:
    """Cached, so that the roots below one policy keep sharing one object. A copied ban is reported only once."""
    known = set(map(_get_scope, policy.all_denials))
    inherited = list(policy.inherited_denials)
    for ban in bans:
        if _get_scope(ban) not in known:
            known.add(_get_scope(ban))
            inherited.append(ban)
    return replace(policy, inherited_denials=tuple(inherited))


def _get_scope(ban: DenyRule) -> DenyRule:
    return replace(ban.without_location(), reason="")
