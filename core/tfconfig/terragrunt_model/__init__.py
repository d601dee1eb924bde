"""What a root's requirements record about its Terragrunt unit and stacks. `terragrunt` reads their files."""
