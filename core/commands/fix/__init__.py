"""The steps of `core/commands/fix/run.py` that load and write files. `core/commands/repair_plans` plans the repairs."""
