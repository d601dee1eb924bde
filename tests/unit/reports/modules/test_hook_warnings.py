"""The warnings of the modules hook are short, and name each problem code."""

import re

import pytest
from builders.module_listings import make_module_listing
from msgspec.structs import replace

from lockwarden.core.reports.text.module_warnings import render_module_warnings
from lockwarden.core.review.modules.model.module_lock import compare_files
from lockwarden.core.review.modules.rules.before_ci import ModuleWarning, WarningCase
from lockwarden.core.values import ProblemCode

CODES = {
    WarningCase.INSTALLED_COPY: ("module-changed", "module-missing", "module-not-compared", "module-other-source"),
    WarningCase.NOT_VERIFIED: ("module-unresolved", "module-lock-unchecked", "module-relocked"),
    WarningCase.EXAMPLE: ("module-unlocked",),
}
ROOTS = [f"live/root{number:02}" for number in range(15)]
LISTED = make_module_listing().calls[0]
WARNINGS = [
    ModuleWarning(case=case, root=root, listed=LISTED, code=ProblemCode(code), message=f"about {root}\x1b[2J\n")
    for root in ROOTS
    for case, codes in CODES.items()
    for code in codes
]


def test_every_code_in_fifteen_roots_fits_on_a_screen():
    text = render_module_warnings(WARNINGS, verbose=False)
    assert len(text.splitlines()) <= 21
    assert all(text.count(f"warning[{code}]") == 1 for codes in CODES.values() for code in codes)
    assert "15 calls in 15 roots: live/root00, live/root01, live/root02 and 12 more" in text
    assert "\x1b" not in text


def test_verbose_names_every_root():
    text = render_module_warnings(WARNINGS, verbose=True)
    assert text.count("warning[") == len(WARNINGS)
    assert all(f"in the root {root}" in text for root in ROOTS)


def test_only_the_cases_that_occur_get_a_hint():
    heading, location, hint = render_module_warnings(WARNINGS[:1], verbose=False).splitlines()
    assert heading.startswith("warning[module-changed]: module registry: ")
    assert location.startswith("  --> infra/main.tf:3")
    assert ".terraform/modules" in hint


def warn_about_copy(root, files):
    """Return the warning for a copy in which these files were added or modified."""
    package = {"main.tf": "locked"}
    comparison = compare_files(None, package, package | dict.fromkeys(files, "other"))
    listed = replace(LISTED, lock_comparison=comparison)
    return replace(WARNINGS[0], root=root, listed=listed, message=" ".join(files))


def list_examples(warnings):
    """Return the message of each example, with the calls that it stands for."""
    text = render_module_warnings(warnings, verbose=False)
    return re.findall(r"module registry: (.*)\n.*\((in the root \w+|first of \d+ calls)", text)


def test_copies_that_differ_in_the_same_files_share_an_example():
    warnings = [warn_about_copy(root, ["function.zip"]) for root in ROOTS]
    assert list_examples(warnings) == [("function.zip", "first of 15 calls")]


def test_zip_does_not_hide_another_added_file():
    warnings = [warn_about_copy(root, ["function.zip"]) for root in ROOTS]
    warnings.append(warn_about_copy("prod", ["handler.py"]))
    assert list_examples(warnings) == [("function.zip", "first of 15 calls"), ("handler.py", "in the root prod")]


@pytest.mark.parametrize("code", ["main.tf", "main_override.tf"], ids=["modified", "added"])
def test_many_different_zips_stay_short_and_do_not_hide_edited_code(code):
    warnings = [warn_about_copy(f"root{number}", [f"build{number}.zip"]) for number in range(12)]
    warnings.append(warn_about_copy("prod", [code]))
    assert list_examples(warnings) == [
        (code, "in the root prod"),
        ("build0.zip", "in the root root0"),
        ("build1.zip", "first of 11 calls"),
    ]
