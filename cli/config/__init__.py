"""The `config` and `settings` commands."""
