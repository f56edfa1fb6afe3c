"""An API whose users have credentials that it never returns."""

import itertools
import json
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

CREDENTIALS = ("password", "token")


class UserApi(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.users: dict[str, dict[str, Any]] = {}
        # While set, a create stores no credentials, and an update fails.
        self.failing = False
        self._numbers = itertools.count(1)

    def add(self, fields: dict[str, Any]) -> str:
        """Create a user, and return its ID."""
        user_id = str(next(self._numbers))
        self.users[user_id] = dict.fromkeys(CREDENTIALS) | fields
        return user_id


class _Handler(BaseHTTPRequestHandler):
    server: UserApi

    def do_POST(self) -> None:
        fields = self._body()
        if self.server.failing:
            fields |= dict.fromkeys(CREDENTIALS)

        self._respond_with_user(self.server.add(fields))

    def do_GET(self) -> None:
        self._respond_with_user(self._user_id)

    def do_PATCH(self) -> None:
        fields = self._body()
        if self.server.failing:
            # Many servers quote the request in an error.
            self._respond(HTTPStatus.BAD_REQUEST, {"message": f"injected failure: {fields}"})
            return

        self.server.users[self._user_id] |= fields
        self._respond_with_user(self._user_id)

    def do_PUT(self) -> None:
        self.server.users[self._user_id] = dict.fromkeys(CREDENTIALS) | self._body()
        self._respond_with_user(self._user_id)

    def do_DELETE(self) -> None:
        # Never fails: `pulumi up --continue-on-error` hangs after a failed delete that starts a replacement.
        del self.server.users[self._user_id]
        self._respond(HTTPStatus.OK, {})

    def log_message(self, format: str, *args: Any) -> None:
        pass

    @property
    def _user_id(self) -> str:
        return self.path.rpartition("/")[2]

    def _body(self) -> Any:
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def _respond_with_user(self, user_id: str) -> None:
        if user := self.server.users.get(user_id):
            config = {"config": {"url": user["config"]["url"]}} if "config" in user else {}
            self._respond(HTTPStatus.OK, {"id": user_id, "name": user["name"], "note": user["note"]} | config)
        else:
            self._respond(HTTPStatus.NOT_FOUND, {})

    def _respond(self, status: HTTPStatus, value: Any) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
