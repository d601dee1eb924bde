"""Parsing, in-place editing, canonical rendering and atomic saving of dependency lock files."""
