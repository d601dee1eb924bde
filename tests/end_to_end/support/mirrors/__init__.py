"""Mirrors, the CLI configurations that select them, and the repositories that install from them."""
