"""A lease needs no garbage collection, which costs a busy program a twentieth of its rate."""

import asyncio
import gc
import unittest
import weakref

import holdfast


class Garbage(unittest.TestCase):
    def test_released_leases_are_freed_without_the_collector(self):
        alive = weakref.WeakSet()

        async def main(locks):
            for _ in range(20):
                async with locks.lock("k") as lease:
                    alive.add(lease.ended)

        gc.disable()
        self.addCleanup(gc.enable)
        with holdfast.connect("memory:") as locks:
            asyncio.run(main(locks))
            self.assertLess(len(alive), 5)
