"""Read and save lock files, policies and approvals, and read configuration files.

`lock_file_saving.py` writes a lock file, `approvals_files.py` writes the approvals, and `approvals_signing.py` signs
them.

Policies and approvals are read through a `RuleTree` (`rule_files.py`). That is a `DiskTree` for the working tree, or a
`CommitTree` for a commit. An unreadable file is a `RuleFile` with an `error`, and the caller decides what it means. In
the working tree it stops the run, in a commit it makes the result incomplete, and in a policy above the nearest it
causes a warning.
"""
