"""The steps that `core/commands/check.py` takes after it has loaded the files. The hooks and the TUI share some."""
