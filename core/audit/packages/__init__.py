"""Read what is inside a provider or module package: its files, and a provider's build information."""
