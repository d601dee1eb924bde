"""`lockwarden explain`: describe a problem code."""

import difflib
import sys
import textwrap

from lockwarden.cli.shared.output import inspect_stream, write_stdout
from lockwarden.core.reports.catalog.common_codes import COMMON_CODES
from lockwarden.core.reports.catalog.examples import EXAMPLES
from lockwarden.core.reports.catalog.lookup import describe_exit_effect, describe_problem_code
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hash_queries import reject_hash
from lockwarden.core.values.text.shell_words import quote_word


def run_explain(name: str | None, *, lists_all: bool) -> int:
    """Describe one code, or list the codes. Raises InputError for an unknown code."""
    if name is None:
        # A script or `grep` reads the whole list.
        is_for_reader = inspect_stream(sys.stdout).terminal and not lists_all
        write_stdout(_list_common_codes() if is_for_reader else _list_all_codes())
        return 0
    code = _parse_code(name)
    description = describe_problem_code(code)
    paragraphs = (
        f"{code}: {description.title}",
        description.description,
        f"What to do: {description.action}",
        f"Severity: {description.severity}. {description.severity_note}",
        f"Exit code: {describe_exit_effect(code)}",
    )
    wrapper = textwrap.TextWrapper(width=80, break_on_hyphens=False, break_long_words=False)
    blocks = list(map(wrapper.fill, paragraphs))
    if example := EXAMPLES.get(code):
        # Commands and their output are not wrapped, so that they can be copied.
        run = f"  $ lockwarden {example.command}\n  {example.finding}"
        blocks += [wrapper.fill(f"Example: {example.situation}"), run, wrapper.fill(example.way_out)]
        if example.way_out_command:
            blocks.append(f"  $ lockwarden {example.way_out_command}")
    write_stdout("\n\n".join(blocks) + "\n")
    return 0


def _list_all_codes() -> str:
    return "".join(f"{code:<40} {describe_problem_code(code).title}\n" for code in sorted(ProblemCode))


def _list_common_codes() -> str:
    lines = []
    for topic, codes in COMMON_CODES.items():
        lines.append(f"{topic}:")
        lines += (f"  {code:<27} {describe_problem_code(code).title}" for code in codes)
    lines += ("", f"Run `lockwarden explain CODE` for one, or add `--all` to list all {len(ProblemCode)} codes.")
    return "\n".join(lines) + "\n"


def _parse_code(name: str) -> ProblemCode:
    """Accept a bare code, or one pasted from a report such as `error[disowned]:`."""
    reject_hash(name, "a problem code")
    normalized = name.rpartition("[")[2].rstrip("]:").lower().replace("_", "-")
    try:
        return ProblemCode(normalized)
    except ValueError:
        if "/" in name:
            hint = f"to see how a provider's hashes are verified, run `lockwarden check --explain {quote_word(name)}`"
        elif matches := difflib.get_close_matches(normalized, list(ProblemCode), n=1, cutoff=0.75):
            hint = f"did you mean `lockwarden explain {matches[0]}`?"
        else:
            hint = "run `lockwarden explain --all` to list all codes"
        raise InputError(f"unknown problem code “{name}”", hint=hint) from None
