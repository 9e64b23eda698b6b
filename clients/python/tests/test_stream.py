"""Calls on the agent's stream, and what becomes of them when it fails."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import gc
import json
import os
import socket
import subprocess
import sys
import threading
import time
import types
import unittest
import weakref
from unittest import mock

import holdfast
import holdfast.testing
from holdfast._agent import Agent
from holdfast._stream import Stream


async def cycle(name):
    async with holdfast.lock(name) as lease:
        return lease.token


def await_free(name):
    """Block until an unrelated caller gets the lock, which must be long before its TTL has passed."""
    contextvars.Context().run(holdfast.lock(name, wait=20).acquire).release()


def until(condition):
    end = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < end, "the condition is never true"
        time.sleep(0.005)


class WithStream(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.locks = self.stack.enter_context(holdfast.testing.store())
        self.stack.enter_context(mock.patch("holdfast._stream._SILENCE_LIMIT", 60))
        self.stack.enter_context(mock.patch.multiple("holdfast._agent", PATIENCE=60, _UPGRADE_INTERVAL=600))
        with holdfast.lock("first") as lease:
            self.agent = lease._sessions[0].agent
        self.agent._upgrade()
        self.lines, send = [], Stream.send

        def record(stream, call):
            if taken := send(stream, call):
                self.lines.append(call.request)
            return taken

        self.stack.enter_context(mock.patch.object(Stream, "send", record))

    def impersonate(self, answer):
        """Replace the stream by one on which answer gets the socket and the first line."""
        with socket.create_server(("127.0.0.1", 0)) as server:  # On TCP, a write after the close succeeds.
            near, (far, _) = socket.create_connection(server.getsockname()), server.accept()
        connection = self.agent.connection()
        connection._transport = types.SimpleNamespace(socket=near)
        self.agent.close_idle()
        self.agent.keep_stream(connection)
        self.stack.enter_context(far)
        self.stack.enter_context(mock.patch.object(self.agent, "features", []))  # No real one follows.
        if answer:
            threading.Thread(target=lambda: answer(far, json.loads(far.recv(1000))), daemon=True).start()
        return near, far


class Exchanges(WithStream):
    def test_each_call_of_64_tasks_is_a_line_that_the_loop_reads(self):
        readers, read = set(), Stream._read

        async def main():
            await asyncio.gather(*(cycle(f"k{i}") for i in range(64)))

        with mock.patch.object(Stream, "_read", lambda s: readers.add(threading.get_ident()) or read(s)):
            asyncio.run(main())
        self.assertEqual((len(self.lines), readers), (128, {threading.get_ident()}))

    def test_loop_that_cannot_watch_a_socket_gets_a_thread(self):
        async def main():
            asyncio.get_running_loop().add_reader = mock.Mock(side_effect=NotImplementedError)
            await cycle("k")

        asyncio.run(main())
        self.assertEqual(self.lines[0]["op"], "acquire")

    def test_threads_beyond_those_with_own_connections_share_it(self):
        with (
            mock.patch("holdfast._caller._MAX_LINGERING", 0),
            concurrent.futures.ThreadPoolExecutor(16) as pool,
        ):
            tokens = list(pool.map(holdfast.lock("k")(lambda _: holdfast.current_lease().token), range(64)))
        self.assertEqual(len(set(tokens)), 64)
        self.assertTrue(self.lines)
        until(lambda: self.agent._streams)

    def test_loops_take_turns_at_one_connection(self):
        before = list(self.agent._streams)
        for _ in range(20):
            asyncio.run(cycle("k"))
        self.assertEqual((len(self.lines), self.agent._streams), (40, before))

    def test_loop_is_freed_after_its_calls(self):
        async def main():
            await cycle("k")
            return weakref.ref(asyncio.get_running_loop())

        loop = asyncio.run(main())
        gc.collect()
        self.assertIsNone(loop())

    def test_loop_asks_for_few_grants_before_it_goes_on(self):
        async def main(lock):
            tasks = [asyncio.create_task(lock(os.urandom(8).hex())(asyncio.sleep)(0)) for _ in range(100)]
            await asyncio.sleep(0)
            asked = len(self.lines)
            await asyncio.gather(*tasks)
            self.lines.clear()
            return asked

        locks = holdfast.lock, holdfast.elect, lambda name: holdfast.tick(name, "@yearly")
        self.assertEqual([asyncio.run(main(lock)) for lock in locks], [64, 4, 4])

    def test_long_line_fails_alone(self):
        async def main():
            return await asyncio.gather(cycle("x" * 100_000), cycle("k"), return_exceptions=True)

        self.assertEqual([type(result) for result in asyncio.run(main())], [holdfast.Error, int])


class Faults(WithStream):
    def test_no_other_reply_counts_as_a_grant(self):
        grant = {"status": 200, "body": {"token": "7", "valid": 30}}

        def replying(**fields):
            return lambda far, line: far.send(json.dumps(line | grant | fields).encode() + b"\n")

        answers = {
            "another lease": replying(id="another"),
            "another line": replying(n=0),
            "no status": replying(status=None),
            "no JSON": lambda far, _: far.send(b"HTTP/1.1 400 Bad Request\r\n\r\n"),
            "no object": lambda far, _: far.send(b"7\n"),
            "closed": lambda far, _: far.shutdown(socket.SHUT_RDWR),
            "silent": None,
        }
        lock = holdfast.lock("k")
        self.stack.enter_context(self.locks.busy("k"))
        self.stack.enter_context(mock.patch("holdfast._caller._MAX_LINGERING", 0))
        for name, answer in answers.items():
            for attempt in (lock.try_acquire, lambda: asyncio.run(lock.try_acquire_async())):
                limit = mock.patch("holdfast._stream._SILENCE_LIMIT", 60 if answer else 0.05)
                with self.subTest(name), limit:
                    near, _ = self.impersonate(answer)
                    self.assertIsNone(attempt())
                    self.assertEqual(near.fileno(), -1)

    def test_grant_that_is_lost_with_its_stream_is_collected_again(self):
        def lose(stream):
            stream._socket.recv(1000)
            raise ConnectionResetError

        async def main():
            async with holdfast.lock("outer") as outer:
                with mock.patch.object(Stream, "_read", lose):
                    lease = await holdfast.lock("k", wait=0).acquire_async()
                outer.check()
                await lease.release_async()

        with self.assertNoLogs("holdfast"):
            asyncio.run(main())

    def test_refused_upgrade_is_not_repeated_at_once(self):
        self.agent.close_idle()
        with mock.patch("holdfast._agent._UPGRADE", ""):  # as behind a proxy
            with mock.patch.object(Agent, "_upgrade", autospec=True, side_effect=Agent._upgrade) as upgrade:
                for _ in range(20):
                    asyncio.run(cycle("k"))
        self.assertEqual((upgrade.call_count, self.lines), (1, []))

    def test_stream_that_fails_is_not_replaced_at_once(self):
        for fault in (
            lambda: self.impersonate(None)[1].close(),
            lambda: self.impersonate(lambda far, _: far.close()),
        ):
            fault()
            self.agent.features, self.agent._next_upgrade = ["stream"], 0
            with mock.patch.object(Agent, "_upgrade") as upgrade:
                for _ in range(3):
                    asyncio.run(cycle("k"))
            upgrade.assert_not_called()

    def test_canceled_call_leaves_nothing_on_its_loop(self):
        async def main():
            task = asyncio.create_task(cycle("k"))
            await asyncio.sleep(0)
            task.cancel()
            await asyncio.wait([task])

        near, _ = self.impersonate(None)
        asyncio.run(main())
        self.assertEqual(near.fileno(), -1)

    def test_acquisition_of_a_closed_loop_is_not_repeated(self):
        self.impersonate(None)
        loop = asyncio.new_event_loop()
        loop.set_exception_handler(lambda *_: None)  # It would report the unfinished task.
        task = loop.create_task(cycle("k"))
        loop.run_until_complete(asyncio.sleep(0))
        loop.close()
        with mock.patch.object(Agent, "batch", autospec=True, side_effect=Agent.batch) as batch:
            asyncio.run(cycle("other"))
        self.assertNotIn('"k"', str(batch.call_args_list))
        task.get_coro().close()


class Releases(WithStream):
    async def begin_release(self, before=lambda: None):
        lease = await holdfast.lock("k", ttl=600).acquire_async()
        before()
        task = asyncio.create_task(lease.release_async())
        await asyncio.sleep(0)
        return task

    def test_release_leaves_if_its_loop_then_blocks(self):
        async def main(before):
            task = await self.begin_release(before)
            await_free("k")
            await task

        for before in (lambda: None, lambda: self.impersonate(None)[1].close()):
            asyncio.run(main(before))

    def test_release_behind_another_line_leaves_if_its_loop_then_blocks(self):
        async def main():
            leases = [await holdfast.lock(name, ttl=600).acquire_async() for name in "ab"]
            releases = asyncio.gather(*(lease.release_async() for lease in leases))
            await asyncio.sleep(0)
            await_free("b")
            await releases

        asyncio.run(main())

    def test_releases_leave_if_their_process_is_then_killed(self):
        program = """if True:
            import asyncio, os, holdfast

            async def main():
                while not holdfast._store.default_store().session.agent._streams:
                    await holdfast.lock("killed")(asyncio.sleep)(0.01)
                releases = asyncio.gather(*(lease.release_async() for lease in leases))
                await asyncio.sleep(0)
                holdfast.lock("killed:0").acquire().release()
                os._exit(0)

            leases = [holdfast.lock(f"killed:{i}", ttl=600).acquire() for i in range(3)]
            asyncio.run(main())
        """
        subprocess.run([sys.executable, "-c", program], check=True, timeout=60)
        self.stack.close()
        await_free("killed:2")

    def test_lost_release_is_repeated_after_its_task_was_canceled(self):
        asyncio.run(self.begin_release(lambda: self.impersonate(None)))
        await_free("k")

    def test_lost_release_of_a_closed_loop_is_repeated(self):
        for occasion in (holdfast._caller.flush, lambda: asyncio.run(cycle("other"))):
            loop = asyncio.new_event_loop()
            loop.set_exception_handler(lambda *_: None)  # It would report the unfinished task.
            loop.run_until_complete(asyncio.sleep(0))
            task = loop.run_until_complete(self.begin_release(lambda: self.impersonate(None)))
            loop.close()
            occasion()
            await_free("k")
            self.assertFalse(task.done())
        gc.collect()


class Forks(WithStream):
    def test_child_takes_no_grant_of_its_parent(self):
        async def main(replies_are_read):
            call = holdfast.lock("k", wait=0).try_acquire_async()
            future = call.send(None)
            while replies_are_read and not future.done():
                await asyncio.sleep(0.001)
            stream = holdfast._store.stand_ins[-1].session._caller(asyncio.get_running_loop())._stream
            if (child := os.fork()) == 0:
                try:
                    with mock.patch("holdfast._store.Store.open", side_effect=KeyError):  # It starts again.
                        stream._on_readable()
                        asyncio.Future.done(future) or future.set_result(None)
                        call.send(None)
                except KeyError:
                    os._exit(0)
                finally:
                    os._exit(1)
            self.assertEqual(os.waitpid(child, 0)[1], 0)
            await asyncio.wait([future])
            with self.assertRaises(StopIteration) as result:
                call.send(None)
            await result.exception.value.release_async()

        for replies_are_read in (False, True):
            asyncio.run(main(replies_are_read))
