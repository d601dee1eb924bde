"""Compare a mirror with the origin registry, approve its packages, and choose what `fill-mirror` copies."""
