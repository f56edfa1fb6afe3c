"""An API that allows duplicate names, and that can withhold its responses to creates."""

import itertools
import json
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


class QueueApi(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.queues: dict[str, dict[str, Any]] = {}
        self.deleted: list[str] = []
        self.numbers = itertools.count()
        # A create of one of these names is carried out, but waits for the event. It then loses its connection if it
        # is in `dropped`.
        self.held: dict[str, threading.Event] = {}
        self.dropped: set[str] = set()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """The tests kill clients."""


class _Handler(BaseHTTPRequestHandler):
    server: QueueApi

    def do_POST(self) -> None:
        queue = self._body()
        queue_id = f"q{next(self.server.numbers)}"
        self.server.queues[queue_id] = queue

        if release := self.server.held.get(queue["name"]):
            release.wait()
        if queue["name"] not in self.server.dropped:
            self._respond({"id": queue_id})

    def do_GET(self) -> None:
        self._respond(dict(self.server.queues))

    def do_PUT(self) -> None:
        self.server.queues[self.path[1:]] = self._body()
        self._respond({})

    def do_DELETE(self) -> None:
        self.server.deleted.append(self.path[1:])
        self.server.queues.pop(self.path[1:], None)
        self._respond({})

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def _body(self) -> Any:
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def _respond(self, value: Any) -> None:
        body = json.dumps(value).encode()
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
