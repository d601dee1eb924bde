"""Compare provider releases between registries and over time."""
