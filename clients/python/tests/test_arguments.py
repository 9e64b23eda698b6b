"""Arguments that follow the habits of other libraries."""

import asyncio
import contextlib
import copy
import datetime
import enum
import pickle
import types
import unittest
from unittest import mock

import holdfast
import holdfast.testing
from holdfast._agent import Agent


class Arguments(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.locks = self.stack.enter_context(holdfast.testing.store())
        self.stack.enter_context(mock.patch.dict(holdfast._report._warned, clear=True))

    def test_client_of_connect_cannot_be_pickled_and_says_what_to_pass(self):
        with holdfast.connect("redis://:secret@localhost") as locks, locks.lock("k") as lease:
            for value in (locks, locks.lock, locks.lock("k"), lease):
                for duplicate in (pickle.dumps, copy.deepcopy):
                    with self.assertRaisesRegex(TypeError, "pass the store's URL") as caught:
                        duplicate(value)
                    self.assertNotIn("secret", str(caught.exception))

    def test_refused_copy_of_a_lease_leaves_no_broken_object(self):
        with holdfast.lock("k") as lease, mock.patch("sys.unraisablehook") as hook:
            self.assertRaises(TypeError, copy.deepcopy, lease)
        hook.assert_not_called()

    def test_copies_and_pickles_that_need_no_connection_work(self):
        def pickled(value):
            return pickle.loads(pickle.dumps(value))

        copies = [pickled(holdfast.lock("k")), pickled(holdfast.lock)("k"), copy.deepcopy(holdfast.lock("k"))]
        copies += [copy.copy(self.locks).lock("k"), copy.copy(self.locks.lock("k"))]
        for lock in copies:
            with lock as lease:
                self.assertEqual((lease.name, len(holdfast.holders("k"))), ("k", 1))

    def test_lease_is_a_block(self):
        with self.assertRaises(KeyError), holdfast.lock("k").acquire() as lease:
            self.assertIs(holdfast.current_lease(), lease)
            self.assertRaisesRegex(holdfast.Error, "wait for itself", holdfast.lock("k").acquire)
            self.assertRaisesRegex(holdfast.Error, "block already", lease.__enter__)
            raise KeyError
        self.assertRaises(holdfast.LostError, lease.__enter__)
        with holdfast.lock("k").try_acquire() as lease:
            lease.release()
        with self.assertRaises(holdfast.LostError), holdfast.lock("k", wait=0).acquire():
            self.locks.lose("k")
        with holdfast.lock("k", wait=0) as lease:
            self.assertRaisesRegex(holdfast.Error, "block already", lease.__enter__)

    def test_loss_cancels_a_block_on_a_lease(self):
        async def main():
            async with await holdfast.lock("k").acquire_async():
                self.locks.lose("k")
                await asyncio.sleep(60)
                raise KeyboardInterrupt("the block was not canceled")

        self.assertRaises(holdfast.LostError, asyncio.run, main())

    def test_options_of_a_call_replace_those_of_the_lock(self):
        lock = holdfast.lock("k", ttl=600)
        with self.locks.busy("k"):
            self.assertRaises(holdfast.HeldError, lock.acquire, wait=0.01)
            self.assertRaises(holdfast.HeldError, asyncio.run, lock.acquire_async(wait=0))
        for options, longer in [({"ttl": 100}, False), ({"max_hold": 100}, False), ({}, True)]:
            with lock.try_acquire(**options) as lease:
                self.assertEqual(lease.remaining() > 100, longer)

    def test_calls_that_would_lock_nothing_name_the_remedy(self):
        lock = holdfast.lock("k")
        for remedy, call in [
            ("try_acquire", lambda: lock.acquire(False)),
            ("try_acquire", lambda: lock.acquire(blocking=False)),
            ("ttl, wait or max_hold", lambda: lock.acquire(timeout=1)),
            ("ttl or max_hold", lambda: lock.try_acquire(wait=1)),
            ("seconds", lambda: lock.acquire(wait=datetime.timedelta(1))),
            ("one string", lambda: holdfast.holders(["a", "b"])),
            ("one string", lambda: holdfast.leader(None)),
            ("one string", lambda: holdfast.holders(42)),
            ("one string", lambda: holdfast.leader(b"k")),
            ("list of names", lambda: holdfast.lock({"name": "k"})),
            ("connect", lambda: holdfast.Client("redis://localhost")),
        ]:
            self.assertRaisesRegex(TypeError, remedy, call)

    def test_wrong_values_are_refused_without_a_request(self):
        self.stack.enter_context(mock.patch.object(Agent, "send", side_effect=AssertionError))
        for message, lock in [
            ("wait must be a number", holdfast.lock("k", wait=False)),
            ("wait must be a number", holdfast.lock("k", wait=True)),
            ("wait is negative", holdfast.lock("k", wait=-1)),
            ("fair must be True or False", holdfast.lock("k", fair="no")),
            ("limit must be", holdfast.semaphore("k", "3")),
            ("value must be a string", holdfast.elect("k", b"here")),
            ("use once", holdfast.tick("k", datetime.timedelta(1))),
        ]:
            self.assertRaisesRegex(holdfast.Error, message, lock.__enter__)
        self.assertRaisesRegex(holdfast.Error, "token", holdfast.leader, "k", after=holdfast.Leader("", 1))

    def test_zero_is_not_taken_for_the_default(self):
        for lock in [holdfast.lock("k", max_hold=0), holdfast.tick("k", "* * * * *", attempts=0)]:
            self.assertRaisesRegex(holdfast.Error, "is 0", lock.__enter__)

    def test_hook_that_would_never_run_is_refused(self):
        async def hook(event):
            pass

        self.assertRaisesRegex(TypeError, "never run", holdfast.on_event, hook)

    def test_name_with_a_surrogate_works_and_warns(self):
        with self.assertLogs("holdfast") as logs:
            holdfast.lock("k\udcff")(int)()
        self.assertIn("not valid Unicode", "".join(logs.output))

    def test_member_of_an_enumeration_is_one_name_in_all_calls(self):
        name = enum.Enum("Names", {"JOB": "job"}, type=str).JOB
        with holdfast.elect(name, "here"):
            self.assertEqual((len(holdfast.holders(name)), holdfast.leader(name).value), (1, "here"))

    def test_connect_takes_a_url_of_pydantic(self):
        with holdfast.connect(types.SimpleNamespace(unicode_string=lambda: "memory:")) as locks:
            self.assertEqual(locks._own._url, "memory:")
