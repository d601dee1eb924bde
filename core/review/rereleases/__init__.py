"""Describe releases that were replaced at the same version."""
