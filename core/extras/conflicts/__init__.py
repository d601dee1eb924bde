"""Resolve merge conflicts in lock files, for `resolve` and the TUI. Start reading at `run.py`."""
