"""Resolve merge conflicts in lock files."""
