"""The commands that fill a mirror or compare it with the origin registry."""
