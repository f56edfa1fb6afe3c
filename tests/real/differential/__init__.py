"""Runs generated sequences under Terraform and Pulumi and compares the results. See docs/contributing/differential-testing.md."""
