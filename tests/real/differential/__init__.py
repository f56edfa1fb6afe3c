"""Compares Terraform and Pulumi on generated sequences. See docs/contributing/differential-testing.md."""
