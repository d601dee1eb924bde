"""Parse and verify cosign signatures on OCI indexes."""
