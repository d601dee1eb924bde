"""Implementations of the non-interactive commands."""
