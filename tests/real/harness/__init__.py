"""Runs Terraform and Pulumi with real providers against servers on loopback."""
