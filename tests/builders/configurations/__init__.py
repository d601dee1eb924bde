"""Builders for Terraform and Terragrunt configurations, and readers of their provider requirements."""
