"""Render the warnings of the modules hook. They can appear at every commit, so each problem code takes two lines."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.modules.rules.before_ci import ModuleWarning, WarningCase
from lockwarden.core.reports.model.module_lines import format_call_name
from lockwarden.core.reports.text.styling import Line, StyledText
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.amounts import format_count, summarize_names

_MAX_ROOTS: Final = 3
_HINTS: Final = {
    WarningCase.INSTALLED_COPY: (
        "CI cannot see installed modules. Before you plan or apply, delete the root's .terraform/modules and run "
        "`init`. `lockwarden modules -r` has the details for every root"
    ),
    WarningCase.NOT_VERIFIED: (
        "this check was left to CI. To repeat it here, run `lockwarden check --modules -r` with access to the source"
    ),
    WarningCase.EXAMPLE: "CI will fail if it checks that directory. Update the call, or restore the entry",
}


def render_module_warnings(warnings: Sequence[ModuleWarning], *, verbose: bool) -> StyledText:
    """Show the first warning of each code and count the others, or show them all if `verbose`."""
    lines: list[Line] = []
    for case, hint in _HINTS.items():
        by_code: defaultdict[ProblemCode, list[ModuleWarning]] = defaultdict(list)
        for warning in warnings:
            if warning.case is case:
                by_code[warning.code].append(warning)
        if not by_code:
            continue
        groups = list(by_code.values())
        if verbose:
            groups = [[warning] for group in groups for warning in group]
        if lines:
            lines.append(Line())
        for group in groups:
            lines += _render_group(group)
        lines.append(Line(hint, "= hint:", indent=3))
    return StyledText.from_blocks(lines)


def _render_group(group: Sequence[ModuleWarning]) -> Iterator[Line]:
    first = group[0]
    yield Line(f"module {format_call_name(first.listed)}: {first.message}", f"warning[{first.code.value}]:")

    # The location of a call in a shared module does not show which root has the problem.
    roots = list(dict.fromkeys(warning.root for warning in group))
    extent = f"in the root {first.root}"
    if len(group) > 1:
        calls, names = format_count(len(group), "call"), summarize_names(roots, _MAX_ROOTS)
        extent = f"first of {calls} in {format_count(len(roots), 'root')}: {names}"
    call = first.listed.call
    yield Line(f"{call.path}:{call.line} ({extent})", "-->", indent=2)
