"""Runs typed script packages under Terraform, OpenTofu and Pulumi."""
