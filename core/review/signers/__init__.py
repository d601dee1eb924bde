"""Summarise signing keys and propose policy pins."""
