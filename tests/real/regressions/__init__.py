"""Regression tests with real providers."""
