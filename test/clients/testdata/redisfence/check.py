"""Checks the fence with one library. Go has left a great token on the keys in TAKEN_KEYS."""

import json
import os
import unittest
import uuid

from libraries import ASYNCHRONOUS, TOPOLOGY, VERSION, close, connect, done, fenced, library

import holdfast

NAME = "lock é"


class Library(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.client, self.key = self.connect(), uuid.uuid4().hex
        self.hash = f"{{{self.key}}}:hf:fence"
        self.lease = holdfast.write_lock(NAME).acquire()
        self.addCleanup(self.lease.release)

    def connect(self, **options):
        client = connect(**options)
        self.addAsyncCleanup(close, client)
        return client

    async def test_line_of_the_guide(self):
        names = {"lease": self.lease, "client": self.client, "key": self.key}
        reply = eval(os.environ["LINE"].removeprefix("await "), names)
        self.assertEqual(await reply if ASYNCHRONOUS else reply, 1)

    async def test_token_is_compared_exactly(self):
        token = self.lease.token
        self.assertGreater(token, 2**53)
        await fenced(self.lease, self.client, "SET", self.key, "mine")
        self.assertEqual(await done(self.client.hgetall(self.hash)), {f"w:{NAME}".encode(): b"%d" % token})
        await done(self.client.hset(self.hash, f"w:{NAME}", token + 1))
        with self.assertRaisesRegex(holdfast.StaleError, f"{token} for .* seen {token + 1}; acquire"):
            await fenced(self.lease, self.client, "SET", self.key, "stale")
        self.assertEqual(await done(self.client.get(self.key)), b"mine")

    async def test_command_uses_no_key_but_the_fenced_one(self):
        draft, page = f"{{{self.key}}}draft", f"{{{self.key}}}page"
        await fenced(self.lease, self.client, "SET", draft, "old")
        await fenced(self.lease, self.client, "SET", page, "new")
        for command in (
            ("RENAME", draft, page),
            ("DEL", draft, page),
            ("MOVE", draft, 1),
            ("BITOP", "NOT", page, draft),
        ):
            with self.assertRaisesRegex(holdfast.Error, f"^{command[0]} would use a key") as caught:
                await fenced(self.lease, self.client, *command)
            self.assertEqual(caught.exception.code, "invalid")
        self.assertEqual(await done(self.client.get(page)), b"new")
        self.assertEqual(await fenced(self.lease, self.client, "DEL", draft), 1)

    async def test_later_reader_stops_only_writers(self):
        await done(self.client.hset(self.hash, mapping={f"r:{NAME}": 2**63 - 1, "r:other": 2**63 - 1}))
        with self.assertRaises(holdfast.StaleError):
            await fenced(self.lease, self.client, "SET", self.key, 1)
        with holdfast.read_lock("other") as reader:
            self.assertIsNone(await fenced(reader, self.client, "GET", self.key))

    async def test_tokens_of_go_are_seen(self):
        latin = self.connect(encoding="latin-1")
        for key in map(bytes.fromhex, json.loads(os.environ["TAKEN_KEYS"])):
            for client, form in (self.client, key), (latin, key.decode("latin-1")):
                with self.assertRaises(holdfast.StaleError):
                    await fenced(self.lease, client, "DEL", form)

    async def test_arguments_and_replies(self):
        async def run(client, command, *args):
            return await fenced(self.lease, client, command, self.key, *args)

        self.assertEqual(await run(self.client, "HSET", b"\xff\0", 2**63, "é", 1.5), 2)
        self.assertEqual(await run(self.client, "HMGET", b"\xff\0", "none"), [b"%d" % 2**63, None])
        self.assertEqual(await run(self.client, "HDEL", memoryview(b"\xff\0")), 1)
        for options in [{}] if VERSION.startswith("4") else [{"protocol": 2}, {"protocol": 3}]:
            client = self.connect(decode_responses=True, **options)
            self.assertEqual(await run(client, "HGETALL"), ["é", "1.5"])
            self.assertIsNone(await run(client, "HGET", "none"))
        with self.assertRaisesRegex(library.ResponseError, "WRONGTYPE"):
            await run(self.client, "GET")
        with self.assertRaises(library.DataError):
            await run(self.client, "SET", None)

    async def test_rounded_integer_is_not_returned(self):
        self.assertEqual(await fenced(self.lease, self.client, "INCRBY", self.key, 2**53 - 1), 2**53 - 1)
        with self.assertRaisesRegex(holdfast.Error, "has run") as caught:
            await fenced(self.lease, self.client, "INCRBY", self.key, 2)
        self.assertEqual(caught.exception.code, "inexact")
        self.assertEqual(await fenced(self.lease, self.client, "GET", self.key), b"%d" % (2**53 + 1))
        with self.assertRaisesRegex(holdfast.Error, "has run"):
            await fenced(self.lease, self.client, "BITFIELD", self.key, "GET", "i64", 0)

    async def test_client_that_reads_from_replicas(self):
        client = self.connect(read_from_replicas=True) if TOPOLOGY == "cluster" else self.client
        for n in range(1, 20):
            await fenced(self.lease, client, "SET", self.key, n)
            self.assertEqual(await fenced(self.lease, client, "GET", self.key), b"%d" % n)

    async def test_wrong_objects_are_refused(self):
        with self.assertRaisesRegex(TypeError, "pipeline"):
            await fenced(self.lease, self.client.pipeline(), "SET", self.key, 1)
        with self.assertRaisesRegex(TypeError, "master_for"):
            await fenced(self.lease, library.Sentinel([]), "SET", self.key, 1)
        other = self.lease.fence_redis if ASYNCHRONOUS else self.lease.fence_redis_async
        with self.assertRaisesRegex(TypeError, "synchronous"):
            await done(other(self.client, "SET", self.key, 1))
        with self.assertRaisesRegex(TypeError, "fence_redis"):
            await done((self.lease.fence_async if ASYNCHRONOUS else self.lease.fence)(self.client))
        self.assertEqual(await done(self.client.exists(self.key, self.hash)), 0)


unittest.main()
