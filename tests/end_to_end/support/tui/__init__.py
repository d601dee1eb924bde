"""Drive the TUI on a real repository. Its in-memory dependencies belong in `fakes`."""
