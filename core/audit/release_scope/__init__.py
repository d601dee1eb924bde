"""Decide which hashes and platforms the audit of one release must cover. Start reading at `release_plans.py`."""
