"""Tests of `denobridge import`."""
