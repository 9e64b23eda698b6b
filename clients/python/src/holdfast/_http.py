"""One HTTP connection. http.client would take a second packet for each body, and much more time."""

import _socket
import contextlib
import os
import sys
import traceback

from ._green import current_hub
from ._threads import Task
from ._transport import Broken, Closed, TLSTransport, Transport

_MAX_HEAD = 64 << 10
_MAX_BODY = 64 << 20
_STATUSES_WITHOUT_BODY = (101, 204, 304)
_SOCKET_MODULES = ("holdfast", "ssl")


def from_socket(error: OSError) -> bool:
    """Tell a socket's error from one that a signal handler or a timer of the program has raised."""
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    if frame.f_globals.get("__name__", "").partition(".")[0] not in _SOCKET_MODULES:
        return False
    return error.errno is not None or str(error).endswith("timed out")


class Connection:
    """A connection that opens itself when it is needed. One thread may use it at a time."""

    def __init__(self, host: str, port: int, tls: bool) -> None:
        self._address, self._kind = (host, port), TLSTransport if tls else Transport
        self._transport: Transport | None = None
        self._inode = 0
        self._buffer = bytearray()

    def exchange(self, request: bytes, timeout: float) -> tuple[int, bytes]:
        """Return the status and the body of the reply. An empty request only opens the connection."""
        self._check_descriptor()
        if self._transport:
            try:
                return self._attempt(request, timeout)
            except Broken as error:  # The agent closes idle connections.
                if error.timed_out:
                    raise
        return self._attempt(request, timeout)

    def socket(self) -> _socket.socket:
        """Return the socket of a connection that was upgraded."""
        assert self._transport
        return self._transport.socket

    def is_quiet(self) -> bool:
        """Report whether the connection is open and has nothing to read. Its socket then does not block."""
        self._check_descriptor()
        if not self._transport:
            return False
        try:
            self._transport.socket.settimeout(0)
            self._transport.socket.recv(1)
        except BlockingIOError:
            return True
        except OSError as error:
            if not from_socket(error):
                raise
        return False

    def _check_descriptor(self) -> None:
        """Forget a socket whose descriptor the program has closed, and may have reused."""
        if self._transport and self._inode and _inode(self._transport) != self._inode:
            with contextlib.suppress(OSError):
                self._transport.socket.detach()
            self._transport = None

    def close(self) -> None:
        self._check_descriptor()
        transport, self._transport, self._buffer = self._transport, None, bytearray()
        if transport:
            with contextlib.suppress(OSError):
                transport.socket.close()

    def _attempt(self, request: bytes, timeout: float) -> tuple[int, bytes]:
        try:
            transport = self._transport or self._open(timeout)
            if not request:
                return 0, b""
            if transport.socket.gettimeout() != timeout:
                transport.socket.settimeout(timeout)
            transport.send(request)
            return self._read_reply(transport)
        except BaseException as error:
            self.close()
            if isinstance(error, OSError) and from_socket(error):
                raise Broken(str(error), isinstance(error, TimeoutError)) from None
            raise

    def _open(self, timeout: float) -> Transport:
        opening = Task(lambda: self._kind(*self._address, timeout))
        if current_hub():  # Neither the look-up of the host nor the connect lets other greenlets run.
            opening.start()
        else:
            opening.run()
        self._transport = opening.result()
        self._inode = _inode(self._transport)
        return self._transport

    def _read_head(self, transport: Transport) -> tuple[int, dict[bytes, bytes]]:
        """Return the status and the headers of the final reply, which interim ones may precede."""
        while True:
            first, *lines = self._read_until(transport, b"\r\n\r\n").lower().split(b"\r\n")
            headers = {}
            for line in lines:
                key, _, value = line.partition(b":")
                headers[key] = value.strip()
            status = _number(first[9:12] if first.startswith(b"http/1.") else b"", 10)
            if status >= 200 or status == 101:
                return status, headers

    def _read_reply(self, transport: Transport) -> tuple[int, bytes]:
        status, headers = self._read_head(transport)
        if headers.get(b"transfer-encoding") == b"chunked":
            body = bytearray()
            while size := _number(self._read_until(transport, b"\r\n").partition(b";")[0], 16):
                body += self._read(transport, size + 2)[:-2]
                if len(body) > _MAX_BODY:
                    raise Broken("the reply is too large")
            while self._read_until(transport, b"\r\n"):  # the trailer
                pass
            return status, bytes(body)
        if status not in _STATUSES_WITHOUT_BODY and b"content-length" not in headers:
            return status, self._read_to_end(transport)
        text = self._read(transport, _number(headers.get(b"content-length", b"0"), 10))
        if self._buffer or headers.get(b"connection") == b"close":
            self.close()
        return status, text

    def _read_to_end(self, transport: Transport) -> bytes:
        """Read a body that a proxy ends by closing the connection. If that cuts it short, it is not JSON."""
        with contextlib.suppress(Closed):
            while len(self._buffer) <= _MAX_BODY:
                self._buffer += transport.receive()
            raise Broken("the reply is too large")
        text = bytes(self._buffer)
        self.close()
        return text

    def _read_until(self, transport: Transport, end: bytes) -> bytes:
        while (length := self._buffer.find(end)) < 0:
            if len(self._buffer) > _MAX_HEAD:
                raise Broken("the reply is not HTTP")
            self._buffer += transport.receive()
        return self._read(transport, length + len(end))[:length]

    def _read(self, transport: Transport, length: int) -> bytes:
        while len(self._buffer) < length:
            self._buffer += transport.receive()
        text = bytes(self._buffer[:length])
        del self._buffer[:length]
        return text


def _inode(transport: Transport) -> int:
    try:
        return 0 if sys.platform == "win32" else os.fstat(transport.socket.fileno()).st_ino
    except OSError:
        return 0


def _number(text: bytes, base: int) -> int:
    try:
        number = int(text, base)
    except ValueError:
        number = -1
    if not 0 <= number <= _MAX_BODY:
        raise Broken("the reply is not HTTP")
    return number
