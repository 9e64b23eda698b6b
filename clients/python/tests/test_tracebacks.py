"""The frames of an expected error."""

import asyncio
import contextlib
import traceback
import unittest
from collections.abc import Callable

import holdfast
import holdfast.testing


class Tracebacks(unittest.TestCase):
    def setUp(self) -> None:
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.locks = stack.enter_context(holdfast.testing.store())

    def own_frames(self, call: Callable[[], object]) -> list[str]:
        try:
            call()
        except Exception as error:
            frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
            return [f.f_code.co_name for f in frames if f.f_globals["__name__"].startswith("holdfast")]
        self.fail("nothing was raised")

    def test_refusal_has_only_the_public_call(self) -> None:
        lock = holdfast.lock("k", wait=0)

        async def block() -> None:
            async with lock:
                pass

        with self.locks.busy("k"):
            self.assertEqual(self.own_frames(lock.acquire), ["acquire"])
            self.assertEqual(self.own_frames(lock(print)), ["locked", "__enter__"])
            self.assertEqual(self.own_frames(lambda: asyncio.run(block())), ["__aenter__"])
            self.assertEqual(self.own_frames(lambda: asyncio.run(lock.acquire_async())), ["acquire_async"])

    def test_loss_has_only_the_public_call(self) -> None:
        lose = holdfast.lock("k")(lambda: self.locks.lose("k"))
        self.assertEqual(self.own_frames(lose), ["locked", "__exit__"])
        lease = holdfast.lock("k").acquire()
        self.locks.lose("k")
        for call in (lease.detach, lease.release):
            self.assertEqual(self.own_frames(call), [call.__name__])

    def test_unexpected_error_keeps_each_frame_once(self) -> None:
        def interrupt(event: holdfast.Event) -> None:
            remove()
            raise KeyboardInterrupt

        remove = holdfast.on_event(interrupt)
        try:
            holdfast.lock("k").acquire()
        except KeyboardInterrupt as error:
            names = [frame.f_code.co_name for frame, _ in traceback.walk_tb(error.__traceback__)]
        self.assertEqual((names[1:3], names[-2:]), (["acquire", "complete"], ["emit", "interrupt"]))
