"""Compiles and runs the SDKs of real providers and of generated schemas, in every language."""
