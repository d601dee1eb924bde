"""The steps of each top-level operation, shared by the CLI and the public API."""
