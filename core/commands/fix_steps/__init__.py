"""The steps of `core/commands/fix.py` that load and write files. `core/fix` plans the repairs."""
