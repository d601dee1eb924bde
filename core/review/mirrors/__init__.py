"""Compare a mirror with the origin registry and approve its packages."""
