"""Audit a registry's metadata and add missing hashes to it."""
