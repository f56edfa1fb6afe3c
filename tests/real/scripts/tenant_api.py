"""An API with several tenants and injected faults, which also serves as Terraform's HTTP backend."""

import itertools
import json
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

STATE_PATH = "/state"


class TenantApi(ThreadingHTTPServer):
    """An object's path is `/TENANT/ID`. Its `serial` is unique, even if the ID is used again."""

    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.objects: dict[str, dict[str, Any]] = {}
        self.serials = itertools.count(1)
        self.deleted_serials: list[int] = []
        self.state: Any = None

        # The fault of the next create of each name: "lost", "unready" or "rejected".
        self.faults: dict[str, str] = {}

    def handle_error(self, request: Any, client_address: Any) -> None:
        """A lost response closes its connection."""


class _Handler(BaseHTTPRequestHandler):
    server: TenantApi

    def do_GET(self) -> None:
        if self.path == STATE_PATH:
            self._respond(self.server.state, HTTPStatus.OK if self.server.state else HTTPStatus.NOT_FOUND)
            return

        with self.server.lock:
            objects = [item for path, item in self.server.objects.items() if path.startswith(f"{self.path}/")]
        self._respond(objects)

    def do_POST(self) -> None:
        body = self._body()
        if self.path == STATE_PATH:
            self.server.state = body
            self._respond({})
            return

        with self.server.lock:
            self._create(body)

    def do_DELETE(self) -> None:
        with self.server.lock:
            if deleted := self.server.objects.pop(self.path, None):
                self.server.deleted_serials.append(deleted["serial"])
        self._respond({})

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def _create(self, props: dict[str, Any]) -> None:
        serial = next(self.server.serials)
        object_id = props["name"] if props["ids"] == "named" else f"id{serial}"
        path = f"{self.path}/{object_id}"
        if path in self.server.objects:
            self._respond("the name is taken", HTTPStatus.CONFLICT)
            return

        fault = self.server.faults.pop(props["name"], None)
        if fault == "rejected":
            self._respond("try again", HTTPStatus.BAD_REQUEST)
            return

        self.server.objects[path] = {"id": object_id, "serial": serial, "props": props}
        if fault != "lost":
            self._respond(self.server.objects[path] | {"isReady": fault is None})

    def _body(self) -> Any:
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def _respond(self, value: Any, status: HTTPStatus = HTTPStatus.OK) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
