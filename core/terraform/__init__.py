"""Parse and edit the files of Terraform, OpenTofu and Terragrunt. Start reading at `lockfile/read.py`.

`lockfile` has `.terraform.lock.hcl`, `configuration` has `*.tf` files and Terragrunt's, and `hcl` has the syntax below
them. Nothing here does I/O: `core/workspace/files` reads and saves the files. The CLI configuration is in
`core/sources/cli_config`.
"""
