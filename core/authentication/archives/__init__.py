"""Strict readers for zip and tar archives. Provider packages are hashed without being extracted."""
