"""Explicit calls, shared lock objects, several names, events and the module for tests."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import os
import queue
import tempfile
import time
import unittest

import holdfast
import holdfast.testing


def free(name):
    if lease := contextvars.Context().run(holdfast.lock(name).try_acquire):
        lease.release()
    return lease is not None


class Calls(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store())

    def test_explicit_lease_lasts_until_its_release(self):
        lease = holdfast.lock("k").acquire()
        self.assertFalse(free("k"))
        for _ in range(2):
            lease.release()
        self.assertTrue(lease.ended.is_set() and free("k"))
        with holdfast.lock("k") as lease:
            self.assertRaisesRegex(holdfast.Error, "belongs to a block", lease.release)

    def test_explicit_calls_that_would_mislead_are_refused(self):
        self.assertRaisesRegex(TypeError, "with block", holdfast.tick("k", "@daily").acquire)
        self.assertRaisesRegex(TypeError, "on the lease", holdfast.lock("k").release)

    def test_tokens_grow_from_one_store_to_the_next(self):
        with holdfast.lock("k") as first:
            pass
        with holdfast.testing.store(), holdfast.lock("k") as second:
            self.assertGreater(second.token, first.token)

    def test_tasks_share_a_lock_object(self):
        lock = holdfast.semaphore("k", 3)

        async def one(i):
            async with lock as lease:
                await asyncio.sleep(i % 3 / 100)
                lease.check()
            self.assertTrue(lease.ended.is_set())

        async def main():
            await asyncio.gather(*map(one, range(12)))

        asyncio.run(main())

    def test_late_end_of_a_lost_block_leaves_the_next_block_alone(self):
        lock = holdfast.lock("k")

        def hold():
            with lock as lease:
                yield lease

        first, second = hold(), hold()
        next(first)
        self.locks.lose("k")
        lease = next(second)
        self.assertRaises(holdfast.LostError, next, first)
        lease.check()
        second.close()

    def test_several_names_are_taken_in_order_or_not_at_all(self):
        with holdfast.lock(["é", "b", "Z", "b"]) as lease:
            self.assertEqual(list(lease.tokens), ["Z", "b", "é"])
            self.assertRaisesRegex(holdfast.Error, "tokens", lambda: lease.token)
            self.assertFalse(any(map(free, lease.tokens)))
        with self.locks.busy("b"):
            self.assertRaises(holdfast.HeldError, holdfast.lock(["Z", "b"], wait=0.01).acquire)
            self.assertTrue(free("Z"))
        with self.assertRaises(holdfast.LostError), holdfast.lock(["Z", "b"]) as lease:
            self.locks.lose("b")
            self.assertTrue(lease.ended.is_set())
        self.assertTrue(free("Z"))
        self.assertRaises(holdfast.Error, holdfast.lock, [])
        self.assertRaises(TypeError, holdfast.lock, b"name")
        self.assertRaises(TypeError, holdfast.semaphore, ["a", "b"], 2)

    def test_call_starts_again_if_it_loses_a_name_while_it_waits_for_the_next(self):
        async def take():
            async with holdfast.lock(["a", "b", "c"], wait=60) as lease:
                return list(lease.tokens)

        events = queue.SimpleQueue()
        self.addCleanup(holdfast.on_event(lambda event: events.put(f"{event.type} {event.name}")))
        for call in (holdfast.lock(["a", "b", "c"])(lambda: list("abc")), lambda: asyncio.run(take())):
            with concurrent.futures.ThreadPoolExecutor() as pool, self.locks.busy("c"):
                result = pool.submit(call)
                while events.get(timeout=20) != "acquired b":
                    pass
                self.locks.lose("a")
                got = {events.get(timeout=20) for _ in range(4)}
            self.assertEqual(got, {"lost a", "released b", "acquired a", "acquired b"})
            self.assertEqual(result.result(), ["a", "b", "c"])
            while not events.empty():
                events.get()

    def test_call_fails_if_max_hold_is_too_short_for_its_names(self):
        self.addCleanup(holdfast.on_event(lambda event: event.type == "acquired" and time.sleep(0.01)))
        with self.assertRaises(holdfast.UnavailableError) as caught:
            holdfast.lock([f"name {i}" for i in range(100)], max_hold=0.3, wait=20).acquire()
        self.assertIn("max_hold", caught.exception.code)

    def test_call_without_time_to_start_again_is_unavailable(self):
        self.addCleanup(
            holdfast.on_event(lambda e: (e.type, e.name) == ("acquired", "b") and self.locks.lose("a"))
        )
        self.assertRaises(holdfast.UnavailableError, holdfast.lock(["a", "b"], wait=0).acquire)
        self.assertTrue(free("a"))

    def test_event_of_a_lease_shows_its_state(self):
        with holdfast.lock("k") as lease:
            self.assertIn("unset", repr(lease.ended))

    def test_decorator_takes_its_name_from_the_arguments(self):
        @holdfast.lock(lambda number: f"invoice:{number}")
        def send(number):
            return holdfast.current_lease().name

        self.assertEqual((send(1), send(number=2)), ("invoice:1", "invoice:2"))
        self.assertRaises(TypeError, holdfast.lock(send), 1)  # @holdfast.lock without a name
        self.assertRaises(TypeError, holdfast.lock(send).acquire)

    def test_decorator_refuses_a_name_that_looks_like_a_template(self):
        def send(number):
            return holdfast.current_lease().name

        self.assertRaisesRegex(TypeError, "literal name", holdfast.lock("invoice:{number}"), send)
        self.assertEqual(holdfast.lock("{invoices}:all")(send)(1), "{invoices}:all")
        self.assertEqual(holdfast.lock(lambda number: "{number}")(send)(1), "{number}")

    def test_hook_gets_one_end_for_each_lease(self):
        events = queue.SimpleQueue()
        self.addCleanup(holdfast.on_event(events.put))
        with holdfast.lock("k"):
            free("k")
        with contextlib.suppress(holdfast.LostError), holdfast.lock("k"):
            self.locks.lose("k")
        got = [(event.type, event.code) for event in (events.get(timeout=60) for _ in range(5))]
        want = [("acquired", ""), ("failed", "held"), ("released", ""), ("acquired", ""), ("lost", "lost")]
        self.assertEqual((got, events.empty()), (want, True))
        self.addCleanup(holdfast.on_event(lambda event: 1 / 0))
        with self.assertLogs("holdfast", "ERROR"):
            self.assertTrue(free("k"))

    def test_store_of_a_test_stands_in_for_every_client(self):
        with holdfast.connect("redis://127.0.0.1:1") as production, self.locks.busy("k"):
            self.assertRaises(holdfast.HeldError, production.lock("k", wait=0).acquire)
            with holdfast.testing.store():
                self.assertTrue(free("k"))
        with self.locks.busy("pool", limit=3):
            self.assertIsNone(holdfast.semaphore("pool", 3).try_acquire())
        self.assertRaises(holdfast.Error, self.locks.lose, "k")


class Holders(unittest.TestCase):
    def test_holders_names_the_program_that_holds_a_lock(self):
        with holdfast.connect("memory:") as locks:
            with locks.lock("a&b"):
                self.assertEqual([(h.kind, h.pid) for h in locks.holders("a&b")], [("mutex", os.getpid())])
            self.assertEqual(locks.holders("a&b"), [])


class RelativePaths(unittest.TestCase):
    def test_new_client_starts_from_the_current_directory(self):
        self.addCleanup(os.chdir, os.getcwd())
        with tempfile.TemporaryDirectory() as a, tempfile.TemporaryDirectory() as b:
            for folder in (a, b):
                os.chdir(folder)
                advice = f"start the URL with sqlite:/.*/{os.path.basename(folder)}/"
                refused = self.assertRaisesRegex(holdfast.Error, advice)
                with holdfast.connect("sqlite:locks") as locks, refused:
                    locks.lock("k").acquire()
