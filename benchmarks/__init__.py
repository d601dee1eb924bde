"""Benchmarks of Lockwarden, Terraform and OpenTofu against a local registry. See RESULTS.md."""
