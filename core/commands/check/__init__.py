"""Verify lock files, for `check`, the hooks and `lockwarden.api.check`. Start reading at `run_check` in `run.py`.

1. `defaults.py` chooses the base and the options that it implies, before `run_check` is called.
2. `plan.py` says what each evaluation compares, and which roots it checks.
3. `evaluation.py` loads, audits and reviews the files of one plan. Most other files here are its steps.
   `completion.py` has those that follow the audit, which the TUI takes too.
4. `base_results.py` describes the results for `core/review/runs/weighing.py`, and builds the one that counts.
"""
