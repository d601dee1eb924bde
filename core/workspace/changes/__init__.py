"""Find what a change edits, how much of it is staged, and which roots it affects.

`affected_roots.py` selects the roots for the hooks and `--affected-only`.
"""
