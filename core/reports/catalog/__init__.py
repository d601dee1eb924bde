"""Descriptions of all problem codes."""
