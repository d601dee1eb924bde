"""Lockwarden audits Terraform and OpenTofu dependency lock files. Programs should use `lockwarden.api`."""
