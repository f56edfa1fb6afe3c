"""A REST API that stores exactly what it receives, with one collection for each way to update, and its document."""

import itertools
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Body = dict[str, Any]

JSON = "application/json"
MERGE_PATCH = "application/merge-patch+json"

# The method and the media type of each collection's update.
UPDATES = {"cluster": ("put", JSON), "gateway": ("patch", JSON), "volume": ("patch", MERGE_PATCH)}


def document(schema: Body) -> Body:
    """Describe the API in OpenAPI 3.0. Every object has the properties of `schema`, and an ID."""
    stored = schema | {"properties": {"id": {"type": "integer", "readOnly": True}, **schema["properties"]}}
    reference = {"schema": {"$ref": "#/components/schemas/Object"}}
    response = {"description": "OK", "content": {JSON: reference}}

    paths: Body = {}
    for name, (method, media_type) in UPDATES.items():
        paths[f"/{name}s"] = {"post": {"requestBody": {"content": {JSON: reference}}, "responses": {"201": response}}}
        paths[f"/{name}s/{{id}}"] = {
            "parameters": [{"name": "id", "in": "path", "required": True, "schema": {"type": "integer"}}],
            "get": {"responses": {"200": response}},
            method: {"requestBody": {"content": {media_type: reference}}, "responses": {"200": response}},
            "delete": {"responses": {"204": {"description": "Deleted"}}},
        }

    info = {"title": "Echo", "version": "1"}
    return {"openapi": "3.0.3", "info": info, "paths": paths, "components": {"schemas": {"Object": stored}}}


def merge_patch(target: Any, patch: Any) -> Any:
    """Apply a JSON Merge Patch (RFC 7396)."""
    if not isinstance(patch, dict):
        return patch

    merged = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = merge_patch(merged.get(key), value)
    return merged


class EchoApi:
    def __init__(self) -> None:
        self.url = ""
        # The stored objects by path.
        self.objects: dict[str, Body] = {}
        # The body of the last create or update, by the object's name.
        self.received: dict[str, Body] = {}
        self._ids = itertools.count(1)

    def answer(self, method: str, path: str, media_type: str, body: Body) -> tuple[int, Body | None]:
        if method == "POST":
            path = f"{path}/{next(self._ids)}"
        elif path not in self.objects:
            return 404, None

        if method == "DELETE":
            del self.objects[path]
            return 204, None

        if method != "GET":
            self._write(method, path, media_type, body)
        status = 201 if method == "POST" else 200
        return status, self.objects[path] | {"id": int(path.rsplit("/", 1)[1])}

    def _write(self, method: str, path: str, media_type: str, body: Body) -> None:
        if method != "PATCH":
            self.objects[path] = body
        elif media_type.startswith(MERGE_PATCH):
            self.objects[path] = merge_patch(self.objects[path], body)
        else:
            self.objects[path] = self.objects[path] | body
        self.received[self.objects[path]["name"]] = body


@contextmanager
def serve() -> Iterator[EchoApi]:
    api = EchoApi()

    class Handler(BaseHTTPRequestHandler):
        def respond(self) -> None:
            request = self.rfile.read(int(self.headers.get("content-length", 0)))
            media_type = self.headers.get("content-type", "")
            status, body = api.answer(self.command, self.path, media_type, json.loads(request or "{}"))

            self.send_response_only(status)
            self.end_headers()
            if body is not None:
                self.wfile.write(json.dumps(body).encode())

    for method in ("GET", "POST", "PUT", "PATCH", "DELETE"):
        setattr(Handler, f"do_{method}", Handler.respond)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        api.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield api
        finally:
            server.shutdown()
