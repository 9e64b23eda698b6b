"""A client's label, and the TTL of its URL."""

import os
import tempfile
import unittest
from unittest import mock

import holdfast


class Settings(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.url = f"sqlite:{folder.name}/locks"

    def test_each_client_has_its_own_label(self):
        with mock.patch.dict(os.environ, HOLDFAST_LABEL="default"):
            with holdfast.connect(self.url, label="billing") as first, holdfast.connect(self.url) as second:
                with first.lock("a"), second.lock("b"):
                    self.assertEqual([first.holders(name)[0].label for name in "ab"], ["billing", "default"])

    def test_clients_of_a_store_in_memory_exclude_each_other_whatever_their_labels(self):
        with (
            holdfast.connect("memory:", label="a") as first,
            holdfast.connect("memory:", label="b") as second,
        ):
            with first.lock("k").acquire():
                self.assertIsNone(second.lock("k").try_acquire())

    def test_label_that_cannot_be_shown_is_refused(self):
        self.assertRaises(TypeError, holdfast.connect, self.url, label=1)
        with holdfast.connect(self.url, label="two\nlines") as locks:
            self.assertRaisesRegex(holdfast.Error, "control character", locks.lock("k").acquire)

    def test_wait_that_times_out_names_the_holder(self):
        with holdfast.connect(self.url, label="billing") as first, holdfast.connect(self.url) as second:
            with first.lock("k"), self.assertRaises(holdfast.HeldError) as caught:
                second.lock("k").acquire(wait=1)
        holder = caught.exception.holder
        self.assertEqual((holder.pid, holder.label), (os.getpid(), "billing"))
        self.assertRegex(str(caught.exception), f"pid {os.getpid()} on .*billing")

    def test_ttl_of_the_url_is_the_default(self):
        with holdfast.connect(self.url + "?ttl=2h") as locks:
            for lock in (
                locks.lock("a"),
                locks.elect("b"),
                locks.semaphore("c", 2),
                locks.once("d", every=60),
            ):
                with lock as lease:
                    self.assertGreater(lease.remaining(), 3600)
            with locks.lock("a", ttl=30) as lease:
                self.assertLess(lease.remaining(), 30)

    def test_ttl_of_the_url_does_not_shorten_a_detached_lock(self):
        with holdfast.connect(self.url + "?ttl=10s") as locks:
            lease = locks.lock("k").acquire()
            self.assertLess(lease.remaining(), 10)
            with locks.adopt(lease.detach()) as adopted:
                self.assertGreater(adopted.remaining(), 10)
