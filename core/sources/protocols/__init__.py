"""Parsers for the registry and mirror protocols."""
