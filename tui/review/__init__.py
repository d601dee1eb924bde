"""The review screen for one lock file."""
