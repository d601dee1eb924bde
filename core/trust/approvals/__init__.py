"""Recorded approvals: which hashes a person has accepted, why, and for how long. Start reading at `model.py`.

An approval is written in three steps:

1. `core/review/mirrors/approval.py` builds the records for a mirror's packages, and `core/review/editing/recording.py`
   those for the TUI's `R`.
2. `append_approvals` in `record.py` adds them to the file's bytes.
3. `save_approvals` in `core/workspace/files/approvals_files.py` saves the file.

`core/workspace/baseline/approvals.py` decides which approvals apply to a change, and `core/review/model/rows.py`
whether one lets a locked hash pass. `verdicts.py` has what the approver found, which is not the verdict of a hash.
"""
