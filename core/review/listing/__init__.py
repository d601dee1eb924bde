"""The rules of `lockwarden list`."""
