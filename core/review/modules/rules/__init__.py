"""Rules for reviewing, accepting and pinning modules."""
