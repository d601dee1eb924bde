"""Resolve, download, compare and lock remote modules. Start reading at `check.py`. `core/review/modules` has the rules.

`check`, the hook, `modules` and the TUI all call `review_modules` in `check.py`:

1. It resolves each call, and downloads the modules that are not installed to find their nested calls.
2. It compares each call and its installed files with its entry, or with the entry that the change adds.
3. It tells a new release from a moved tag.
4. It verifies the new entries against upstream, and also the installed files of an entry that has only a revision.

`modules --lock` writes its entries after step 1. Plain `modules` and the TUI's first list run only step 2, which needs
no network. `core/review/modules/rules` turns the results into findings.

`loading.py` pairs the roots with their locks beforehand. An entry belongs to the repository, so `other_roots.py`
searches the roots that a run has not selected: for the calls of the entries that a commit changes, and for the copy
that `--lock` must compare with upstream.

If an installed copy is bad on a laptop, `evaluate` loads everything again without that copy, so that the module is read
upstream. If CI is still to come, `core/commands/hooks/modules_before_ci.py` then moves the calls that only warn into
`RunResult.module_warnings`. `core/review/modules/rules/before_ci.py` has the rules for both.

`tests/end_to_end/modules/test_one_answer.py` has each caller's answer in each situation, and the reason for every
difference.
"""
