"""Decide what the sources' evidence says about one hash or package.

Start reading at `evaluate_locked_hash` in `rules.py`. `core/review/model/rows.py` calls it, and applies the approvals.
"""
