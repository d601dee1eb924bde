"""The origin registry source: discovery, metadata, checksums, signatures and packages."""
