"""Apply all the rules to one entry, under every applicable policy. Start reading at `entry.py`."""
