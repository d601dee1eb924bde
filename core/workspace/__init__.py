"""Find lock files and the policy, approvals and base revision that apply to them.

Start reading at `context_finder.py`, which loads the rules and the base of a lock file.
"""
