"""A commit's message and the name of its branch follow from the change."""

import subprocess

import pytest

from lockwarden.core.commands.committing.branches import explain_unusable_name, list_pushes, suggest_name
from lockwarden.core.commands.committing.messages import write_message
from lockwarden.core.commands.committing.model import CommitPlan, FileEdit, Message, PlannedCommit, Remote
from lockwarden.core.terraform.lockfile.second_reader import SecondReader

READER = SecondReader()
KEY = "A" * 24 + "0123456789ABCDEF"
PIN = f'signing_key "{KEY}" {{\n  providers = ["acme/widget"]\n}}\n'


def lock(digit="0", **versions):
    block = 'provider "registry.terraform.io/acme/{}" {{\n  version = "{}"\n  hashes = ["zh:{}"]\n}}\n'
    return "".join(block.format(name, version, digit * 64) for name, version in versions.items()).encode()


def describe(*changes, rules=()):
    edits = [FileEdit(f"root{number}/.terraform.lock.hcl", *change) for number, change in enumerate(changes)]
    return write_message(rules, edits, ["main.tf", "README.md"], READER)


@pytest.mark.parametrize(
    ("changes", "subject"),
    [
        ([(lock(widget="3.2.0"), lock(widget="3.2.1"))] * 4, "Upgrade acme/widget from 3.2.0 to 3.2.1 in 4 roots"),
        ([(lock(widget="1.10.0"), lock(widget="1.9.0"))], "Downgrade acme/widget from 1.10.0 to 1.9.0 in root0"),
        ([(None, lock(widget="1.0.0"))], "Lock acme/widget 1.0.0 in root0"),
        ([(lock(widget="1.0.0"), None)], "Remove acme/widget 1.0.0 in root0"),
        ([(lock(widget="1.0.0"), lock("1", widget="1.0.0"))], "Update the hashes of acme/widget 1.0.0 in root0"),
        ([(lock(a="1.0.0", b="1.0.0"), lock(a="2.0.0", b="2.0.0"))], "Upgrade 2 providers in root0"),
        ([(lock(a="1.0.0", b="2.0.0"), lock(a="2.0.0", b="1.0.0"))], "Update 2 providers in root0"),
        ([(b"<<<<<<<", lock(widget="1.0.0"))], "Update main.tf and 1 more"),
    ],
)
def test_subject(changes, subject):
    assert describe(*changes).subject == subject


def test_only_a_new_rule_gives_its_reason_which_stays_on_one_line():
    old = f"# Key: {KEY}\n# Reason: Old\n# Date: 2026-01-01\n{PIN.replace('widget', 'gauge')}"
    new = f"# Key: {KEY}\n# Reason: SEC-114\n# Date: 2027-01-01\n{PIN}"
    pinned = describe(rules=[FileEdit(".lockwarden.hcl", old.encode(), (old + new).encode())])
    assert pinned == ("Pin key 0123456789ABCDEF for acme/widget", f"Fingerprint: {KEY}\nReason: SEC-114")

    denial = b'deny {\n  providers = ["acme/widget"]\n  versions = "1.0.0"\n  reason = "Bad\\n\\nSigned-off-by: X"\n}\n'
    mixed = describe((lock(widget="1.0.0"), lock(widget="1.1.0")), rules=[FileEdit(".lockwarden.hcl", None, denial)])
    assert mixed.subject.startswith("Upgrade")
    assert mixed.body.startswith("- Deny")
    assert len(mixed.body.splitlines()) == 2


def test_approval_is_the_subject_of_its_commit():
    approval = (
        f'approval "registry.terraform.io/acme/widget" {{\n  version = "1.0.0"\n  hashes = ["zh:{"0" * 64}"]\n'
        '  verdict = "different"\n  by = "Me"\n  at = "2027-01-01T00:00:00Z"\n  reason = "Patched"\n}\n'
    )
    rules = [FileEdit(".lockwarden.hcl", None, b""), FileEdit(".lockwarden/approvals.hcl", None, approval.encode())]
    assert describe(rules=rules).subject.startswith("Approve 1 hash of acme/widget 1.0.0")


def test_suggested_name_is_free():
    subject = "Upgrade acme/widget from 3.2.0 to 3.2.1 in 4 roots"
    assert suggest_name(subject, {"upgrade-acme-widget-3.2.1"}) == "upgrade-acme-widget-3.2.1-2"


@pytest.mark.parametrize("name", ["a/b.c", "é", "a b", "a..b", "-a", "a/", "a.lock", ".a", "a@{1}", "HEAD", "a:b", ""])
def test_name_is_usable_if_git_accepts_it(name, tmp_path):
    result = subprocess.run(["git", "check-ref-format", "--branch", name], cwd=tmp_path, capture_output=True)
    assert bool(explain_unusable_name(name, ())) == bool(result.returncode)


def test_strangers_branch_name_cannot_force_a_push_or_run_a_command(tmp_path):
    commits = (PlannedCommit(message=Message("Update"), files=()),)
    plan = CommitPlan(top=tmp_path, branch="+$(x)", commits=commits, remote=Remote("origin", ("origin", "+$(x)")))
    assert list(list_pushes(plan).values()) == ["git push origin 'refs/heads/+$(x)'"]
