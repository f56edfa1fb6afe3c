"""A loopback stand-in for Vault's transit engine, which the tests use as Pulumi's secrets provider.

With a passphrase, every Pulumi command spends up to a second on key derivation. With this service, Pulumi still
encrypts secrets with a random data key, but gets the key with one request. The service does not protect that key.

Prints the environment variables for Pulumi as one line of JSON, then serves until stdin is closed.
"""

import json
import sys
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

KEY = "test"
CIPHERTEXT_PREFIX = "vault:v1:"


class Transit(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == f"/v1/transit/encrypt/{KEY}":
            self._respond({"ciphertext": CIPHERTEXT_PREFIX + request["plaintext"]})
        elif self.path == f"/v1/transit/decrypt/{KEY}":
            self._respond({"plaintext": request["ciphertext"].removeprefix(CIPHERTEXT_PREFIX)})
        else:
            self.send_error(HTTPStatus.NOT_FOUND)

    def _respond(self, data: dict[str, str]) -> None:
        # Unlike `send_response`, this does not log the request.
        self.send_response_only(HTTPStatus.OK)
        self.end_headers()
        self.wfile.write(json.dumps({"data": data}).encode())


def main() -> None:
    with ThreadingHTTPServer(("127.0.0.1", 0), Transit) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        environment = {
            "PULUMI_OPTION_SECRETS_PROVIDER": f"hashivault://{KEY}",
            # Pulumi prefers this variable to VAULT_ADDR, which stays available for the Vault provider.
            "VAULT_SERVER_URL": f"http://127.0.0.1:{server.server_port}",
        }
        print(json.dumps(environment), flush=True)
        sys.stdin.read()
        server.shutdown()


if __name__ == "__main__":
    main()
