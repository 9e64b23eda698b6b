"""Coroutines that Twisted runs beside each other on one thread."""

import unittest

from twisted.internet import defer

import holdfast
import holdfast.testing

LOCK = holdfast.lock("k", reentrant=True)


async def hold(until):
    try:
        with LOCK as lease:
            await until
            return lease
    except holdfast.Error as error:
        return error.code


def result_of(coroutine):
    results = []
    defer.ensureDeferred(coroutine).addBoth(results.append)
    return results


class Tasks(unittest.TestCase):
    def setUp(self):
        self.enterContext(holdfast.testing.store(max_wait=5))

    def test_only_a_direct_await_shares_the_lease(self):
        async def main():
            with LOCK as lease:
                child = result_of(hold(defer.succeed(None)))
                return child, await hold(defer.succeed(None)) is lease

        self.assertEqual(result_of(main()), [(["deadlock"], True)])

    def test_inline_callbacks_keep_their_identity_when_they_resume(self):
        @defer.inlineCallbacks
        def main():
            with LOCK as outer:
                yield resumed
                with LOCK as inner:
                    return inner is outer

        resumed = defer.Deferred()
        results = result_of(main())
        resumed.callback(None)
        self.assertEqual(results, [True])

    def test_task_does_not_wait_for_its_sibling(self):
        first = result_of(hold(done := defer.Deferred()))
        self.assertEqual(result_of(hold(defer.succeed(None))), ["deadlock"])
        done.callback(None)
        self.assertIsInstance(first[0], holdfast.Lease)
