"""Greenlets and threads that share locks. The arguments are a library, its patch, and when to apply that."""

import contextlib
import contextvars
import io
import os
import sys

library, patch, when = sys.argv[1:]
if library == "gevent":
    import gevent as green
    from gevent import monkey
else:
    import eventlet as green

    monkey = green

if when == "first":
    with contextlib.redirect_stderr(io.StringIO()):  # eventlet reports an RLock even in an empty program.
        eval(patch)

import holdfast  # noqa: E402

with holdfast.lock("first"):
    if when == "first":
        green.sleep(0)  # This may create the thread's hub, and the caller remains the same.
    with holdfast.lock("first", reentrant=True):
        pass
if when == "late":
    eval(patch)


def results(greenlets):
    return [each.get() if library == "gevent" else each.wait() for each in greenlets]


def count_in_greenlets():
    def add():
        global count
        with holdfast.lock("counter", wait=60):
            before = count
            green.sleep(0.03)  # The last ones wait for longer than a request lingers.
            count = before + 1

    results([green.spawn(add) for _ in range(10)])


def count_in_a_real_thread_too():
    if library == "gevent":
        thread = green.get_hub().threadpool.spawn(count_in_greenlets)
    else:
        import eventlet.tpool

        thread = green.spawn(eventlet.tpool.execute, count_in_greenlets)
    count_in_greenlets()
    results([thread])


def wait_for_a_leader_and_for_an_end():
    watcher = green.spawn(holdfast.leader, "leader", after=0)
    green.sleep(0.1)
    with holdfast.elect("leader", "here") as lease:
        assert results([watcher])[0].value == "here"
        sleeper = green.spawn(lease.ended.wait, 60)
        green.sleep(0.1)
    assert results([sleeper]) == [True]


def give_up_a_wait():
    lease = holdfast.lock("busy").acquire()
    with green.Timeout(0.3, False):
        holdfast.lock("busy").acquire()
        raise AssertionError("the lock was granted twice")
    lease.release()
    holdfast.lock("busy", wait=15).acquire().release()


reentrant = holdfast.lock("reentrant", reentrant=True, wait=60)


def keep_the_lock_after_an_inner_block():
    with reentrant as outer:
        with green.Timeout(0.01, False), reentrant as inner:
            green.sleep(60)
        with contextlib.suppress(KeyError), reentrant:
            raise KeyError
        assert inner is outer and holdfast.holders("reentrant")
        outer.check()
    assert not holdfast.holders("reentrant")


def share_no_lease_with_a_child():
    def outcome():
        try:
            with holdfast.lock("reentrant", reentrant=True, wait=0):
                return "shared"
        except holdfast.HeldError:
            return "refused"

    with reentrant:
        children = [green.spawn(contextvars.copy_context().run, outcome) for _ in range(10)]
        assert results(children) == ["refused"] * 10


def count_recursively_in_children():
    total = 0

    @reentrant
    def add(depth):
        nonlocal total
        if depth:
            add(depth - 1)
        before = total
        green.sleep(0.001)
        total = before + 1

    with reentrant:
        children = [green.spawn(add, 2) for _ in range(10)]
        add(2)
    results(children)
    assert total == 33, total


def start_and_stop_an_agent():
    with holdfast.connect(f"sqlite:{os.getcwd()}/other") as locks, locks.lock("k"):
        pass


count = 0
count_in_a_real_thread_too()
assert count == 20, count
wait_for_a_leader_and_for_an_end()
give_up_a_wait()
for check in (keep_the_lock_after_an_inner_block, share_no_lease_with_a_child, count_recursively_in_children):
    check()
    results([green.spawn(check)])
results([green.spawn(start_and_stop_an_agent)])
