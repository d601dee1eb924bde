"""Inspect a lock file's entries for tampering, plan their repair and rewrite them."""
