"""Audit many repositories in one run. Start reading at `run.py`.

It reads Git objects instead of calling `run_check`. It loads the rules as `check` does, but through a `CommitTree`, so
that the two commands give the same answer.
"""
