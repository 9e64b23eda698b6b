"""Real sockets, which any thread or greenlet may use in turn, whatever the program has patched."""

import _socket
from collections.abc import Callable

from ._green import current_hub

CHUNK = 1 << 16


class Broken(Exception):
    """The connection has failed, so the request may or may not have arrived."""

    def __init__(self, cause: str, timed_out: bool = False) -> None:
        super().__init__(cause)
        self.timed_out = timed_out


class Closed(Broken):
    """The peer has ended the connection in an orderly way."""

    def __init__(self) -> None:
        super().__init__("the connection was closed")


class Transport:
    """A TCP connection."""

    def __init__(self, host: str, port: int, timeout: float) -> None:
        addresses = _socket.getaddrinfo(host.encode(), port, 0, _socket.SOCK_STREAM)
        while True:
            family, kind, protocol, _, address = addresses.pop(0)
            try:
                self.socket = _connect(_socket.socket(family, kind, protocol), address, timeout)
                return
            except OSError:
                if not addresses:
                    raise

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def receive(self) -> bytes:
        if hub := current_hub():
            hub.await_input(self.socket.fileno(), self.socket.gettimeout() or 0, Broken("timed out", True))
        if not (data := self.socket.recv(CHUNK)):
            raise Closed
        return data


def _connect(sock: _socket.socket, address: tuple[object, ...], timeout: float) -> _socket.socket:
    try:
        sock.settimeout(timeout)
        sock.connect(address)
        sock.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
    except BaseException:
        sock.close()
        raise
    return sock


class TLSTransport(Transport):
    """TLS through buffers, because the sockets of a patched module ssl belong to one thread."""

    def __init__(self, host: str, port: int, timeout: float) -> None:
        import ssl  # It is slow to load, and gevent wants to patch it first.

        self._wants_input = ssl.SSLWantReadError
        self._input, self._output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = ssl.create_default_context().wrap_bio(self._input, self._output, server_hostname=host)
        super().__init__(host, port, timeout)
        try:
            self._complete(self._tls.do_handshake)
        except BaseException:
            self.socket.close()
            raise

    def send(self, data: bytes) -> None:
        self._complete(lambda: self._tls.write(data))

    def receive(self) -> bytes:
        if not (data := self._complete(lambda: self._tls.read(CHUNK))):
            raise Closed
        return data

    def _complete[T](self, step: Callable[[], T]) -> T:
        while True:
            try:
                result = step()
            except self._wants_input:
                self._flush()
                self._input.write(super().receive())
            else:
                self._flush()
                return result

    def _flush(self) -> None:
        if self._output.pending:
            super().send(self._output.read())
