"""The gate that every write to a lock file passes. Start reading at `decision.py`.

`lock` and the TUI's `a` and `A` propose an `Addition`, `resolve` a `Merge`, and `fix` and `upgrade` a `Repair`.
"""
