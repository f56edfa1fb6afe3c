"""An `http` backend on loopback. It serves remote.tfstate, and writes its port to port.txt."""

from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        with Path("requests.txt").open("a") as requests:
            requests.write("GET\n")
        # With limit.txt, only that many requests succeed.
        limit = Path("limit.txt")
        is_down = limit.exists() and Path("requests.txt").read_text().count("GET") > int(limit.read_text())
        self.send_response(403 if is_down else 200)
        self.end_headers()
        self.wfile.write(Path("remote.tfstate").read_bytes())


server = HTTPServer(("127.0.0.1", 0), Handler)
Path("port.tmp").write_text(str(server.server_port))
Path("port.tmp").rename("port.txt")
server.serve_forever()
