"""Load and write the files of `fix` and `upgrade`. Start reading at `run.py`.

`core/commands/repair_plans` plans the repairs, and `saving.py` writes lock files and constraints together.
"""
