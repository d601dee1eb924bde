"""Commands that start the TUI, in a terminal or a browser."""
