"""The commands that fill a mirror, compare it with the origin registry, or approve its archives.

Start reading at `fill_mirror.py`, `compare_mirror.py` or `approve_archives.py`. `core/review/mirrors` has the rules.
"""
