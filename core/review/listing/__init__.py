"""Summarise locked releases for `lockwarden list`, SBOMs and the reports of version changes."""
