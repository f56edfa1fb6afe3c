"""Compares Terraform and Pulumi on generated sequences. See README.md."""
