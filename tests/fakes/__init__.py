"""Deterministic fakes for the TUI's dependencies."""
