"""Parse, edit and render dependency lock files. Start reading at `read.py`.

The parser preserves every byte. python-hcl2 only cross-checks lock files that are not in canonical format. No pattern
may decide what a lock file says, so `other_files.py` parses many at once. `core/workspace/files/lock_file_saving.py`
saves the result.
"""
