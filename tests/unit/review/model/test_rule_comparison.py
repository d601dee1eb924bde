"""What the results under the old and the new rules mean for a root, and how approvals are compared."""

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.reports.model.rule_problems import describe_edit
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import RootOutcome, RuleComparison, RuleEdit, compare_approvals
from lockwarden.core.trust.approvals.read import read_approvals

H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
APPROVAL = f"""approval "example.test/acme/widget" {{
  version = "1.2.3"
  hashes  = ["{H1}"]
  verdict = "unexplained"
  by      = "Ada"
  at      = "2026-11-28T05:00:00Z"
  reason  = "own build"
  until   = "2027-01-31"
}}
"""


@table(
    "before, after, effect",
    [
        (0, 0, "still-passes"),
        (0, 1, "will-fail"),
        (3, 1, "will-fail"),
        (0, 3, "will-be-incomplete"),
        (1, 3, "will-be-incomplete"),
        (1, 0, "will-pass"),
        (2, 0, "will-pass"),
        (3, 0, "will-pass"),
        (1, 1, "still-fails"),
        (2, 2, "still-fails"),
        (3, 3, "unknown"),
        (0, None, "unknown"),
    ],
)
def test_effect_follows_from_the_two_exit_codes(before: int, after: int | None, effect: str) -> None:
    outcome = RootOutcome(path="lock", before=ExitCode(before), after=None if after is None else ExitCode(after))
    assert (outcome.effect, outcome.is_known) == (effect, effect != "unknown")


def test_one_effective_edit_is_enough() -> None:
    comment = RuleEdit(is_policy=True, path="policy", old_path="policy", has_effect=False)
    assert not RuleComparison(base="main", edits=(comment,)).has_effect
    assert RuleComparison(base="main", edits=(comment, replace(comment, has_effect=True))).has_effect


def test_extended_approval_is_listed_and_a_moved_one_is_not() -> None:
    def compare(text: str):
        old, new = (read_approvals(data.encode(), path="approvals") for data in (APPROVAL, text))
        return list(compare_approvals(old, new))

    assert not compare("# moved\n" + APPROVAL)
    added, removed = compare("\n" + APPROVAL.replace("2027", "2028"))
    assert (added.new_rule.line, removed.old_rule.line) == (2, 1)
    assert all(fact in added.text for fact in (H1, "Ada", "2028-01-31", "own build"))


OTHER_H1 = H1.replace("47DE", "AAAA")
FOR_LINUX = APPROVAL.replace("  reason", '  platform = "linux_amd64"\n  reason')


@table(
    ("old", "new", "is_new"),
    [
        ("", APPROVAL, True),
        (APPROVAL, APPROVAL.replace("2027", "2028"), False),
        (APPROVAL, FOR_LINUX, False),
        (FOR_LINUX, APPROVAL, True),
        (APPROVAL, APPROVAL.replace(H1, f'{H1}", "{OTHER_H1}'), True),
        (APPROVAL, APPROVAL.replace("1.2.3", "1.2.4"), True),
        (APPROVAL, APPROVAL.replace("widget", "gauge"), True),
    ],
)
def test_only_a_renewal_is_no_new_approval(old: str, new: str, is_new: bool) -> None:
    added, *removed = compare_approvals(*(read_approvals(text.encode(), path="approvals") for text in (old, new)))
    assert added.is_new_approval is is_new
    assert not any(change.is_new_approval for change in removed)

    edit = RuleEdit(is_policy=False, path="approvals", old_path="approvals", changes=(added,))
    warnings = [problem.code for problem in describe_edit(edit, "main") if problem.severity == "warning"]
    assert warnings == (["approval-added"] if is_new else [])
    assert [problem.severity for problem in describe_edit(edit, "main", is_merged=True)] == ["note"]
