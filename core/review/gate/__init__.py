"""The gate that every write to a lock file passes. Start reading at `decision.py`."""
