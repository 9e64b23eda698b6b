"""A lease needs no garbage collection, which costs a busy program a twentieth of its rate."""

import gc
import unittest
import weakref

import holdfast


class Garbage(unittest.TestCase):
    def test_released_lease_is_freed_at_once(self):
        gc.disable()
        self.addCleanup(gc.enable)
        with holdfast.connect("memory:") as locks:
            with locks.lock("k") as lease:
                ended = weakref.ref(lease.ended)
            del lease
            self.assertIsNone(ended())
