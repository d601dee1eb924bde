"""Find the lock files that a command's arguments select, and the missing ones. Start reading at `lock_files.py`."""
