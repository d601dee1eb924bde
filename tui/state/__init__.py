"""Immutable screen state and its transitions."""
