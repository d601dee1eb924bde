"""Decode, quote and format text."""
