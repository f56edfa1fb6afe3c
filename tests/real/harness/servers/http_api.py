"""A client and a relay for servers that speak HTTP."""

import json
import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http import HTTPStatus
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler
from typing import Any

from harness.sandbox import TIMEOUT_SECONDS, SetupError
from harness.servers.relay import Admit, LogWrite, listen

_CONNECTION_HEADERS = {"connection", "content-length", "expect", "transfer-encoding"}


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    headers: dict[str, str]
    body: bytes


@dataclass(frozen=True)
class Response:
    status: int
    headers: list[tuple[str, str]]
    body: bytes


_REJECTION = Response(HTTPStatus.FORBIDDEN, [("Content-Type", "text/plain")], b"injected failure")


class HttpApi:
    def __init__(self, port: int, credentials: dict[str, str]) -> None:
        self.port = port
        self._credentials = credentials

    def connect(self) -> HTTPConnection:
        return HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_SECONDS)

    def is_write(self, request: Request) -> bool:
        return request.method not in ("GET", "HEAD")

    def describe(self, request: Request) -> str:
        return f"{request.method} {request.path}"

    def send(self, request: Request) -> Response:
        with closing(self.connect()) as connection:
            connection.request(request.method, request.path, request.body, request.headers | self._credentials)
            response = connection.getresponse()
            return Response(response.status, response.getheaders(), response.read())

    def call(self, method: str, path: str, body: Any = None, *, missing_ok: bool = False) -> Any:
        """Exchange JSON with the server directly, bypassing fault injection."""
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        response = self.send(Request(method, path, headers, b"" if body is None else json.dumps(body).encode()))
        if missing_ok and response.status == HTTPStatus.NOT_FOUND:
            return None
        if response.status >= HTTPStatus.BAD_REQUEST:
            raise SetupError(f"{method} {path} returned {response.status}: {response.body!r}")
        return json.loads(response.body or "null")

    @contextmanager
    def relay_url(self, admit: Admit, log_write: LogWrite | None = None) -> Iterator[str]:
        api = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def forward(self) -> None:
                request = Request(
                    self.command,
                    re.sub(r"^http://[^/]*", "", self.path),
                    {name: value for name, value in self.headers.items() if name.lower() not in _CONNECTION_HEADERS},
                    self.rfile.read(int(self.headers.get("Content-Length", 0))),
                )
                credentials = self.headers.get("X-Vault-Token") or self.headers.get("Authorization", "")
                is_write = api.is_write(request)
                admitted = admit(is_write, self.connection, credentials)
                if admitted and is_write and log_write:
                    log_write(api.describe(request))

                response = api.send(request) if admitted else _REJECTION
                self.send_response_only(response.status)
                for name, value in response.headers:
                    if name.lower() not in _CONNECTION_HEADERS:
                        self.send_header(name, value)
                self.send_header("Content-Length", str(len(response.body)))
                self.end_headers()
                if self.command != "HEAD":
                    self.wfile.write(response.body)

            do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = forward

        with listen(Handler) as port:
            yield f"http://127.0.0.1:{port}"
