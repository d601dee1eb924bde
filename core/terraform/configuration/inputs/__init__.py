"""The paths, variable files and downloaded modules that a root reads."""
