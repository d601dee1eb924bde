"""Data types and rules for Terragrunt's units and stacks. The `terragrunt` package reads their files."""
