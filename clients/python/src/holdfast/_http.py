"""One HTTP connection. http.client would take a second packet for each body, and much more time."""

import contextlib
import os
import socket
import sys
import traceback

_MAX_HEAD = 64 << 10
_MAX_BODY = 64 << 20
_SOCKET_MODULES = ("holdfast", "socket", "ssl", "gevent", "eventlet")


class Broken(Exception):
    """The connection has failed, so the request may or may not have arrived."""

    def __init__(self, cause: str, timed_out: bool = False) -> None:
        super().__init__(cause)
        self.timed_out = timed_out


def _from_socket(error: OSError) -> bool:
    """Tell a socket's error from one that a signal handler or a timer of the program has raised."""
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    if frame.f_globals.get("__name__", "").partition(".")[0] not in _SOCKET_MODULES:
        return False
    return error.errno is not None or str(error).endswith("timed out")


class Connection:
    """A connection that opens itself when it is needed. One thread may use it at a time."""

    def __init__(self, host: str, port: int, tls: bool) -> None:
        self._address, self._tls = (host, port), tls
        self._socket: socket.socket | None = None
        self._inode = 0
        self._buffer = bytearray()

    def exchange(self, request: bytes, timeout: float) -> tuple[int, bytes]:
        """Return the status and the body of the reply. An empty request only opens the connection."""
        self._check_descriptor()
        if self._socket:
            try:
                return self._attempt(request, timeout)
            except Broken as error:  # The agent closes idle connections.
                if error.timed_out:
                    raise
        return self._attempt(request, timeout)

    def _check_descriptor(self) -> None:
        """Forget a socket whose descriptor the program has closed, and may have reused."""
        if self._socket and self._inode and _inode(self._socket) != self._inode:
            with contextlib.suppress(OSError):
                self._socket.detach()
            self._socket = None

    def close(self) -> None:
        self._check_descriptor()
        sock, self._socket, self._buffer = self._socket, None, bytearray()
        if sock:
            with contextlib.suppress(OSError):
                sock.close()

    def _attempt(self, request: bytes, timeout: float) -> tuple[int, bytes]:
        try:
            sock = self._socket or self._open(timeout)
            if not request:
                return 0, b""
            if sock.gettimeout() != timeout:
                sock.settimeout(timeout)
            sock.sendall(request)
            return self._read_reply(sock)
        except BaseException as error:
            self.close()
            if isinstance(error, OSError) and _from_socket(error):
                raise Broken(str(error), isinstance(error, TimeoutError)) from None
            raise

    def _open(self, timeout: float) -> socket.socket:
        host, port = self._address
        self._socket = socket.create_connection((host, port), timeout)
        self._inode = _inode(self._socket)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self._tls:
            import ssl  # It is slow to load, and gevent wants to patch it first.

            self._socket = ssl.create_default_context().wrap_socket(self._socket, server_hostname=host)
        return self._socket

    def _read_reply(self, sock: socket.socket) -> tuple[int, bytes]:
        first, *lines = self._read_until(sock, b"\r\n\r\n").lower().split(b"\r\n")
        headers = {key: value.strip() for key, _, value in (line.partition(b":") for line in lines)}
        status = _number(first[9:12] if first.startswith(b"http/1.") else b"", 10)
        if headers.get(b"transfer-encoding") == b"chunked":
            body = bytearray()
            while size := _number(self._read_until(sock, b"\r\n").partition(b";")[0], 16):
                body += self._read(sock, size + 2)[:-2]
                if len(body) > _MAX_BODY:
                    raise Broken("the reply is too large")
            while self._read_until(sock, b"\r\n"):  # the trailer
                pass
            return status, bytes(body)
        text = self._read(sock, _number(headers.get(b"content-length", b"0"), 10))
        delimited = status == 204 or b"content-length" in headers
        if self._buffer or not delimited or headers.get(b"connection") == b"close":
            self.close()
        return status, text

    def _read_until(self, sock: socket.socket, end: bytes) -> bytes:
        while (length := self._buffer.find(end)) < 0:
            if len(self._buffer) > _MAX_HEAD:
                raise Broken("the reply is not HTTP")
            self._receive(sock)
        return self._read(sock, length + len(end))[:length]

    def _read(self, sock: socket.socket, length: int) -> bytes:
        while len(self._buffer) < length:
            self._receive(sock)
        text = bytes(self._buffer[:length])
        del self._buffer[:length]
        return text

    def _receive(self, sock: socket.socket) -> None:
        if not (data := sock.recv(1 << 16)):
            raise Broken("the connection was closed")
        self._buffer += data


def _inode(sock: socket.socket) -> int:
    with contextlib.suppress(OSError):
        return 0 if sys.platform == "win32" else os.fstat(sock.fileno()).st_ino
    return 0


def _number(text: bytes, base: int) -> int:
    with contextlib.suppress(ValueError):
        if 0 <= (number := int(text, base)) <= _MAX_BODY:
            return number
    raise Broken("the reply is not HTTP")
