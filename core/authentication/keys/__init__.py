"""Public keys and their fingerprints, as values. Nothing here verifies a signature."""
