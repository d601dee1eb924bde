"""Interpret failed requests: which ones leave a check incomplete, and whether waiting can help."""
