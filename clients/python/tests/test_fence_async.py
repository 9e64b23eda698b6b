"""How an asynchronous fence and the cancellation of a lost block get along."""

import asyncio
import unittest
from unittest import mock

import holdfast
import holdfast.testing


class LossDuringAFence(unittest.IsolatedAsyncioTestCase):
    async def fence_and_lose(self, answer):
        """Lose a lease while its fence runs on a database whose tokens come from answer."""

        async def run(statement):
            if "version()" in statement:
                await asyncio.to_thread(store.lose, "k")
                return "PostgreSQL 18"
            return await answer() if "read_token" in statement else None

        with holdfast.testing.store() as store:
            async with holdfast.lock("k") as lease:
                await lease.fence_async(run)

    async def test_stale_token_is_reported_in_place_of_the_cancellation(self):
        with self.assertRaises(holdfast.StaleError):
            await self.fence_and_lose(lambda: asyncio.sleep(0, 2**62))

    async def test_fence_that_hangs_is_canceled(self):
        with mock.patch("holdfast._block._FENCE_GRACE", 0.01), self.assertRaises(holdfast.LostError):
            await asyncio.wait_for(self.fence_and_lose(asyncio.Event().wait), 60)
