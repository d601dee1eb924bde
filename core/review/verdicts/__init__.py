"""Decide what the sources' evidence says about one hash or package. Start reading at `rules.py`."""
