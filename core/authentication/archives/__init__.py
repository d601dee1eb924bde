"""Strict readers for zip and tar archives. Provider packages are hashed without being extracted.

Start reading at `inspection.py`, which hashes a zip package.
"""
