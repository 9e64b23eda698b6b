"""The wait that a call asks the agent for."""

import unittest
from unittest import mock

import holdfast
import holdfast.testing
from holdfast import _acquire


def requested_wait(lock):
    with mock.patch.object(_acquire, "_collect", wraps=_acquire._collect) as collect, lock:
        return collect.call_args.args[1]["body"]["wait"]


class Wait(unittest.TestCase):
    def test_call_still_queues_if_its_wait_has_passed_before_the_request(self):
        with holdfast.testing.store():
            self.assertGreater(requested_wait(holdfast.lock("k", wait=1e-6)), 0)
            self.assertEqual(requested_wait(holdfast.lock("k", wait=0)), 0)
