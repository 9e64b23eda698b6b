"""Locks, fences and runs statements for a test; see fencer_soak_test.go."""

import os
import socketserver
import urllib.parse

import psycopg
import pymysql

import holdfast

URL = urllib.parse.urlsplit(os.environ["DATABASE_URL"])
KINDS = {"lock": "lock", "write-lock": "write_lock", "read-lock": "read_lock", "adopt": "adopt"}


def connect():
    if URL.scheme == "mysql":
        return pymysql.connect(host=URL.hostname, port=URL.port, user=URL.username, database=URL.path[1:])
    return psycopg.connect(URL.geturl())


def perform(line, cursor, leases):
    verb, _, name = line.partition(" ")
    if verb in KINDS:
        lease = getattr(holdfast, KINDS[verb])(name).acquire()
        leases[lease.name] = lease
    elif verb == "unlock":
        leases[name].release()
    elif verb == "detach":
        return leases[name].detach()
    elif verb == "fence":
        leases[name].fence(cursor)
    elif verb != "BEGIN":  # The DB-API begins by itself.
        cursor.execute(line)
    return cursor.fetchone()[0] if verb == "SELECT" else ""


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        with connect() as db:
            leases = {}
            for line in self.rfile:
                try:
                    reply = f"ok {perform(line.decode().strip(), db.cursor(), leases)}\n"
                except Exception as error:
                    reply = f"error {error!r}\n"
                self.wfile.write(reply.encode())


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Session)
print(*server.server_address, sep=":", flush=True)
server.serve_forever()
