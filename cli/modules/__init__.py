"""The `modules` and `get` commands."""
