"""What Lease.fence_redis decides without a server. The soak runs it with the real libraries."""

import asyncio
import pathlib
import types
import unittest

import holdfast
import holdfast.testing
from holdfast._redis_script import PLAIN_COMMANDS

GO_PACKAGE = pathlib.Path(__file__).parents[3] / "fence/redisfence"


class Redis:
    """Records each request, and lets a function answer it."""

    def __init__(self, answer=lambda: b"OK"):
        self.answer, self.requests = answer, []

    def get_encoder(self):
        return types.SimpleNamespace(encode=lambda key: key.encode() if isinstance(key, str) else key)

    def eval(self, *request):
        self.requests.append(request)
        return self.answer()


class AsyncRedis(Redis):
    async def __aenter__(self):
        return self


def failing(error):
    def answer():
        raise error

    return Redis(answer)


class FenceRedis(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        context = holdfast.testing.store()
        cls.store = context.__enter__()
        cls.addClassCleanup(context.__exit__, None, None, None)

    def test_request_has_the_script_of_the_go_guard(self):
        command, guard = ((GO_PACKAGE / name).read_text() for name in ("command.lua", "guard.lua"))
        script = f"local function run() {command}\nend\n{guard}"
        for lock, form in (holdfast.write_lock, "w"), (holdfast.read_lock, "r"):
            redis = Redis()
            with lock("é") as lease:
                self.assertEqual(lease.fence_redis(redis, "HGET", "k", "f"), b"OK")
            want = (script, 2, b"k", b"{k}:hf:fence", "HGET", "f", "é".encode(), lease.token, form)
            self.assertEqual(redis.requests, [want])

    def test_only_the_plain_commands_of_go_skip_the_check_of_keys(self):
        plain = (GO_PACKAGE / "plain.txt").read_text().split()
        self.assertEqual(PLAIN_COMMANDS, {name.encode() for name in plain})
        check = (GO_PACKAGE / "keys.lua").read_text()
        redis = Redis()
        with holdfast.lock("k") as lease:
            for command in "get", b"GET", "rename", "FUTURE":
                lease.fence_redis(redis, command, "k")
        scripts = [request[0] for request in redis.requests]
        self.assertEqual(scripts, [scripts[0]] * 2 + [check + scripts[0]] * 2)

    def test_command_with_another_key_is_invalid(self):
        redis = failing(Exception("HFKEYS RENAME would use a key"))
        with holdfast.lock("k") as lease, self.assertRaisesRegex(holdfast.Error, "^RENAME would") as caught:
            lease.fence_redis(redis, "RENAME", "draft", "page")
        self.assertEqual(caught.exception.code, "invalid")

    def test_only_a_key_with_a_hash_tag_gets_no_braces(self):
        with holdfast.lock("k") as lease:
            for key, stem in {
                "a{b}c": b"a{b}c",
                "}\n{{\n}": b"}\n{{\n}",
                "a{}{b}": b"{a{}{b}}",
                "a}{": b"{a}{}",
                b"{\xff": b"{{\xff}",
            }.items():
                lease.fence_redis(redis := Redis(), "GET", key)
                self.assertEqual(redis.requests[0][3], stem + b":hf:fence")

    def test_unsuitable_lease_sends_nothing(self):
        redis = Redis()
        for lock in holdfast.semaphore("s", 2), holdfast.lock(["a", "b"]):
            with lock as lease, self.assertRaisesRegex(holdfast.Error, "semaphore|several names") as caught:
                lease.fence_redis(redis, "DEL", "k")
            self.assertEqual(caught.exception.code, "invalid")
        with holdfast.lock("k") as lease:
            pass
        self.assertRaises(holdfast.LostError, lease.fence_redis, redis, "DEL", "k")
        self.assertEqual(redis.requests, [])

    def test_wrong_call_names_the_right_one(self):
        with holdfast.lock("k") as lease:
            for call, right in (
                (lambda: lease.fence(Redis()), "call lease.fence_redis,"),
                (lambda: asyncio.run(lease.fence_async(AsyncRedis())), "await lease.fence_redis_async"),
                (lambda: lease.fence_redis(AsyncRedis(), "GET", "k"), "await lease.fence_redis_async"),
                (lambda: asyncio.run(lease.fence_redis_async(Redis(), "GET", "k")), "lease.fence_redis$"),
                (lambda: lease.fence_redis("redis://localhost", "GET", "k"), "redis-py"),
            ):
                self.assertRaisesRegex(TypeError, right, call)

    def test_only_the_guards_refusal_is_stale(self):
        with holdfast.lock("k") as lease:
            with self.assertRaisesRegex(holdfast.StaleError, "moved to epoch 3"):
                lease.fence_redis(failing(Exception(f"HFSTALE {3 << 53}")), "GET", "k")
            self.assertRaises(TimeoutError, lease.fence_redis, failing(TimeoutError()), "GET", "k")

    def test_reply_is_returned_although_the_lease_has_ended_meanwhile(self):
        replies = []
        with self.assertRaises(holdfast.LostError), holdfast.lock("k") as lease:
            replies.append(lease.fence_redis(Redis(lambda: self.store.lose("k") or 1), "INCR", "k"))
        self.assertEqual(replies, [1])

    def test_lost_block_is_canceled_right_after_the_reply(self):
        steps = []

        async def answer():
            await asyncio.to_thread(self.store.lose, "k")
            return "the reply"

        async def work():
            async with holdfast.lock("k") as lease:
                steps.append(await lease.fence_redis_async(AsyncRedis(answer), "INCR", "k"))
                for _ in range(10):
                    await asyncio.sleep(0)
                steps.append("more work")

        self.assertRaises(holdfast.LostError, asyncio.run, work())
        self.assertEqual(steps, ["the reply"])
