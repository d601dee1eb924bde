"""Compare the `ignore` blocks of two policies."""

from collections.abc import Hashable, Iterator

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.comparison.scopes import includes
from lockwarden.core.trust.policy.model import IgnoreRule, Policy


def compare_ignores(old: Policy, new: Policy) -> Iterator[RuleChange]:
    unchanged = set(map(_list_settings, old.ignores))
    for rule in new.ignores:
        if _list_settings(rule) in unchanged:
            continue
        already_ignored = {code for before in old.ignores if _reaches_as_far(before, rule) for code in before.codes}
        if codes := sorted(rule.codes - already_ignored):
            text = f"ignores {', '.join(codes)}{_describe_limits(rule)}: {rule.reason}"
            yield RuleChange(text=text, is_weaker=True, new_rule=rule.rule)


def _list_settings(rule: IgnoreRule) -> Hashable:
    return rule.codes, rule.providers, rule.directory, rule.paths, rule.until


def _reaches_as_far(rule: IgnoreRule, other: IgnoreRule) -> bool:
    """Return whether a rule applies to all the providers, paths and days that the other one applies to."""
    has_all_providers = bool(other.providers) and all(includes(rule.providers, item) for item in other.providers)
    if rule.providers and not has_all_providers:
        return False
    has_all_paths = bool(other.paths) and rule.directory == other.directory and set(other.paths) <= set(rule.paths)
    if rule.paths and not has_all_paths:
        return False
    if rule.until is None:
        return True
    return other.until is not None and other.until <= rule.until


def _describe_limits(rule: IgnoreRule) -> str:
    text = ""
    if rule.providers:
        text += f" for {', '.join(dict.fromkeys(map(str, rule.providers)))}"
    if rule.paths:
        text += f" in {', '.join(map(str, rule.paths))}"
    if rule.until is not None:
        text += f" until {rule.until}"
    return text
