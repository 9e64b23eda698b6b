"""Waits of the client's threads."""

import threading
import unittest

from holdfast import _threads


class Waits(unittest.TestCase):
    def test_wait_ends_if_its_time_passes_as_it_begins(self):
        alarm = _threads.Alarm()

        def wait_often():
            for _ in range(5000):
                _threads.sleep(1e-9)
                alarm.ring()
                alarm.wait(None)
                alarm.wait(1e-9)

        thread = threading.Thread(target=wait_often, daemon=True)
        thread.start()
        thread.join(20)
        self.assertFalse(thread.is_alive())
