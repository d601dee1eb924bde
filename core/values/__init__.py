"""Shared value types such as addresses, versions, hashes, keys and errors. This package performs no I/O."""
