"""The counter as a Celery task. As a program, it listens on a port and sends a task for each request."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import celery
import counter

app = celery.Celery(broker=os.environ["BROKER"], backend=os.environ["BROKER"])
add = app.task(counter.add)


class Front(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        worker = add.delay(float(self.path.partition("?")[2])).get()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"%d" % worker)


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 64
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Front).serve_forever()
