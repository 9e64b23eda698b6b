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

    def test_limit_of_a_test_store_replaces_the_default_wait_of_a_run(self):
        for max_wait, wait in ((0, None), (0.05, 0)):
            with holdfast.testing.store(max_wait=max_wait):
                self.assertTrue(0 < requested_wait(holdfast.once("k", 60, wait=wait)) <= 0.05)
