"""Audit many repositories in one run."""
