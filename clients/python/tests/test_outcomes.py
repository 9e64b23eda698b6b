"""The end of a run while its store is slow. The tests answer the releases in the agent's place."""

import asyncio
import contextlib
import signal
import threading
import unittest
from unittest import mock

import holdfast
from holdfast._agent import Agent, NoReply, Reply

YEARLY = "CRON_TZ=UTC 0 0 1 1 *"


class Outcomes(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.stack.enter_context(mock.patch("holdfast._call._RELEASE_LIMIT", 0))
        self.logs = self.stack.enter_context(self.assertLogs("holdfast"))
        holdfast._report.log.warning("start")
        self.locks = self.stack.enter_context(holdfast.connect("memory:"))

    def answer_releases(self, answer):
        """Give answer the number of each release. It returns the result, or None to leave it to the agent."""
        self.locks.holders("start")
        releases, send, own = [], Agent.send, self.locks._own.session.agent

        def intercept(agent, method, path, body, *rest, **options):
            if agent is not own:  # The interrupted release of an earlier test may still be repeated.
                return send(agent, method, path, body, *rest, **options)
            if path == "/v1/poll":
                return Reply(200, {"cursor": "", "all": True})
            if b'"release"' in body or method == "DELETE":
                releases.append(body)
                if result := answer(len(releases)):
                    return Reply(200, {"replies": [result]}) if path == "/v1/batch" else Reply(**result)
            return send(agent, method, path, body, *rest, **options)

        self.stack.enter_context(mock.patch.object(Agent, "send", intercept))
        return releases

    def warnings(self, part):
        return sum(part in line for line in self.logs.output)

    def test_only_an_outcome_is_awaited_beyond_the_limit(self):
        releases = self.answer_releases(lambda number: {"status": 204 if number == 4 else 202})
        with self.locks.tick("job", YEARLY):
            pass
        self.assertEqual((len(releases), self.warnings("not confirmed")), (4, 0))
        with self.locks.lock("k"):
            pass
        self.assertEqual((len(releases), self.warnings("not confirmed")), (6, 1))

    def test_release_is_repeated_although_its_first_reply_is_late(self):
        releases = self.answer_releases(lambda number: {"status": 202 if number == 1 else 204})
        with self.locks.lock("k"):
            pass
        self.assertEqual((len(releases), self.warnings("not confirmed")), (2, 0))

    def test_outcome_is_awaited_at_exit(self):
        clock = mock.Mock(return_value=0)

        def answer(number):
            clock.return_value += 4
            return {"status": 503, "body": {"code": "unavailable", "error": "trying"}} if number < 3 else None

        releases = self.answer_releases(answer)
        with self.locks.tick("job", YEARLY):
            self.stack.enter_context(mock.patch("holdfast._caller.sys", is_finalizing=lambda: True))
            self.stack.enter_context(mock.patch("holdfast._caller.now", clock))
        self.assertEqual((len(releases), self.warnings("not confirmed")), (3, 0))

    def test_each_lost_outcome_says_that_the_work_may_run_again(self):
        def answer(number):
            if number > 2:
                raise NoReply("lost", "no_agent")
            return {"status": 204, "body": {"warnings": ["100% may run again"]}}

        self.answer_releases(answer)
        self.stack.enter_context(mock.patch("holdfast._caller.PATIENCE", 0))
        for name in "abc":
            with self.locks.tick(name, YEARLY):
                pass
        self.assertEqual(self.warnings("may run again"), 3)

    def assert_close_leaves_the_agent_to_finish(self):
        process = self.locks._own._process._process
        with mock.patch.object(holdfast._private.PrivateAgent, "stop") as stop:
            self.locks.close()
        stop.assert_not_called()
        self.assertEqual((process.wait(60), self.warnings("may run again")), (0, 1))

    def test_interrupt_ends_the_wait_but_not_the_agent(self):
        def answer(number):
            if number == 2:
                signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            return {"status": 202}

        self.addCleanup(
            signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler)
        )
        self.answer_releases(answer)
        with self.assertRaises(KeyboardInterrupt), self.locks.tick("job", YEARLY):
            pass
        self.assert_close_leaves_the_agent_to_finish()

    def test_cancellation_ends_the_wait_but_not_the_agent(self):
        async def main():
            async with self.locks.tick("job", YEARLY):
                asyncio.current_task().cancel()

        releases = self.answer_releases(lambda number: {"status": 202})
        self.assertRaises(asyncio.CancelledError, asyncio.run, main())
        self.assert_close_leaves_the_agent_to_finish()
        self.assertIn(b"succeeded", releases[0])

    def test_interrupted_block_needs_no_second_interrupt(self):
        self.answer_releases(lambda number: {"status": 202})
        with self.assertRaises(KeyboardInterrupt), self.locks.tick("job", YEARLY):
            raise KeyboardInterrupt
        self.assert_close_leaves_the_agent_to_finish()
