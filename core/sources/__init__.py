"""Provider sources: origin registries, mirrors and local directories."""
