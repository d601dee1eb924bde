"""Compare the `require` blocks of two policies. Blocks add up, so splitting or joining them changes nothing."""

from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement, Rule

_FLAGS: Final = ("signed", "unexpired_keys", "origin", "lock_file")
_ALLOW_LISTS: Final = ("hosts", "namespaces")


def compare_requirements(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """Compare the blocks of one scope."""
    old_demands, new_demands = _list_demands(old.requirements), _list_demands(new.requirements)
    for rule, demands in _subtract(old_demands, new_demands).items():
        yield RuleChange(text=f"no longer requires {', '.join(demands)}", is_weaker=True, old_rule=rule)
    for rule, demands in _subtract(new_demands, old_demands).items():
        yield RuleChange(text=f"now requires {', '.join(demands)}", new_rule=rule)
    for setting in _ALLOW_LISTS:
        yield from _compare_allow_lists(old.requirements, new.requirements, setting)
    yield from _compare_ages(old.requirements, new.requirements)


def _list_demands(blocks: Sequence[PolicyRequirement]) -> dict[str, Rule]:
    """Return each thing that an entry must have, with the first block that asks for it."""
    demands: dict[str, Rule] = {}
    for block in blocks:
        for demand in _iter_demands(block):
            demands.setdefault(demand, block.rule)
    return demands


def _iter_demands(block: PolicyRequirement) -> Iterator[str]:
    yield from (f"`{flag} = true`" for flag in _FLAGS if getattr(block, flag))
    yield from (f"a {scheme} signature" for scheme in sorted(block.signatures))
    platforms = sorted(map(str, block.platforms))
    yield from (f"a hash for {platform}" for platform in platforms)
    for scheme in sorted(block.schemes):
        yield f"{scheme} hashes"
        yield from (f"the {scheme} for {platform}" for platform in platforms)


def _subtract(demands: dict[str, Rule], others: dict[str, Rule]) -> dict[Rule, list[str]]:
    by_rule: dict[Rule, list[str]] = {}
    for demand, rule in demands.items():
        if demand not in others:
            by_rule.setdefault(rule, []).append(demand)
    return by_rule


def _compare_allow_lists(
    old: Sequence[PolicyRequirement], new: Sequence[PolicyRequirement], setting: str
) -> Iterator[RuleChange]:
    old_lists = {block.rule: names for block in old if (names := getattr(block, setting)) is not None}
    new_lists = {block.rule: names for block in new if (names := getattr(block, setting)) is not None}
    if not new_lists:
        if old_lists:
            yield RuleChange(text=f"`{setting}` are no longer limited", is_weaker=True, old_rule=next(iter(old_lists)))
        return

    # A name must be in every list.
    allowed = frozenset.intersection(*new_lists.values())
    rule = next(iter(new_lists))
    if not old_lists:
        yield RuleChange(text=f"limits `{setting}` to {', '.join(sorted(allowed)) or 'none'}", new_rule=rule)
        return
    previously_allowed = frozenset.intersection(*old_lists.values())
    if added := sorted(allowed - previously_allowed):
        yield RuleChange(text=f"`{setting}` now allows {', '.join(added)}", is_weaker=True, new_rule=rule)
    if removed := sorted(previously_allowed - allowed):
        yield RuleChange(text=f"`{setting}` no longer allows {', '.join(removed)}", new_rule=rule)


def _compare_ages(old: Sequence[PolicyRequirement], new: Sequence[PolicyRequirement]) -> Iterator[RuleChange]:
    old_days = {block.min_age_days: block.rule for block in old}
    new_days = {block.min_age_days: block.rule for block in new}
    before, after = max(old_days, default=0), max(new_days, default=0)
    if after < before:
        text = f"`min_age_days` drops from {before} to {after}"
        yield RuleChange(text=text, is_weaker=True, old_rule=old_days[before])
    elif after > before:
        yield RuleChange(text=f"`min_age_days` rises from {before} to {after}", new_rule=new_days[after])


def compare_age_exemptions(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """Compare whole policies. An exemption names one release, so it needs no scope."""
    for block in new.requirements:
        for exemption in sorted(block.min_age_exemptions, key=str):
            before = old.find_age_rule(exemption.address, exemption.version)
            after = new.find_age_rule(exemption.address, exemption.version)
            if before is not None and (after is None or after.min_age_days < before.min_age_days):
                yield RuleChange(text=f"{exemption} is exempt from `min_age_days`", is_weaker=True, new_rule=block.rule)
