"""Locate and parse Terraform and OpenTofu CLI configuration files."""
