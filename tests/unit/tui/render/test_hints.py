"""TUI hints name key bindings instead of CLI options."""

import ast
import json
import re
from collections.abc import Iterable, Iterator
from contextvars import copy_context
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Final

import msgspec
import pytest
from builders.audits import ADDRESS, VERSION, h1, zh
from builders.reviews import review
from msgspec.structs import replace
from textual.content import Content

from lockwarden.cli.main import lockwarden
from lockwarden.core.audit.bundles.model import ErrorRecord
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.values.errors import InputError, NoAnswerError, Stage
from lockwarden.core.values.hints import Action, Hint, join_hints
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.tui.render.hint_templates import TEMPLATES
from lockwarden.tui.render.hints import KEYS, expand_keys, render_hint_text, set_hint_keymap
from lockwarden.tui.render.prose import render_hint
from lockwarden.tui.render.reasons import render_provider_problems, render_reasons
from lockwarden.tui.render.review import render_placeholder
from lockwarden.tui.render.text import join_lines
from lockwarden.tui.screens.bindings import BINDINGS_BY_ID
from lockwarden.tui.state.placeholders import build_error_placeholder

ROOT: Final = Path(__file__).parents[4]
OPTIONS: Final = "|".join(
    sorted(
        option
        for option in {
            opt for command in lockwarden.commands.values() for param in command.params for opt in param.opts
        }
        if option.startswith("--")
    )
)
COMMAND_LINE: Final = re.compile(
    rf"(?<![\w-])(?:{OPTIONS})(?![\w=-])|\blockwarden (?:{'|'.join(lockwarden.commands)})\b"
)
"""Matches a Lockwarden option or command."""
MAY_CONTAIN_HINT: Final = re.compile(r"--|lockwarden(?!\.)|\bHint\(|quote_command")
"""A quick check that avoids parsing files without hints."""
CLI_ONLY_PATHS: Final = (
    "core/audit/settings/options.py",  # command line errors
    "core/sources/http/rate_limits.py",  # `registry` only
    "core/audit/bundles/",  # errors occur before the TUI starts
    "core/audit/bundle_replay.py",
    "core/audit/settings/attestation_files.py",
    "core/extras/organisation/",  # `organisation` only
    "core/extras/backfill/",  # `registry` only
    "core/workspace/files/policy_files.py",
    "core/audit/settings/user_settings.py",  # errors occur before the TUI starts
    "core/reports/",
    "core/values/hints.py",  # renders the commands of a `Hint`
    "core/values/remedies.py",
    "core/workspace/git/",  # Git options
    "core/authentication/gpg/gpg.py",  # GnuPG options
    "core/workspace/files/ssh_signing.py",  # `approve-sign` only
    "core/workspace/files/approvals_signing.py",  # `approve-sign` only
    "core/audit/modules/fetch/git_packages.py",  # Git options
    "core/audit/modules/fetch/git_scratch.py",
    "core/commands/repair_plans/versions/listed_releases.py",  # `list` only
    "core/review/listing/",
    "core/review/modules/rules/review.py",  # `check --modules` only
    "core/commands/check/defaults.py",  # command line errors
    "core/commands/check/base_results.py",  # `check` only
    "core/commands/branch_review/",  # the next step is another run, with `--branch` or in a checkout
    "core/commands/bundle/",  # `bundle` only
    "core/commands/init/",  # `init` only
    "core/review/signers/policy_evidence.py",
    "core/commands/pin.py",  # the errors of `pin`
    "core/commands/mirrors/approve_archives.py",  # `approve` only
    "core/review/signers/policy_proposal.py",  # `init` only
    "core/commands/bundle/committed.py",  # printed after the TUI quits
    "core/workspace/cached_lock_files.py",
    "core/values/hash_queries.py",  # arguments of commands
)
CLI_ONLY_TERMS: Final = {
    "core/trust/policy/inherited_bans.py": "--policy",  # no key selects a policy
    "core/workspace/discovery/search_boundary.py": "--no-base",  # names the command, `check`
    "core/review/checks/accepted_signers.py": "lockwarden bundle, --base",  # runs on another machine
    "core/review/checks/official_signers.py": "lockwarden pin",  # the TUI has its own step for this code
    "core/review/own_builds/publisher_or_stranger.py": "lockwarden pin",  # the Key tab lacks an unlocked release
    "core/review/own_builds/missing_builds.py": "lockwarden lock",  # no key locks the publisher's package instead
    "core/commands/repair_plans/new_roots.py": "lockwarden lock, --platform",  # a note for later, in one root
    "core/audit/modules/fetch/git_logins.py": "--fetch-known-modules",  # only `check` has this option
    "core/review/checks/configuration_rules.py": "lockwarden fix, --prune",  # no key in the TUI prunes
    "core/workspace/baseline/context.py": "--affected-only",  # describes the check in CI
    "core/review/modules/rules/findings.py": "lockwarden modules, --lock",  # runs in another clone, or after a merge
    "core/review/mirrors/selection.py": "--source",  # `fill-mirror` only
    "core/review/verdicts/recorded_evidence.py": "lockwarden bundle",  # runs on another machine
    "core/audit/settings/base_warnings.py": "--base",  # only a run with this option gets the warning
    "core/review/hints/missing_own_releases.py": "--base",  # only a run with a base gets the hint
    "core/values/approval_remedies.py": "lockwarden fix, --upgrade",  # no key locks several versions in one write
    "core/extras/conflicts/merge.py": "--take",  # argument errors of `resolve`
    "core/extras/conflicts/resolution.py": "--take",
    "core/commands/repair_plans/versions/missing_versions.py": "--source, --upgrade",  # interpolated into a `Hint`
    "core/review/gate/releases.py": "--source",  # the next step, `fill-mirror`, has no key either
    "core/commands/repair_plans/model.py": "--level, --edit-constraints",  # interpolated into a `Hint`
    "core/commands/repair_plans/results/summary.py": "--exclude",  # only `upgrade` has this option
    "core/commands/repair_plans/versions/upgrades.py": "--exclude",
    "core/review/gate/replacement_messages.py": "--accept-unmatched-mirror",  # the hint names the TUI too
    "core/audit/scheduling/unfinished_audits.py": "--timeout",  # interpolated into a `Hint`
    "core/review/runs/skipped_entries.py": "lockwarden check",  # only the hooks print this warning
    "core/review/hints/planner.py": "--upgrade, --base",  # parts of a command inside a `Hint`
    "core/review/gate/platforms.py": "--drop-platform",  # interpolated into a `Hint`
    "core/review/changes/model.py": "--base",  # interpolated into a `Hint`
    "core/workspace/files/lock_file_reading.py": "lockwarden demo",  # the TUI cannot start the demo
    "core/review/hints/extra_platforms.py": "--source, --accept-unmatched-mirror",  # interpolated into a `Hint`
    "core/review/changes/protection_rules.py": "--platform",  # interpolated into a `Hint`
    "core/audit/withholding.py": "lockwarden check, --branch",  # also in the copied report, whose reader has no key
    "core/commands/check/environment_base.py": "--base",  # the TUI takes this option too
    "core/commands/mirrors/own_archives.py": "lockwarden hash",  # no key inspects a file outside the review
}
OTHER_COMMAND: Final = re.compile(r"`(?:gpg|git) [^`]*")
NAMED_IN_MESSAGES: Final = frozenset({"--offline", "--client"})
"""Options that a message may name as the reason for a result."""


@cache
def parse_sources(package: str) -> dict[str, ast.Module]:
    """Parse the files of a package that may contain a hint."""
    sources = {path.relative_to(ROOT).as_posix(): path.read_text("utf-8") for path in (ROOT / package).rglob("*.py")}
    return {name: ast.parse(source) for name, source in sources.items() if MAY_CONTAIN_HINT.search(source)}


def is_hint(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "Hint"


def find_cli_terms(node: ast.AST, allowed: frozenset[str] = frozenset()) -> Iterator[str]:
    """Yield the options and commands that occur outside of docstrings and `Hint` calls."""
    if is_hint(node) or (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
        return
    if isinstance(node, ast.Constant) and str(node.value).startswith("# "):  # a comment in a generated file
        return
    if isinstance(node, ast.Call) and ast.unparse(node.func) == "quote_command":
        yield f"lockwarden {ast.literal_eval(node.args[0])}"
    if isinstance(node, ast.keyword) and node.arg == "hint":
        allowed = frozenset()
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield from set(COMMAND_LINE.findall(OTHER_COMMAND.sub("", node.value))) - allowed
    for child in ast.iter_child_nodes(node):
        yield from find_cli_terms(child, allowed)


def test_tui_text_names_no_cli_option() -> None:
    for name, tree in parse_sources("tui").items():
        assert name == "tui/render/hint_templates.py" or not list(find_cli_terms(tree)), name


def test_hints_that_name_a_cli_option_have_an_action() -> None:
    assert list(find_cli_terms(ast.parse('fail(hint="omit --offline")'), NAMED_IN_MESSAGES)) == ["--offline"]
    terms = {
        name: set(find_cli_terms(tree, NAMED_IN_MESSAGES)) - set(CLI_ONLY_TERMS.get(name, "").split(", "))
        for name, tree in parse_sources("core").items()
        if not name.startswith(CLI_ONLY_PATHS)
    }
    assert not {name: options for name, options in terms.items() if options}


def test_every_hint_renders_without_its_cli_text() -> None:
    used = set()
    for tree in (*parse_sources("core").values(), *parse_sources("cli").values()):
        for node in ast.walk(tree):
            if isinstance(node, ast.Call) and is_hint(node) and len(node.args) == 2:
                action = Action[ast.unparse(node.args[1]).removeprefix("Action.")]
                arguments = {str(keyword.arg): f"<{keyword.arg}>" for keyword in node.keywords}
                rendered = render_hint_text(Hint("CLI TEXT", action, **arguments))
                assert not re.search("CLI TEXT|⟨", rendered), action
                assert all(value in rendered for value in arguments.values()), action
                used.add(action)
    assert used == set(Action) == set(TEMPLATES)


def test_plain_text_is_never_rewritten() -> None:
    text = "the server says: give it more time with --timeout ⟨write⟩"
    assert render_hint_text(text) == render_hint_text(Hint(text)) == text


def test_arguments_are_not_expanded() -> None:
    assert "⟨write⟩{name}" in render_hint_text(Hint("text", Action.UNSET_VARIABLE, name="⟨write⟩{name}"))


HINT: Final = Hint("give it more time with --timeout", Action.RAISE_TIMEOUT)


def test_action_survives_concatenation_and_copying() -> None:
    joined = join_hints(["first", "", "(" + HINT + ")", "first"])
    assert joined == f"first; ({HINT})"
    assert render_hint_text(joined) == render_hint_text(deepcopy(joined)) == f"first; ({render_hint_text(HINT)})"


def test_hint_is_serialised_as_cli_text() -> None:
    assert json.loads(format_json({"hint": HINT})) == {"hint": "give it more time with --timeout"}
    error = NoAnswerError("timeout", stage=Stage.PACKAGE, hint=HINT)
    assert json.loads(msgspec.json.encode(ErrorRecord.from_error(error, error.message, error.hint)))["hint"] == HINT
    with pytest.raises(TypeError):
        format_json({"hint": object()})


def render_in_problem() -> Iterable[Content]:
    problem = Problem(code=ProblemCode.AUDIT_OUT_OF_TIME, severity=Severity.WARNING, message=HINT, hint=HINT)
    result = review([h1("a")], Audit(address=ADDRESS, version=VERSION, source_answers=(), problems=(problem,)))
    return render_provider_problems(result.providers[0], 200)


def render_in_reason() -> Iterable[Content]:
    (row,) = review([zh("a")]).providers[0].rows
    return render_reasons(replace(row, reasons=(Reason(kind=ReasonKind.HINT, tone=Tone.ADVICE, text=HINT),)), 200)


def render_in_placeholder() -> Iterable[Content]:
    return [render_placeholder(build_error_placeholder(InputError(HINT, hint=HINT)), 200)]


@pytest.mark.parametrize(
    "render",
    [render_in_problem, render_in_reason, render_in_placeholder, lambda: render_hint(HINT, 200)],
)
def test_every_view_renders_tui_hint(render: object) -> None:
    assert callable(render)
    text = join_lines(*render()).plain
    assert render_hint_text(HINT) in text
    assert HINT not in text


@pytest.mark.parametrize(("binding", "key"), [("ctrl+r, f5", "^r"), ("plus", "+"), ("backslash", "\\"), ("{", "{")])
def test_hints_name_the_configured_key(binding: str, key: str) -> None:
    context = copy_context()
    context.run(set_hint_keymap, {"review.ask_again": binding})
    assert context.run(render_hint_text, HINT) == TEMPLATES[Action.RAISE_TIMEOUT].replace("⟨rerun⟩", key)
    assert context.run(expand_keys, "⟨sources⟩ ⟨no key⟩") == "s ⟨no key⟩"
    assert render_hint_text(HINT) == TEMPLATES[Action.RAISE_TIMEOUT].replace("⟨rerun⟩", "r")


def test_hint_keys_match_bindings() -> None:
    assert {name: BINDINGS_BY_ID[name].key for name, _ in KEYS.values()} == dict(KEYS.values())
