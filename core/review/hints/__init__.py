"""Choose the next step that a finding suggests. Nothing here changes a result. Start reading at `planner.py`."""
