"""The forms in which a proxy may pass on the agent's replies."""

import socket
import threading
import unittest

from holdfast._http import Connection
from holdfast._transport import Broken

SIZED = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
UNTIL_CLOSED = b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{}"


class Replies(unittest.TestCase):
    def exchange(self, answer, closes=True, timeout=30):
        """Return the reply from a server that sends the answer byte by byte."""
        server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(server.close)

        def serve():
            with server.accept()[0] as peer:
                peer.recv(100)
                for byte in answer:
                    peer.send(bytes([byte]))
                if not closes:
                    peer.recv(1)

        thread = threading.Thread(target=serve)
        thread.start()
        self.addCleanup(thread.join)
        connection = Connection(*server.getsockname(), tls=False)
        self.addCleanup(connection.close)
        return connection.exchange(b"request", timeout)

    def test_body_may_end_with_the_connection(self):
        self.assertEqual(self.exchange(UNTIL_CLOSED), (200, b"{}"))

    def test_body_that_has_not_ended_in_time_is_no_reply(self):
        self.assertRaises(Broken, self.exchange, UNTIL_CLOSED, closes=False, timeout=0.05)

    def test_body_that_is_shorter_than_its_length_is_no_reply(self):
        self.assertRaises(Broken, self.exchange, SIZED[:-1])

    def test_interim_replies_are_skipped(self):
        interim = b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\n\r\n"
        self.assertEqual(self.exchange(interim + SIZED), (200, b"{}"))

    def test_reply_without_a_body_does_not_wait_for_one(self):
        for status in (101, 204, 304):
            self.assertEqual(self.exchange(b"HTTP/1.1 %d X\r\n\r\n" % status, closes=False), (status, b""))
