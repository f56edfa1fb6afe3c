import socket
import struct
import threading
import time

import pytest

from harness.servers.relay import connect_upstream

TIMEOUT_SECONDS = 30


class SlowSocket(socket.socket):
    """Pauses before each send, like a thread that loses the CPU."""

    def __init__(self, connection):
        super().__init__(fileno=connection.detach())
        self.sending = threading.Event()

    def sendall(self, data):
        self.sending.set()
        time.sleep(0.2)
        super().sendall(data)


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener


@pytest.fixture
def sockets():
    """The provider's end and the relay's end of one connection."""
    provider, client = socket.socketpair()
    provider.settimeout(TIMEOUT_SECONDS)

    with provider, SlowSocket(client) as slow_client:
        yield provider, slow_client


def test_sockets_stay_open_while_in_use(listener, sockets):
    provider, client = sockets

    # The listener closes a client's socket as soon as the handler returns.
    with client, connect_upstream(listener.getsockname(), client):
        server, _ = listener.accept()
        with server:
            server.sendall(b"response")

        assert client.sending.wait(TIMEOUT_SECONDS)

    assert provider.recv(100) == b"response"


def test_server_reset_disconnects_the_provider(listener, sockets):
    provider, client = sockets

    with connect_upstream(listener.getsockname(), client):
        server, _ = listener.accept()

        # Closing without a linger time sends a reset.
        server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        server.close()

        assert provider.recv(100) == b""
