"""`lockwarden explain` lists the common codes for a reader, and every code for a script."""

import pytest

from lockwarden.cli.commands.explain import run_explain
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.text.terminals import OutputTarget


@pytest.mark.parametrize(
    ("is_terminal", "lists_all", "is_whole"), [(True, False, False), (True, True, True), (False, False, True)]
)
def test_only_a_terminal_gets_the_short_list(monkeypatch, capsys, is_terminal, lists_all, is_whole):
    monkeypatch.setattr("lockwarden.cli.commands.explain.inspect_stream", lambda _: OutputTarget(terminal=is_terminal))
    run_explain(None, lists_all=lists_all)
    lines = capsys.readouterr().out.splitlines()
    listed = {line.split()[0] for line in lines if line} & set(ProblemCode)
    assert (listed == set(ProblemCode)) is is_whole
    assert is_whole or 25 <= len(listed) <= 35


@pytest.mark.parametrize(
    ("code", "effect"), [("disowned", "exits 1"), ("base-missing", "incomplete"), ("mirror-only", "does not fail")]
)
def test_explanation_has_the_effect_on_the_exit_code(capsys, code, effect):
    run_explain(code, lists_all=False)
    assert effect in " ".join(capsys.readouterr().out.partition("Exit code:")[2].split())


def test_explanation_says_that_a_module_warning_need_not_exit_3(capsys):
    run_explain("module-unresolved", lists_all=False)
    text = " ".join(capsys.readouterr().out.split())
    assert "without `--modules`" in text
    assert "Exit code: Otherwise" in text
