"""Tasks of Trio, which run on one thread, also as the guest of asyncio."""

import asyncio
import functools
import unittest

import trio
import trio.testing

import holdfast
import holdfast.testing


def run_as_guest(function):
    async def host():
        loop = asyncio.get_running_loop()
        done = loop.create_future()
        trio.lowlevel.start_guest_run(
            function,
            run_sync_soon_threadsafe=loop.call_soon_threadsafe,
            done_callback=done.set_result,
            host_uses_signal_set_wakeup_fd=True,
        )
        return (await done).unwrap()

    return asyncio.run(host())


async def two_tasks(lock):
    results = []

    async def task():
        try:
            with lock:
                await trio.testing.wait_all_tasks_blocked()
            results.append("ran")
        except holdfast.Error as error:
            results.append(error.code)

    async with trio.open_nursery() as nursery:
        nursery.start_soon(task)
        nursery.start_soon(task)
    return sorted(results)


class Tasks(unittest.TestCase):
    def setUp(self):
        self.enterContext(holdfast.testing.store(max_wait=5))

    def check(self, main, want):
        for run in (trio.run, run_as_guest):
            self.assertEqual(run(main), want, run)

    def test_children_do_not_share_the_lease_of_their_parent(self):
        lock = holdfast.lock("k", reentrant=True)

        async def main():
            with lock as outer:
                with lock as inner:
                    self.assertIs(inner, outer)
                return await two_tasks(lock)

        self.check(main, ["deadlock", "deadlock"])

    def test_task_does_not_wait_for_its_sibling(self):
        for lock in (holdfast.lock("k", reentrant=True), holdfast.semaphore("s", 1)):
            self.check(functools.partial(two_tasks, lock), ["deadlock", "ran"])

    def test_siblings_get_what_they_can_hold_together(self):
        for lock in (holdfast.read_lock("k"), holdfast.semaphore("s", 2)):
            self.check(functools.partial(two_tasks, lock), ["ran", "ran"])
