"""Give the hints the facts that take further Git commands. Start reading at `run.py`."""
