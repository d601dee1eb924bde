"""Hardened access to files, programs and threads. Start reading at `safe_open.py`, which opens untrusted files.

Code belongs here if it wraps the operating system and decides nothing about a provider.

- `walking.py` walks a tree without recursion or symlinks, and `atomic_writing.py` saves a file.
- `processes.py` starts programs, and `environment.py` reads `os.environ`.
- `watching.py` and `on_demand.py` must be told of each read of the working tree, for the TUI's poll and for `--branch`.
- `budget.py` limits the time, metadata size and hash count of a release's audit.

Any command may cache a parse by its content. The caches for approvals, JSON configurations and files over 64 KiB hold
only four entries each, to limit memory. Reads of the working tree are shared only through the `SharedReads` object that
a run passes to its finders (`shared_reads.py`). The default shares nothing, so a command that writes sees its edits.
"""
