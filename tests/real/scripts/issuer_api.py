"""An API that issues tokens inside its objects, and may only return them from the create."""

import json
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

# What a later response has in place of a token, by the object's `hides`.
PLACEHOLDERS = {"omit": {}, "empty": {"token": ""}, "mask": {"token": "********"}, "nothing": None}


class IssuerApi(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects: dict[str, dict[str, Any]] = {}


def get_holders(fields: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the parts of an object that have a token."""
    return [fields["login"], *fields.get("members", [])]


class _Handler(BaseHTTPRequestHandler):
    server: IssuerApi

    def do_POST(self) -> None:
        fields = {"login": {"name": "default"}} | self._body()
        for holder in get_holders(fields):
            holder["token"] = f"canary-{holder['name']}"

        self.server.objects[fields["title"]] = fields
        self._respond(fields | {"id": fields["title"]})

    def do_GET(self) -> None:
        fields = json.loads(json.dumps(self.server.objects.get(self._id)))
        if fields is None:
            self._respond({}, HTTPStatus.NOT_FOUND)
            return

        if (placeholder := PLACEHOLDERS[fields["hides"]]) is not None:
            for holder in get_holders(fields):
                holder.pop("token", None)
                holder |= placeholder
        self._respond(fields | {"id": self._id})

    def do_PATCH(self) -> None:
        """Replace each top-level field of the request."""
        self.server.objects[self._id] |= self._body()
        self.do_GET()

    def do_DELETE(self) -> None:
        del self.server.objects[self._id]
        self._respond({})

    def log_message(self, format: str, *args: Any) -> None:
        pass

    @property
    def _id(self) -> str:
        return self.path.rpartition("/")[2]

    def _body(self) -> Any:
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def _respond(self, value: Any, status: HTTPStatus = HTTPStatus.OK) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
