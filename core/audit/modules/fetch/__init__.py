"""Download module packages from Git, module registries and OCI registries."""
