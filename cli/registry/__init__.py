"""The `registry` commands."""
