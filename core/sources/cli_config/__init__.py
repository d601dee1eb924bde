"""Terraform and OpenTofu CLI configuration: installation methods and credentials."""
