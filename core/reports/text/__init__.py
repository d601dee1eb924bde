"""The plain-text report."""
