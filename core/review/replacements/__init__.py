"""Decide whether a package has replaced one that the repository locks. Start reading at `rules.py`."""
