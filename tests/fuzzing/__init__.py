"""Fuzz targets. Each parser must either read its input completely or raise a Lockwarden error."""
