"""Resolve, download, compare and lock modules. The rules are in `core.modules`."""
