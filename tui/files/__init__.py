"""The list of lock files."""
