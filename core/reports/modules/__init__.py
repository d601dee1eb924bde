"""Text and JSON reports on modules."""
