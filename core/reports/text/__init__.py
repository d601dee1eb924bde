"""The content of human-readable reports, and its plain-text rendering."""
