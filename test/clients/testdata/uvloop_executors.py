"""The client's tests of canceled waits for an executor, on uvloop."""

import asyncio
import time

import test_executors
import uvloop

import holdfast


class CanceledWaits(test_executors.CanceledWaits):
    loop_factory = staticmethod(uvloop.new_event_loop)
    test_look_up_of_a_host_keeps_no_lock = None  # uvloop needs no executor for that.

    async def test_loop_is_uvloop(self):
        self.assertIsInstance(asyncio.get_running_loop(), uvloop.Loop)

    async def test_five_requests_that_time_out_add_five(self):
        count = 0

        def add():
            nonlocal count
            before = count
            time.sleep(0.3)
            count = before + 1

        @holdfast.lock("k")
        async def request():
            await asyncio.wait_for(asyncio.to_thread(add), 0.1)

        errors = await asyncio.gather(*(request() for _ in range(5)), return_exceptions=True)
        async with holdfast.lock("k"):
            self.assertEqual((count, {type(error) for error in errors}), (5, {TimeoutError}))
