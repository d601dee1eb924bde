"""Sources, verification and verdict rules. Nothing here prints or parses command-line arguments."""

__version__ = "0.19.0"
"""The single source of the version for packaging and reports. Ends in `.dev0` between releases."""

MANUAL_URL = ""
"""The address of this version's `docs` directory. `scripts/release.py` sets it if it knows the repository's URL."""
