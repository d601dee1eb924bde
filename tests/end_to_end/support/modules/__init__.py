"""Terraform modules: their packages, the sources that serve them, and the repositories that call them."""
