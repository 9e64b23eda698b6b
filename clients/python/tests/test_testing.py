"""What a program's unit tests use."""

import unittest
from unittest import mock

import holdfast
import holdfast.testing


class Testing(unittest.TestCase):
    def test_limit_ends_longer_waits_and_lengthens_none(self):
        for max_wait, wait in ((0, None), (0.01, 3600), (3600, 0)):
            with holdfast.testing.store(max_wait=max_wait) as locks, locks.busy("k"):
                for name in ("k", ["a", "k"]):
                    self.assertRaises(holdfast.HeldError, holdfast.lock(name, wait=wait).acquire)
                with holdfast.adopt(holdfast.lock("a").acquire().detach()) as lease:
                    self.assertEqual(lease.name, "a")

    def test_invalid_limit_is_refused(self):
        for limit in (-1, "1", float("nan")):
            with self.assertRaisesRegex((TypeError, holdfast.Error), "max_wait"):
                holdfast.testing.store(max_wait=limit).__enter__()

    def test_mock_can_raise_the_class_of_an_error(self):
        for kind in (holdfast.HeldError, holdfast.UnavailableError, holdfast.LostError):
            self.assertRaises(kind, mock.Mock(side_effect=kind))
