"""Decide the verdict of each hash."""
