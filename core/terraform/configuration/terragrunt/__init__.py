"""Read Terragrunt's units and stacks without running Terragrunt."""
