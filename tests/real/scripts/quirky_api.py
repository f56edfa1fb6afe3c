"""A REST API with one collection, `/things`, that can imitate the quirks of Gitea, Vault and Prefect."""

import copy
import itertools
import json
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Thing = dict[str, Any]
Reply = tuple[int, Any]

# Quirks that change how a field is returned. `None` omits it.
_REWRITES: dict[str, tuple[str, Callable[[Any], Any]]] = {
    "lowercases": ("color", str.lower),
    "strips_hash": ("color", lambda color: color.lstrip("#")),
    "returns_utc": ("due", lambda due: due and datetime.fromisoformat(due).astimezone(UTC).isoformat()),
    "sorts": ("tags", sorted),
    "expands_list": ("tags", lambda tags: [*tags, "implied"]),
    "returns_objects": ("tags", lambda tags: [{"name": tag} for tag in tags]),
    "returns_other_member": ("access", lambda _: "none"),
    "returns_seconds": ("note", lambda _: 3600),
    "trims": ("note", str.strip),
    "uppercases_name": ("name", str.upper),
    "hides_flag": ("wiki", lambda _: None),
    "masks": ("note", lambda _: "****"),
}


def _with_defaults(thing: Thing, defaults: Thing) -> Thing:
    nested = {name: defaults[name] | thing[name] for name in thing if isinstance(defaults.get(name), dict)}
    return defaults | thing | nested


def _without_empty(thing: Thing) -> Thing:
    fields = {name: _without_empty(value) if isinstance(value, dict) else value for name, value in thing.items()}
    return {name: value for name, value in fields.items() if value}


class QuirkyApi:
    def __init__(self) -> None:
        self.quirks: set[str] = set()
        self.things: dict[str, Thing] = {}
        self.writes: list[tuple[str, str]] = []
        self.key = "name"
        self.url = ""
        # Returns the values that a create gives to omitted fields.
        self.defaults: Callable[[Thing], Thing] = lambda _: {}
        # Returns the fields that an update stores, given the object and the request's body.
        self.rewrite_update: Callable[[Thing, Thing], Thing] = lambda _, body: body
        # Returns whether a create or an update fails, given the request's body.
        self.rejects: Callable[[Thing], bool] = lambda _: False
        self._ids = itertools.count(1)
        self._lock = threading.Lock()

    def answer(self, method: str, path: str, body: Thing) -> Reply:
        is_exclusive = method != "GET" and "rejects_parallel" in self.quirks
        if not self._lock.acquire(blocking=not is_exclusive):
            return 500, {"message": "database is locked"}

        try:
            if is_exclusive:
                time.sleep(0.05)
            if method != "GET":
                self.writes.append((method, path))
            return self._route(method, path.removeprefix("/things").strip("/"), body)
        finally:
            self._lock.release()

    def _route(self, method: str, key: str, body: Thing) -> Reply:
        if key == "health":
            return 200, {}
        if self.rejects(body):
            return 422, {"message": "invalid value"}
        if not key:
            return self._create(body) if method == "POST" else self._list()
        if method == "GET" and "no_item_read" in self.quirks:
            return 405, None

        if key not in self.things:
            is_rejected = f"missing_{method.lower()}_fails" in self.quirks
            return (400 if is_rejected else 404), None

        if method == "GET":
            shown = self._show(self.things[key])
            return 200, {"data": shown} if "wraps" in self.quirks else shown
        return self._delete(key) if method == "DELETE" else self._update(self.things[key], body)

    def _list(self) -> Reply:
        things = [self._show(thing) for thing in self.things.values()]
        if "lists_by_post" in self.quirks:
            return 405, None
        if "lists_ids" in self.quirks:
            return 200, list(self.things)
        if "lists_keys" in self.quirks:
            return 200, {"data": {"keys": list(self.things)}}
        if "empty_list_fails" in self.quirks and not things:
            return 404, None
        return 200, things[:0] if "truncates_list" in self.quirks else things

    def _create(self, body: Thing) -> Reply:
        existing = next((thing for thing in self.things.values() if thing[self.key] == body[self.key]), None)
        if existing and "returns_existing" in self.quirks:
            return 200, self._show(existing)
        if existing and "allows_duplicates" not in self.quirks:
            return 422, {"message": "the name is taken"}

        if "rejects_color" in self.quirks and "color" in body:
            return 422, {"message": "unknown color"}

        key = str(next(self._ids))
        thing = self.things[key] = _with_defaults(body, self.defaults(body)) | {"id": key, "token": "first"}
        if "create_ignores_flag" in self.quirks:
            thing.pop("wiki", None)

        if "fails_after_storing_color" in self.quirks and "color" in body:
            return 500, None
        if "create_returns_nothing" in self.quirks:
            return 201, None
        shown = self._show(thing) | {"token": thing["token"]}
        return 201, shown | {"id": "999"} if "path_uses_other_field" in self.quirks else shown

    def _update(self, thing: Thing, body: Thing) -> Reply:
        if "rejects_null" in self.quirks and body.get("tags", []) is None:
            return 422, {"message": "tags must be a list"}
        if "rejects_updates" in self.quirks:
            return 405, None

        if "ignores_null" in self.quirks and body.get("note", "") is None:
            del body["note"]
        if "ignores_rename" in self.quirks:
            body.pop("name", None)
        if "ignores_site" in self.quirks:
            body.pop("site", None)
        if "clears_omitted" in self.quirks:
            body.setdefault("site", "")
        if "rotates_token" in self.quirks:
            body["token"] = thing["token"] + "+"

        thing.update(self.rewrite_update(thing, body))
        return (204, None) if "update_returns_nothing" in self.quirks else (200, self._show(thing))

    def _delete(self, key: str) -> Reply:
        if "delete_fails" in self.quirks:
            return 500, {"message": "still has children"}
        if "ignores_delete" not in self.quirks:
            del self.things[key]
        return 204, None

    def _show(self, thing: Thing) -> Thing:
        shown = copy.deepcopy(thing)
        for field, rewrite in (_REWRITES[quirk] for quirk in self.quirks & _REWRITES.keys()):
            if shown.get(field) is not None:
                shown[field] = rewrite(shown[field])

        if "renames_field" in self.quirks:
            shown["data"] = shown.pop("note", None)
        if "token_only_once" in self.quirks:
            shown["token"] = ""
        if "chooses_value" in self.quirks and shown.get("note") is None:
            shown["note"] = f"thing {shown['id']}"
        if "omits_empty" in self.quirks:
            return _without_empty(shown)
        return {name: value for name, value in shown.items() if value is not None}


@contextmanager
def serve() -> Iterator[QuirkyApi]:
    api = QuirkyApi()

    class Handler(BaseHTTPRequestHandler):
        def respond(self) -> None:
            request = self.rfile.read(int(self.headers.get("content-length", 0)))
            status, body = api.answer(self.command, self.path, json.loads(request or "{}"))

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
