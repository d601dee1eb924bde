"""Describe the constraints that held an upgrade back, and those that it edited."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from lockwarden.core.reports.model.edits import ConstraintEdit, Edits, Hold
from lockwarden.core.reports.model.suggested_commands import RepeatedOptions, complete_commands
from lockwarden.core.review.model.constraint_conflicts import describe_constraints
from lockwarden.core.values.hints import add_roots, quote_command
from lockwarden.core.values.levels import Level
from lockwarden.core.values.text.amounts import format_count, summarize_names
from lockwarden.core.values.text.shell_words import quote_word

_MAX_NAMES: Final = 3


def describe_holds(holds: Sequence[Hold], *, verbose: bool) -> str:
    limit: int | None = _MAX_NAMES
    if verbose:
        limit = None
    versions = summarize_names(sorted({hold.version for hold in holds}), limit)
    constraints = describe_constraints((located for hold in holds for located in hold.constraints), limit)
    return f"{format_count(len(holds), 'root stays', 'roots stay')} on {versions}: {constraints}"


def offer_editing(edits: Edits, options: RepeatedOptions) -> Iterator[str]:
    """Yield one command for all the holds that `--edit-constraints` may lift, if there are any."""
    editable = [hold for hold in edits.holds if hold.edit_options is not None]
    if not editable:
        return
    providers = _select_providers(editable, edits)
    # If any root can move within a level, the command has that level.
    edit_options = max((hold.edit_options or () for hold in editable), key=len)
    other_roots = {root for hold in editable for root in hold.other_roots}
    command = quote_command(
        "upgrade", *providers, *edit_options, names_each_root=edits.has_several_paths or bool(other_roots)
    )
    hint = "To edit the constraints and upgrade, run " + add_roots(command, other_roots)
    yield str(complete_commands(hint, (hold.path for hold in editable), options))


def _select_providers(holds: Sequence[Hold], edits: Edits) -> list[str]:
    """Naming a provider lifts its ceilings, and `--all` with a level does not."""
    names = sorted({f"{hold.address.namespace}/{hold.address.type}" for hold in holds})
    if not edits.upgrades_all or any(hold.has_ceiling for hold in holds):
        return names
    # `--all` would move the unrelated pins of a root that is added only because it shares this one.
    adds_roots = any(hold.other_roots for hold in holds)
    if len(names) == 1 and (edits.level is Level.MAJOR or adds_roots):
        return names
    return ["--all", *(word for name in edits.exclusions.names for word in ("--exclude", quote_word(name)))]


def describe_constraint_edits(edits: Iterable[ConstraintEdit], *, verbose: bool) -> list[str]:
    groups: defaultdict[tuple[str, str], list[ConstraintEdit]] = defaultdict(list)
    for edit in dict.fromkeys(edits):
        groups[edit.before, edit.after].append(edit)
    lines = []
    for (before, after), group in sorted(groups.items(), key=lambda item: -len(item[1])):
        place = f"in {format_count(len({edit.file.path for edit in group}), 'file')}"
        if verbose or len(group) == 1:
            place = f"at {', '.join(f'{edit.file.path}:{edit.line}' for edit in group)}"
        lines.append(f"constraint `{before}` → `{after}` {place}")
    if verbose or len(lines) <= _MAX_NAMES + 1:
        return lines
    return [*lines[:_MAX_NAMES], f"{len(lines) - _MAX_NAMES} more constraints edited (`-v` lists them)"]
