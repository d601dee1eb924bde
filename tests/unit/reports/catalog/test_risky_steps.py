"""Advice that names a risky step must also give the condition that makes the step safe.

`explain`, SARIF's rule help and the manual all print the catalogue. If a test here fails for a new text, follow that
text literally against a hostile registry or mirror before you add its row.
"""

import re
from typing import Final

from builders.tables import table

from lockwarden.core.reports.catalog.examples import EXAMPLES
from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.values import ProblemCode

RISKY_STEPS: Final = {
    "remove a hash": r"\b(remove|delete|drop) ([^.]*\bhash|it\b(?! from))",
    "add a hash by hand": r"\badd [^.,]*\bhash[^.]*\b(by hand|manually|one by one|in the TUI)",
    "remove a lock file": r"\b(remove|delete) (the|a|its|this|your) (`?\.terraform\.lock|lock file)",
    "init -upgrade": r"(?<![\w-])-upgrade\b",
    "apply": r"`(\w+ )?apply\b",
    "trust a mirror": r"trusted = true|trust_all_hashes|\btrust (the|a|this|that|your) mirror",
    "lock again": r"modules --lock|\brelock|\block (it|them|the \w+) again|\bregenerate (it|the hashes|the lock)",
    "sign again": r"approve-sign|\bre-?sign\b|(?<!publisher to )\bsign [^.]*\bagain",
    "skip a hook": r"SKIP=|--no-verify|\b(skip|disable|bypass) [^.]*\bhook",
}

KEEP_IF_REPLACED: Final = "may have been replaced, keep the"
CONFIRM_APPROVALS: Final = "any approval that you cannot confirm"
REVIEW_DIFF: Final = "with `lockwarden modules --diff`"

SAFE_IF: Final = {
    "disowned": {"remove a hash": KEEP_IF_REPLACED},
    "unexplained": {"remove a hash": KEEP_IF_REPLACED},
    "unpublished-platform": {"remove a hash": "that the change has added"},
    "approved-build-missing": {"remove a hash": "If you no longer use it"},
    # These hashes match no package, so they protect nothing.
    "refuses-every-archive": {"remove a hash": "are all malformed"},
    "invalid-provider-hash-string": {"remove a hash": "does not start with a prefix"},
    "invalid-provider-hash-set": {"remove a hash": "list is empty", "lock again": "list is empty"},
    "hashes-withheld": {"add a hash by hand": KEEP_IF_REPLACED},
    "lock-file-unused": {"remove a lock file": "unless you run `init` in this directory"},
    "lock-file-bypassed": {"init -upgrade": "Remove `-upgrade`"},
    "version-withdrawn": {"init -upgrade": "not `init -upgrade`"},
    "provider-denied": {"apply": "may be malicious"},
    "provider-not-required": {"apply": "may be malicious"},
    "mirror-only": {"trust a mirror": "Do not trust the mirror"},
    # `fix` refuses a release that was replaced.
    "hashes-of-another-version": {"lock again": "`lockwarden fix`"},
    "module-not-locked": {"lock again": "Review the module, then"},
    "module-moved": {"lock again": REVIEW_DIFF},
    "module-upgraded": {"lock again": REVIEW_DIFF},
    "module-lock-false": {"lock again": REVIEW_DIFF},
    "module-different": {"lock again": "If only the installed files were edited"},
    # The entry's revision is still compared, and a change to it fails as `module-relocked`.
    "module-not-compared": {"lock again": "lists no files"},
    "approvals-not-signed": {"sign again": CONFIRM_APPROVALS},
    "approvals-signature-bad": {"sign again": CONFIRM_APPROVALS},
    "approvals-signature-unusable": {"sign again": CONFIRM_APPROVALS},
    "approvals-signature-unsupported": {"sign again": CONFIRM_APPROVALS},
    "approvals-signer-not-valid": {"sign again": CONFIRM_APPROVALS},
    "approvals-replayed": {"sign again": "remove any approval that the base has withdrawn"},
}
"""For each code and risky step, the words of the code's text that make the step safe."""


def find_risky_steps(advice: str) -> set[str]:
    return {step for step, pattern in RISKY_STEPS.items() if re.search(pattern, advice, re.IGNORECASE)}


@table("code", ProblemCode)
def test_each_risky_step_has_its_condition(code: ProblemCode) -> None:
    text, conditions = describe_problem_code(code), SAFE_IF.get(code.value, {})
    assert find_risky_steps(text.action) == conditions.keys()
    assert [condition for condition in conditions.values() if condition not in text.help] == []


def test_table_names_only_existing_codes() -> None:
    assert SAFE_IF.keys() <= {code.value for code in ProblemCode}


def test_examples_leave_risky_steps_to_fix() -> None:
    """`fix` refuses the step if the release may have been replaced."""
    risky = [example for example in EXAMPLES.values() if find_risky_steps(example.way_out)]
    assert {example.way_out_command.partition(" ")[0] for example in risky} == {"fix"}


@table(
    "advice, step",
    [
        ("Remove the hash unless you know where it came from.", "remove a hash"),
        ("If the hash is not yours, delete it.", "remove a hash"),
        ("If you trust the package, add its hashes one by one in the TUI.", "add a hash by hand"),
        ("Delete the lock file, and run `init`.", "remove a lock file"),
        ("Then run `tofu init -upgrade`.", "init -upgrade"),
        ("Run `terraform apply` first.", "apply"),
        ("Or set `trusted = true` in the policy.", "trust a mirror"),
        ("Record its revision with `lockwarden modules --lock`.", "lock again"),
        ("Sign the approvals again.", "sign again"),
        ("Commit with `SKIP=lockwarden`.", "skip a hook"),
        ("Run `git commit --no-verify`.", "skip a hook"),
    ],
)
def test_risky_step_is_detected(advice: str, step: str) -> None:
    assert find_risky_steps(advice) == {step}
