"""Files in the workspace."""

from collections.abc import Iterator

from differential.probes.probe import Probe, ServerObject
from harness.workspace import Workspace


def _files(workspace: Workspace) -> Iterator[ServerObject]:
    for file in workspace.directory.glob("files/*"):
        status = file.stat()
        # The provider never updates a file in place, so the modification time identifies it.
        yield ServerObject(file.name, {"text": file.read_text(), "mode": oct(status.st_mode)}, status.st_mtime_ns)


PROBES = {
    "local_file": Probe(
        _files,
        drift={
            "modified": lambda workspace, name: (workspace.directory / "files" / name).write_text("drift"),
            "deleted": lambda workspace, name: (workspace.directory / "files" / name).unlink(),
        },
    )
}
