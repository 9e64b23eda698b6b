"""Locks that are handed over, runs once per period, and the release at a program's exit."""

import asyncio
import contextlib
import unittest
from unittest import mock

import holdfast
import holdfast.testing
from holdfast._agent import Agent, NoReply, Reply


class WithTestStore(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.locks = self.stack.enter_context(holdfast.testing.store())

    def intercept(self, op, answer):
        """Call answer in place of each batch with op. It gets a function that sends the batch."""
        send = Agent.send

        def intercepted(agent, method, path, body, *rest, **options):
            def proceed():
                return send(agent, method, path, body, *rest, **options)

            return answer(proceed) if b'"op": "%s"' % op.encode() in body else proceed()

        return mock.patch.object(Agent, "send", intercepted)


class Handles(WithTestStore):
    def test_lock_stays_held_from_one_block_to_the_other(self):
        events = []
        self.addCleanup(holdfast.on_event(events.append))
        with holdfast.lock("k", ttl=600) as first:
            handle = first.detach()
            self.assertRaisesRegex(holdfast.LostError, "detached", first.check)
            self.assertEqual(first.detach(), handle)
        self.assertIsNone(holdfast.lock("k").try_acquire())
        with holdfast.adopt(handle) as second:
            self.assertEqual((second.name, second.token, second.remaining() > 100), ("k", first.token, True))
            self.assertRaisesRegex(holdfast.Error, "wait for itself", holdfast.lock("k").acquire)
        with self.assertRaises(holdfast.LostError) as caught:
            holdfast.adopt(handle).try_acquire()
        holdfast.lock("k", wait=0).acquire().release()
        self.assertEqual((events[1].type, events[1].code), ("released", "detached"))
        self.assertNotIn(
            handle[4:20], repr([events, first, second, caught.exception, holdfast.adopt(handle)])
        )

    def test_coroutine_hands_on_an_adopted_lock(self):
        async def main():
            lease = await holdfast.lock("k").acquire_async()
            handle = await lease.detach_async()
            await lease.release_async()
            async with holdfast.adopt(handle, max_hold=5) as adopted:
                self.assertLess(adopted.remaining(), 5)
                handle = await adopted.detach_async()
                await asyncio.sleep(0.01)  # A cancellation would arrive here.
            return lease.token, handle

        token, handle = asyncio.run(main())
        self.assertEqual(holdfast.adopt(handle)(lambda: holdfast.current_lease().token)(), token)

    def test_lease_that_cannot_be_detached_continues(self):
        for lock in (holdfast.lock(["a", "b"]), holdfast.read_lock("r"), holdfast.once("o", 60)):
            with lock as lease:
                self.assertRaisesRegex(holdfast.Error, "only the lease of a mutex", lease.detach)
                lease.check()
        with holdfast.lock("k") as lease:
            del lease._holds[0].grant["detachable"]
            self.assertRaisesRegex(holdfast.Error, "this store cannot", lease.detach)
            lease.check()

    def test_lost_lease_gives_no_handle(self):
        with self.assertRaises(holdfast.LostError), holdfast.lock("k") as lease:
            self.locks.lose("k")
            self.assertRaises(holdfast.LostError, lease.detach)

    def test_lease_ends_before_the_request_and_lost_replies_are_made_up_for(self):
        def lose_the_first(proceed):
            ended.append(lease.ended.is_set())
            reply = proceed()
            if len(ended) == 1:
                raise NoReply("lost", "no_agent")
            return reply

        ended, lease = [], holdfast.lock("k").acquire()
        with self.intercept("detach", lose_the_first):
            handle = lease.detach()
        self.assertEqual(set(ended), {True})
        ended.clear()
        with self.intercept("adopt", lose_the_first), holdfast.adopt(handle) as adopted:
            self.assertEqual(adopted.token, lease.token)

    def test_interrupted_detach_releases_the_lock(self):
        with self.intercept("detach", mock.Mock(side_effect=KeyboardInterrupt)):
            with self.assertRaises(KeyboardInterrupt), holdfast.lock("k", ttl=600) as lease:
                lease.detach()
        holdfast.lock("k", wait=15).acquire().release()

    def test_interrupted_adoption_releases_the_lock(self):
        def interrupt(proceed):
            proceed()
            raise KeyboardInterrupt

        handle = holdfast.lock("k", ttl=600).acquire().detach()
        with self.intercept("adopt", interrupt):
            self.assertRaises(KeyboardInterrupt, holdfast.adopt(handle).acquire)
        holdfast.lock("k", wait=15).acquire().release()

    def test_abandoned_adoption_is_not_tried_again(self):
        result = {"status": 410, "body": {"code": "abandoned", "error": "too late"}}
        with self.intercept("adopt", mock.Mock(side_effect=[Reply(200, {"replies": [result]})])):
            self.assertRaisesRegex(holdfast.LostError, "too late", holdfast.adopt("hf1_x").acquire)

    def test_bad_handles_and_options_are_named_without_the_handle(self):
        for call, kind in [
            (lambda: holdfast.adopt(b"hf1_secret"), TypeError),
            (lambda: holdfast.adopt("hf1_secret", wait=1), TypeError),
            (lambda: holdfast.adopt("hf1_secret").acquire(wait=1), TypeError),
            (lambda: holdfast.adopt("hf1_secret").acquire(), holdfast.Error),
        ]:
            with self.assertRaises(kind) as caught:
                call()
            self.assertNotIn("secret", str(caught.exception))


class Periods(WithTestStore):
    def test_period_has_one_run(self):
        with holdfast.once("job", every=5400) as lease:
            self.assertEqual((lease.attempt, lease.tick), (1, None))
        self.assertRaises(holdfast.NotDueError, holdfast.once("job", 5400)(print))

    def test_failed_run_is_repeated_only_with_attempts(self):
        single, double = holdfast.once("single", 5400), holdfast.once("double", 5400, attempts=2)
        for once in (single, double):
            self.assertRaises(ZeroDivisionError, once(lambda: 1 / 0))
        self.assertRaises(holdfast.NotDueError, single(print))
        with double as lease:
            self.assertEqual(lease.attempt, 2)
        self.assertRaises(holdfast.NotDueError, double(print))


class Exits(WithTestStore):
    def test_only_the_locks_of_the_client_with_the_option_ask_for_it(self):
        with holdfast.connect("sqlite:", release_at_exit=True) as freeing:
            handle = holdfast.lock("adopted").acquire().detach()
            with mock.patch.object(Agent, "send", autospec=True, side_effect=Agent.send) as send:
                with freeing.lock("a"), freeing.adopt(handle), holdfast.lock("b"):
                    pass
        bodies = [call.args[3] for call in send.call_args_list]
        asked = {body for body in bodies if b'"release_at_exit": true' in body}
        self.assertEqual({(b'"name": "a"' in body, b'"adopt"' in body) for body in asked}, {(1, 0), (0, 1)})
        self.assertRaises(TypeError, holdfast.connect, "sqlite:", release_at_exit="false")
