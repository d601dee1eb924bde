"""Classify changes between a lock file and its base revision."""
