"""Tell the TUI's user whether the hook would accept a commit, and which files that commit needs.

`pending_commit.py` calls the hook's own selection and loading, and `commit_verdict.py` reviews those inputs with the
TUI's audits. `tui/state/sections.py` decides which results belong to the change.
"""
