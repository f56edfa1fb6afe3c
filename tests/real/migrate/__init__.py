"""Tests of `denobridge migrate`."""
