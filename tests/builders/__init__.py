"""Builders for concise test data."""
