"""Compare a lock file with its base: which entries a change must verify, and what it did to each one."""
