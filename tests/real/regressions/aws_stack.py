"""Deploys aws_stack.yaml to moto with Terraform.

`python3 -m regressions.aws_stack FILE` keeps moto running until Ctrl-C, for `pytest -m slow --aws-stack=FILE`.
"""

import json
import signal
import sys
from contextlib import suppress
from pathlib import Path
from zipfile import ZipFile

import yaml

from harness.config import Config, Resource
from harness.servers.moto import Moto
from harness.session import Session
from harness.terraform import Terraform
from harness.workspace import Workspace

STACK = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_bytes())
TYPES = {entry["type"] for entry in STACK.values()}


def prepare(workspace: Workspace) -> Config:
    """Write the files that the stack reads, and return its resources."""
    with ZipFile(workspace.directory / "code.zip", "w") as archive:
        archive.writestr("app.py", "def handle(event, context):\n    return 1\n")
    return {name: Resource(entry["type"], dict(entry["attributes"])) for name, entry in STACK.items()}


def deploy(session: Session) -> dict[str, str]:
    """Create the stack and return each resource's import ID."""
    with Workspace(session, TYPES) as workspace:
        terraform = Terraform(workspace)
        terraform.up(prepare(workspace)).check()
        return {name: STACK[name].get("import_id", "{id}").format(**state) for name, state in terraform.state().items()}


def attach(session: Session, file: Path) -> dict[str, str]:
    """Make the session use a kept stack, and return the import IDs."""
    kept = json.loads(file.read_text())
    session.once(Moto, lambda: Moto(session, kept["port"]))
    return dict(kept["ids"])


def _keep(file: Path) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), Session() as session:
        file.write_text(json.dumps({"ids": deploy(session), "port": session.shared(Moto).port}))
        session.callback(file.unlink)
        print("The stack is ready. Press Ctrl-C to stop moto.", flush=True)
        signal.pause()


if __name__ == "__main__":
    _keep(Path(sys.argv[1]))
