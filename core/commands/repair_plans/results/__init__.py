"""Summarise a fix, and add the warnings that concern a whole root or run."""
