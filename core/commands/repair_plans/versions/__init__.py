"""Select the version to lock, or explain why a version cannot be locked."""
