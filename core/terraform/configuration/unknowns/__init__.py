"""Describe the parts of a configuration that are unread, unknown or invalid."""
