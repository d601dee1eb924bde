"""Recorded approvals: which hashes a person has accepted, why, and for how long. Start reading at `model.py`.

An approval is written in three steps:

1. `core/review/mirrors/approval.py` builds the records for a mirror's packages, and `core/review/editing/recording.py`
   those for single hashes that the user approves in the TUI.
2. `append_approvals` in `append.py` adds them to the file's bytes.
3. `save_approvals` in `core/workspace/files/approvals_files.py` saves the file. `test_append.py` tests steps 2 and 3.

`core/workspace/baseline/approvals.py` decides which approvals apply to a change, and `core/review/model/rows.py`
whether one lets a locked hash pass. `approver_verdicts.py` has what the approver found.
"""
