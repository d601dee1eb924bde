"""Plan the repairs of `fix` and `upgrade`. Start reading at `steps.py`.

A repaired lock file matches its configuration and contains only authenticated hashes. `core/review/gate` decides
whether each new entry may be written, and `core/commands/fix` writes it. This package imports no other command.
"""
