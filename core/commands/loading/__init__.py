"""Load everything on disk and in Git that a review depends on. Start reading at `state.py`."""
