"""Plan and run audits."""
