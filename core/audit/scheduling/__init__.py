"""Query the sources, and decide which packages to download in which order. Start reading at `scheduler.py`."""
