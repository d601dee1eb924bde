"""The first screen for several lock files: one row per change or release."""
