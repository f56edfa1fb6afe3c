"""The socket handling of the relays."""

import socket
import socketserver
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

# Receives whether a request is a write, the client's socket and the request's credentials. Returns whether to forward
# the request.
Admit = Callable[[bool, socket.socket, str], bool]
# Receives a description of each write that the relay forwards.
LogWrite = Callable[[str], None]


class _Listener(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def finish_request(self, request: Any, client_address: Any) -> None:
        request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(ConnectionError):  # Providers exit without closing their connections.
            super().finish_request(request, client_address)


@contextmanager
def listen(handler: type[socketserver.BaseRequestHandler]) -> Iterator[int]:
    """Serve `handler` in the background and yield its port."""
    with _Listener(("127.0.0.1", 0), handler) as listener:
        threading.Thread(target=listener.serve_forever, args=(0.1,), daemon=True).start()
        try:
            yield listener.server_address[1]
        finally:
            listener.shutdown()


@contextmanager
def connect_upstream(address: tuple[str, int], client: socket.socket) -> Iterator[socket.socket]:
    """Yield a connection to the server, and copy its responses to `client` in the background."""
    with socket.create_connection(address) as server:
        server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        copier = threading.Thread(target=_copy_responses, args=(server, client), daemon=True)
        copier.start()

        try:
            yield server
        finally:
            _disconnect(server)

            # Wait before either socket is closed. The next connection reuses their descriptors, so a late read would
            # take its data.
            copier.join()


def _copy_responses(server: socket.socket, client: socket.socket) -> None:
    with suppress(OSError):
        while data := server.recv(65536):
            client.sendall(data)

    _disconnect(client)


def _disconnect(connection: socket.socket) -> None:
    with suppress(OSError):  # The peer may have disconnected first.
        connection.shutdown(socket.SHUT_RDWR)
