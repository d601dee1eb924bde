"""Propose a starter policy with `init`, or extend the existing one. Start reading at `run.py`.

`core/review/signers` has the rules for what to propose.
"""
