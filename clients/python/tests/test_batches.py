"""What the client gains from the agent's routes for hello, batches and polls."""

import asyncio
import contextlib
import math
import os
import threading
import unittest
from unittest import mock

import holdfast
import holdfast.testing
from holdfast._agent import Agent, NoReply, Reply
from holdfast._caller import Caller
from holdfast._http import Connection
from holdfast._session import Session


class Batches(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store())

    def spy(self, after=lambda path, body: None):
        """Return a list of the requests, and call after between each one and its reply."""
        requests, send = [], Agent.send

        def record(agent, method, path, body, *rest):
            requests.append((path, body, threading.current_thread()))
            reply = send(agent, method, path, body, *rest)
            after(path, body)
            return reply

        patch = mock.patch.object(Agent, "send", record)
        patch.start()
        self.addCleanup(patch.stop)
        return requests

    def test_waits_and_leases_share_a_few_threads_and_connections(self):
        async def main():
            leases = await asyncio.gather(*(holdfast.lock(f"own:{i}").acquire_async() for i in range(200)))
            threads, agent = threading.active_count(), leases[0]._sessions[0].agent

            @holdfast.semaphore("few", 10)
            async def one():
                return threading.active_count() - threads, len(agent._connections)

            sizes = await asyncio.gather(*(one() for _ in range(200)))
            await asyncio.gather(*(lease.release_async() for lease in leases))
            self.assertLess(max(map(max, sizes)), 20)

        asyncio.run(main())

    def test_plain_block_sends_its_own_requests(self):
        holdfast.lock("k").acquire().release()
        requests = self.spy()
        with holdfast.lock("k"):
            pass
        own = [body for _, body, thread in requests if thread is threading.current_thread()]
        self.assertEqual([(b'"acquire"' in body, b'"release"' in body) for body in own], [(1, 0), (0, 1)])

    def test_nested_call_names_the_enclosing_leases(self):
        with holdfast.lock("a") as outer:
            requests = self.spy()
            with holdfast.lock("b"):
                self.assertIn(
                    b'"within": ["%s"]' % outer._holds[0].id.encode(), b"".join(r[1] for r in requests)
                )

    def spy_on_calls(self):
        """Return a list of each call that begins, with the calls that have no result by then."""
        begun, prepare = [], Caller._prepare

        def record(caller, call, loop):
            begun.append((call, [other for other, _ in begun if other.result is None]))
            return prepare(caller, call, loop)

        self.enterContext(mock.patch.object(Caller, "_prepare", record))
        return begun

    def test_list_asks_for_its_names_together_and_releases_them_together(self):
        lock, sizes, ask_all = holdfast.lock([f"name {i}" for i in range(150)]), [], Session.ask_all

        def record(session, calls, loop):
            sizes.append(len(calls))
            return ask_all(session, calls, loop)

        self.enterContext(mock.patch.object(Session, "ask_all", record))
        for acquire in (lock.acquire, lambda: asyncio.run(lock.acquire_async())):
            sizes.clear()
            with acquire() as lease:
                self.assertEqual(len(lease.tokens), 150)
            self.assertEqual(sizes, [64, 64, 21, 150])

    def test_list_waits_for_a_name_only_after_the_later_ones_are_released(self):
        lock = holdfast.lock(["a", "b", "c"], wait=0.05)
        with self.locks.busy("b"):
            begun, events = self.spy_on_calls(), []
            self.addCleanup(holdfast.on_event(lambda event: events.append(f"{event.type} {event.name}")))
            for acquire in (lock.acquire, lambda: asyncio.run(lock.acquire_async())):
                begun.clear()
                self.assertRaises(holdfast.HeldError, acquire)
                (a, _), _, (c, _), (release, _), (wait, unanswered), (last, _) = begun
                self.assertEqual((release.id, release.result.status, unanswered), (c.id, 204, []))
                self.assertEqual((wait.request["body"]["name"], wait.request["within"]), ("b", [a.id]))
                self.assertEqual((last.releases, last.id), (True, a.id))
        self.assertEqual([event for event in events if event.endswith(" c")], [])
        self.assertEqual(events.count("failed b"), 2)

    def test_list_whose_first_name_is_held_asks_for_no_other(self):
        with self.locks.busy("a"):
            begun = self.spy_on_calls()
            self.assertRaises(holdfast.HeldError, holdfast.lock(["c", "b", "a"], wait=0).acquire)
        self.assertEqual([call.request["body"]["name"] for call, _ in begun if call.acquires], ["a"])

    def test_list_that_is_interrupted_during_its_first_attempts_holds_nothing(self):
        wait = Caller.wait

        def interrupt(caller, call):
            wait(caller, call)
            if call.acquires:
                raise KeyboardInterrupt

        with mock.patch.object(Caller, "wait", interrupt):
            self.assertRaises(KeyboardInterrupt, holdfast.lock(["a", "b", "c"]).acquire)
        holdfast.lock(["a", "b", "c"], wait=10).acquire().release()

    def test_list_that_is_interrupted_during_its_release_holds_nothing(self):
        lease = holdfast.lock(["a", "b", "c"]).acquire()
        with mock.patch.object(Caller, "start", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, lease.release)
        holdfast.lock(["a", "b", "c"], wait=10).acquire().release()

    def test_lost_replies_are_made_up_for(self):
        seen, lease = set(), holdfast.lock("k").acquire()

        def lose_the_first(path, body):
            kind = path, b'"release"' in body, b'"acquire"' in body
            if kind not in seen:
                seen.add(kind)
                if path == "/v1/poll":
                    lease.release()
                raise NoReply("lost", "no_agent")

        self.spy(lose_the_first)
        with self.assertNoLogs("holdfast"), holdfast.lock("k") as second:
            self.assertGreater(second.token, lease.token)

    def test_grant_for_another_request_is_not_believed(self):
        self.assert_not_believed(b'"id": "another", ')

    def test_grant_without_an_id_is_not_believed(self):
        self.assert_not_believed(b"")

    def assert_not_believed(self, field):
        crossed, exchange = [], Connection.exchange
        grant = b'{"replies": [{%s"status": 200, "body": {"token": "7", "valid": 30}}]}' % field

        def cross_the_first(connection, request, timeout):
            reply = exchange(connection, request, timeout)
            if crossed or b'"acquire"' not in request:
                return reply
            crossed.append(connection)
            return 200, grant

        with self.locks.busy("k"), mock.patch.object(Connection, "exchange", cross_the_first):
            self.assertIsNone(holdfast.lock("k").try_acquire())
        self.assertIsNone(crossed[0]._transport)

    def test_idle_clock_stops_until_the_next_lease(self):
        with holdfast.lock("k") as lease:
            renewer = lease._sessions[0].renewer
        renewer._step()
        self.assertEqual(renewer._step(), math.inf)
        with holdfast.lock("k"):
            self.assertLess(renewer._step(), math.inf)

    def test_lease_that_reaches_max_hold_says_so(self):
        with self.assertRaises(holdfast.Error) as caught, holdfast.lock("k", max_hold=10) as lease:
            with mock.patch("holdfast._hold.now", return_value=holdfast._clock.now() + 10):
                lease.check()
        self.assertEqual(caught.exception.code, "max_hold")

    def test_warning_of_the_agent_is_logged_once(self):
        with self.assertLogs("holdfast") as logs:
            for _ in range(2):
                holdfast.lock("$UNEXPANDED ").acquire().release()
        self.assertEqual(len(logs.output), 1)


class Hello(unittest.TestCase):
    def test_agent_without_hello_or_features_is_refused_until_it_is_upgraded(self):
        for hello in (Reply(404, {"code": "not_found", "error": "unknown"}), Reply(200, {"version": "v"})):
            with self.subTest(hello.status), holdfast.testing.store():
                with mock.patch.object(Agent, "persist", return_value=hello):
                    self.assertRaisesRegex(holdfast.Error, "too old.*upgrade", holdfast.lock("k").acquire)
                    self.assertRaisesRegex(holdfast.Error, "too old.*upgrade", holdfast.holders, "k")
                holdfast.lock("k").acquire().release()

    def test_agent_is_not_told_of_a_new_store(self):
        holdfast.lock("hello").acquire().release()
        with mock.patch.object(Agent, "persist", autospec=True, side_effect=Agent.persist) as persist:
            with mock.patch.dict(os.environ, HOLDFAST_STORE="other://user:secret@127.0.0.1:1"):
                for _ in range(2):
                    holdfast.lock("hello").acquire().release()
        persist.assert_not_called()
