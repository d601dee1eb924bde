"""Find a repository's roots, their clients and the files that they read. Start reading at `roots.py`."""
