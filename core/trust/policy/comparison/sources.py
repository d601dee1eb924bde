"""Compare the mirrors that two policies trust, and the sources that they add, for one scope."""

from collections.abc import Iterator

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.model import Policy, Rule, TrustedMirror
from lockwarden.core.values.urls.mirror_locations import comparable_location


def compare_mirrors(old: Policy, new: Policy) -> Iterator[RuleChange]:
    old_mirrors, new_mirrors = index_mirrors(old), index_mirrors(new)
    for location, mirror in new_mirrors.items():
        was_trusted = location in old_mirrors and old_mirrors[location].trusted
        if mirror.trusted and not was_trusted:
            text = f"the mirror {mirror.location} is now trusted, so it can confirm any package"
            yield RuleChange(text=text, is_weaker=True, new_rule=mirror.rule)

    for location, mirror in old_mirrors.items():
        is_trusted = location in new_mirrors and new_mirrors[location].trusted
        if mirror.trusted and not is_trusted:
            yield RuleChange(text=f"the mirror {mirror.location} is no longer trusted", old_rule=mirror.rule)
        elif not mirror.trusted and location not in new_mirrors:
            text = f"`trust_all_hashes` in the CLI configuration applies to the mirror {mirror.location} again"
            yield RuleChange(text=text, is_weaker=True, old_rule=mirror.rule)


def index_mirrors(policy: Policy) -> dict[str, TrustedMirror]:
    """The first block for a mirror wins."""
    return {comparable_location(mirror.location): mirror for mirror in reversed(policy.mirrors)}


def compare_sources(old: Policy, new: Policy) -> Iterator[RuleChange]:
    old_origin, new_origin = _find_origin_rule(old), _find_origin_rule(new)
    if old_origin is not None and new_origin is None:
        text = "the origin registry is no longer added to every check (`with_origin`)"
        yield RuleChange(text=text, is_weaker=True, old_rule=old_origin)
    if old_origin is None and new_origin is not None:
        yield RuleChange(text="adds the origin registry to every check", new_rule=new_origin)

    sparing = [block.rule for block in new.sources if block.without_origin]
    if sparing and new_origin is None and not any(block.without_origin for block in old.sources):
        text = "a mirror's packages are no longer compared with the origin registry's (`with_origin = false`)"
        yield RuleChange(text=text, is_weaker=True, new_rule=sparing[0])

    yield from _compare_declarations(old, new)

    trusting = [block.rule for block in new.sources if block.trust_registry_hashes]
    if trusting and not any(block.trust_registry_hashes for block in old.sources):
        text = "the registry's h1 hashes are now accepted without a download (`trust_registry_hashes`)"
        yield RuleChange(text=text, is_weaker=True, new_rule=trusting[0])

    old_mirrors, new_mirrors = _index_saved_mirrors(old), _index_saved_mirrors(new)
    for location, rule in new_mirrors.items():
        if location not in old_mirrors:
            yield RuleChange(text=f"adds the mirror {location} to every check", new_rule=rule)
    for location, rule in old_mirrors.items():
        if location not in new_mirrors:
            yield RuleChange(text=f"no longer adds the mirror {location} to every check", old_rule=rule)


def _compare_declarations(old: Policy, new: Policy) -> Iterator[RuleChange]:
    """`in_house` replaces the registry's checks with approvals, so each direction turns off a check."""
    old_rules = [block.rule for block in old.sources if block.in_house]
    new_rules = [block.rule for block in new.sources if block.in_house]
    if new_rules and not old_rules:
        text = "the origin registry and its signatures are no longer checked (`in_house`)"
        yield RuleChange(text=text, is_weaker=True, new_rule=new_rules[0])
    if old_rules and not new_rules:
        text = "packages from a registry or a mirror no longer need an approval (`in_house`)"
        yield RuleChange(text=text, is_weaker=True, old_rule=old_rules[0])


def _find_origin_rule(policy: Policy) -> Rule | None:
    return next((block.rule for block in policy.sources if block.with_origin), None)


def _index_saved_mirrors(policy: Policy) -> dict[str, Rule]:
    return {location: block.rule for block in policy.sources for location in block.mirrors}
