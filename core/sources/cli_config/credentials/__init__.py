"""Look up registry tokens and OCI credentials."""
