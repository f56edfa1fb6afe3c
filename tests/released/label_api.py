"""The REST API of `projects/openapi`. It stores colors in lowercase, which `denobridge check --fix` must learn."""

import json
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

from sandbox import Sandbox

# While this file exists, the API applies each write but responds with an error.
FAILURE_MARKER = "writes.fail"


class _Handler(BaseHTTPRequestHandler):
    def __init__(self, folder: Path, defaults: dict[str, Any], *arguments: Any) -> None:
        self._folder = folder
        self._defaults = defaults
        super().__init__(*arguments)

    def do_POST(self) -> None:
        self._store(self._defaults | {"id": uuid.uuid4().hex})

    def do_GET(self) -> None:
        self._respond(self._load())

    def do_PATCH(self) -> None:
        label = self._load()
        if label is None:
            self._respond(None)
        else:
            self._store(label)

    def do_DELETE(self) -> None:
        label = self._load()
        self._file(self.path).unlink(missing_ok=True)
        self._respond(label)

    def log_message(self, *_: Any) -> None:
        pass

    def _file(self, path: str) -> Path:
        return self._folder / f"label-{Path(path).name}.json"

    def _load(self) -> Any:
        file = self._file(self.path)
        return json.loads(file.read_text()) if file.exists() else None

    def _store(self, label: dict[str, Any]) -> None:
        label |= json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        label["color"] = label["color"].lower()

        self._file(label["id"]).write_text(json.dumps(label))
        if (self._folder / FAILURE_MARKER).exists():
            self.send_error(500)
        else:
            self._respond(label)

    def _respond(self, label: Any) -> None:
        self.send_response(404 if label is None else 200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(label or {}).encode())


@contextmanager
def label_api(box: Sandbox, **defaults: Any) -> Iterator[None]:
    """Serves the API on loopback. The labels are files in the working directory, so a fixture includes them."""
    with HTTPServer(("127.0.0.1", 0), partial(_Handler, box.work, defaults)) as server:
        box.env["FORGE_URL"] = f"http://127.0.0.1:{server.server_port}"
        Thread(target=server.serve_forever).start()
        try:
            yield
        finally:
            server.shutdown()
