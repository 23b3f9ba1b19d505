"""An HTTP connection that a test's interceptors do not see.

Libraries such as vcrpy, pook and pytest-socket replace `http.client.HTTPConnection` or the contents
of the `socket` module. This class uses the C module behind `socket`, which they leave alone.
"""

import _socket
import io
import selectors
from collections.abc import Mapping
from http.client import HTTPResponse
from typing import Any

__tracebackhide__ = True

# A selector cannot wait much longer on every system.
MAX_WAIT_SECONDS = 86_400
MAX_READ_BYTES = 1024 * 1024


class Connection:
    """Methods raise OSError, or HTTPException for an invalid response."""

    def __init__(self, host: str, port: int, timeout_seconds: float) -> None:
        self._host = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
        self._socket = _connect(host, port, timeout_seconds)

    def fileno(self) -> int:
        return self._socket.fileno()

    def send(
        self, method: str, target: str, headers: Mapping[str, str], body: bytes, version: str
    ) -> None:
        fields = {"Host": self._host, **headers, "Content-Length": len(body)}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        self._socket.sendall(f"{method} {target} HTTP/{version}\r\n{head}\r\n".encode() + body)

    def receive(self, timeout_seconds: float) -> tuple[HTTPResponse, bytes]:
        reader: Any = _Reader(self._socket, timeout_seconds)
        with HTTPResponse(reader) as response:
            response.begin()
            return response, response.read()

    def receive_available(self) -> bytes:
        """Call it when the connection is readable. Returns no bytes at the end."""
        return self._socket.recv(MAX_READ_BYTES)

    def close(self) -> None:
        self._socket.close()


class _Reader(io.RawIOBase):
    """The part of a socket that HTTPResponse needs. Closing it leaves the socket open."""

    def __init__(self, socket: _socket.socket, timeout_seconds: float) -> None:
        self._socket = socket
        self._timeout_seconds = min(timeout_seconds, MAX_WAIT_SECONDS)

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        # Wait in a selector, so that the application's greenlets keep running under gevent.
        with selectors.DefaultSelector() as selector:
            selector.register(self._socket, selectors.EVENT_READ)
            if not selector.select(self._timeout_seconds):
                raise TimeoutError
        return self._socket.recv_into(buffer)


def _connect(host: str, port: int, timeout_seconds: float) -> _socket.socket:
    failure = OSError(f"{host} has no address")
    for family, kind, protocol, _, address in _socket.getaddrinfo(
        host, port, 0, _socket.SOCK_STREAM
    ):
        socket = None
        try:
            socket = _socket.socket(family, kind, protocol)
            socket.settimeout(timeout_seconds)
            socket.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
            socket.connect(address)
        except OSError as error:
            failure = error
            if socket is not None:
                socket.close()
        else:
            return socket
    raise failure
