"""Hardened access to files, subprocesses and threads."""
