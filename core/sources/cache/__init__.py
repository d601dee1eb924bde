"""The on-disk cache of packages, package metadata and releases."""
