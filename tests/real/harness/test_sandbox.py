import socket

from harness.sandbox import free_port


def test_free_port_is_not_assigned_again():
    ports = [free_port() for _ in range(500)]

    assert len(set(ports)) == len(ports)


def test_server_can_listen_on_free_port():
    address = ("127.0.0.1", free_port())

    with socket.create_server(address), socket.create_connection(address) as client:
        assert client.getpeername() == address
