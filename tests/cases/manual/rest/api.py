"""The API of the manual's REST page. Prints its URL, and exits with its parent."""

import json
import os
import re
from http.server import BaseHTTPRequestHandler, HTTPServer

labels: dict[str, object] = {}
objects: dict[str, object] = {}  # those of the recipes
lagging: set[str] = set()  # paths whose next read returns 404


class Handler(BaseHTTPRequestHandler):
    def respond(self, status: int, body: object, total: int | None = None) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        if total:
            self.send_header("X-Total-Count", str(total))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self) -> None:
        if self.headers["Authorization"] != "Bearer example-token":
            self.respond(404, {"message": "Not found"})
        elif self.path == "/user":
            self.respond(200, {"name": "ada"})
        elif self.path == "/projects/web/labels":
            self.respond(200, list(labels.values()))
        elif self.path == "/projects/big/labels":
            self.respond(200, [{"id": n, "name": f"label-{n}", "text_color": "000000"} for n in range(20)], total=45)
        elif self.path in labels:
            self.respond(200, labels[self.path])
        elif self.path in objects and self.path not in lagging:
            self.respond(200, objects[self.path])
        else:
            lagging.discard(self.path)
            self.respond(404, {"message": "Not found"})

    def do_DELETE(self) -> None:
        labels.pop(self.path, None)
        objects.pop(self.path, None)
        self.respond(200, {})

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()

        if self.path == "/teams":
            lagging.add("/teams/1")
            self.create(json.loads(body))
        elif self.path == "/volumes":
            self.create({"labels": json.loads(body)["labels"] | {"zone": "a"}})
        elif self.path == "/documents":
            [name] = re.findall(r'filename="(.+?)".*\r\n\r\nhello\r\n', body, re.DOTALL)
            self.create({"name": name})
        elif self.path == "/graphql":
            self.run_query(body)
        else:
            self.create_label(body)

    def create(self, fields: dict[str, object]) -> None:
        created = fields | {"id": "1"}
        objects[f"{self.path}/1"] = created
        self.respond(201, created)

    def run_query(self, body: str) -> None:
        if "createTopic" in body:
            objects["topic"] = json.loads(body)["variables"] | {"id": "1"}
        elif "deleteTopic" in body:
            del objects["topic"]

        self.respond(200, {"data": {"result": objects.get("topic")}})

    def create_label(self, body: str) -> None:
        label = json.loads(body)
        label.update(id=len(labels) + 1, created_at="2026-01-15T09:30:00Z")
        labels[f"{self.path}/{label['id']}"] = label
        self.respond(201, label)


parent = os.getppid()
server = HTTPServer(("127.0.0.1", 0), Handler)
server.timeout = 0.5
print(f"http://127.0.0.1:{server.server_port}", flush=True)

while os.getppid() == parent:
    server.handle_request()
