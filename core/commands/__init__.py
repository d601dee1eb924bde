"""The steps of each command, shared by the CLI, the TUI and the public API. Start reading at `check/run.py`.

A command loads files, runs an audit, calls the rules and saves the result. The rules belong in `core/review`, and the
options and the printing in `cli`.

- `check`, `fix` (also `upgrade`), `init` and `bundle` each start at their `run.py`.
- `lock.py`, `pin.py` and `list_providers.py` are one command each.
- `hooks` has the Git hooks, `branch_review` has `--branch`, and `commit_preview` predicts the hook for the TUI.
- `mirrors` has `fill-mirror`, `approve` and the comparison of a mirror. `packages` reads the contents of packages.
- `loading`, `advice`, `repair_plans` and `steps.py` are steps that the commands share.
"""
