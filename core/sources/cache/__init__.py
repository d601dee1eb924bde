"""The on-disk cache of packages, package metadata and releases.

A mirror's hashes are reused only in memory. `hashed_packages.py` lets the audits of one TUI session or rule comparison
share a network mirror's package while it matches the listing. Code that needs the files themselves uses
`Runtime.with_hashed_packages(None)`.
"""
