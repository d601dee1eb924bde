"""Checks beyond hash verdicts: policy requirements, installability, configuration and drift."""
