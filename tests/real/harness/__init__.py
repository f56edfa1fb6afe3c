"""Runs Terraform and Pulumi with real providers against servers on loopback."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "sandbox"))
