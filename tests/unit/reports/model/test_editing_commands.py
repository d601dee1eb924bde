"""With `--branch`, a command that edits files checks the branch out first."""

import json

import pytest

from lockwarden.core.reports.model.editing_commands import prefix_edits, prefix_edits_in_json

SWITCH = "git switch --no-overwrite-ignore 'it'\"'\"'s'"


@pytest.mark.parametrize(
    "template",
    [
        "run `{}git restore --source=1234 --staged --worktree -- a`, then run `{}git mv -- a b`",
        "run `{}lockwarden fix dev`, or `{}lockwarden upgrade`",
        "run `{}terraform init` or `{}tofu init` in the root module",
        "run `{}terraform get -update` (or `{}tofu get -update`)",
        "run `lockwarden check --branch x`, or `lockwarden --branch x`, or `git fetch --unshallow`",
        "`tofu init` will accept any package, and `git add` would stage it",
    ],
)
def test_only_a_suggested_edit_gets_the_prefix_and_only_once(template):
    text, expected = template.replace("{}", ""), template.replace("{}", f"{SWITCH} && ")

    assert prefix_edits(text, SWITCH) == expected
    assert prefix_edits(expected, SWITCH) == expected
    assert prefix_edits(text, "") == text


def test_a_git_command_gets_the_options_of_the_switch():
    git = "git -c core.hooksPath=/dev/null"
    switch = f"{git} switch topic"

    prefixed = prefix_edits("run `git mv a b`, or `lockwarden fix`", switch)

    assert prefixed == f"run `{switch} && {git} mv a b`, or `{switch} && lockwarden fix`"
    assert prefix_edits(prefixed, switch) == prefixed


def test_json_stays_valid_and_only_its_hints_change():
    document = json.dumps({"path": "`git rm a`", "hint": "run `git rm a`"}, indent=2)

    rewritten = json.loads(prefix_edits_in_json(document, SWITCH))

    assert rewritten == {"path": "`git rm a`", "hint": f"run `{SWITCH} && git rm a`"}
