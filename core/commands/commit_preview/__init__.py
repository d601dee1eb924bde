"""Tell the TUI's user whether the hook would accept a commit, and which Git commands make that commit."""
