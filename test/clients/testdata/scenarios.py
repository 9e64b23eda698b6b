"""The programs of the Python client's soak. The first argument names one, and the others are passed to it."""

import os
import sys

if os.getenv("GREEN"):
    import gevent.monkey

    gevent.monkey.patch_all()

import asyncio
import concurrent.futures
import contextlib
import pathlib
import threading
import time

import holdfast

MANY = 5000


def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.02)


def announce(name):
    """Create a file with the pids of this program and of its private agent, if it has one."""
    private = holdfast._store.default_store()._process
    pathlib.Path(f"{name}.new").write_text(f"{os.getpid()} {private._process.pid if private else 0}")
    os.rename(f"{name}.new", name)


def many_tasks():
    inside = 0

    async def one():
        nonlocal inside
        async with holdfast.semaphore("api", 10):
            inside += 1
            with open(os.devnull):
                await asyncio.sleep(0.001)
            assert inside <= 10 and threading.active_count() < 20
            inside -= 1

    async def main():
        async with holdfast.lock("beside"):
            await asyncio.gather(*(one() for _ in range(MANY)))

    asyncio.run(main())


def many_greenlets():
    @holdfast.semaphore("api", 10)
    def one():
        with open(os.devnull):
            time.sleep(0.001)

    gevent.joinall([gevent.spawn(one) for _ in range(MANY)], raise_error=True)


def wakes_beside_timers():
    """A thread wakes the hub while the waits of many greenlets time out."""
    gevent.sleep(0)
    hub, finished = holdfast._green.current_hub(), holdfast._threads.Latch()

    def wake():
        while not finished.is_open:
            hub.post(int)
            os.sched_yield()

    holdfast._threads.in_background(wake)
    for _ in range(25):
        gevent.joinall([gevent.spawn(finished.wait, 0.2) for _ in range(MANY)])
    finished.open()
    gevent.sleep(0.5)
    assert gevent.get_hub().loop.activecnt == 0, gevent.get_hub()


def many_leases():
    async def one(number, held, end):
        async with holdfast.lock(f"k{number}"):
            held.release()
            await end.wait()

    async def main():
        held, end = asyncio.Semaphore(0), asyncio.Event()
        tasks = asyncio.gather(*(one(number, held, end) for number in range(MANY)))
        for _ in range(MANY):
            await asyncio.wait_for(held.acquire(), 60)
        await asyncio.sleep(35)  # longer than the TTL
        assert threading.active_count() < 20
        end.set()
        await tasks

    asyncio.run(main())


def busy_greenlet():
    with holdfast.lock("k", ttl=6) as lease:
        end = time.monotonic() + 9
        while time.monotonic() < end:
            pass
        lease.check()
    with contextlib.suppress(holdfast.LostError), holdfast.lock("k", max_hold=1) as lease:
        assert lease.ended.wait()


def blocked_loop():
    async def main():
        tasks = [asyncio.create_task(holdfast.lock("k")(asyncio.sleep)(0)) for _ in range(10)]
        async with holdfast.lock("own", ttl=6):
            await asyncio.sleep(1)
            announce("started")
            await_file("done")
        await asyncio.gather(*tasks)

    asyncio.run(main())


def ask_and_block():
    async def main():
        for _ in range(20):  # The stream opens meanwhile.
            await holdfast.lock("first")(asyncio.sleep)(0.01)
        locks = [holdfast.elect(f"election{i}") for i in range(200)]
        locks += [holdfast.lock(f"mutex{i}") for i in range(200)]
        tasks = [asyncio.create_task(lock(asyncio.sleep)(0)) for lock in locks]
        await asyncio.sleep(0)
        announce("started")
        await_file("done")
        await asyncio.gather(*tasks)

    asyncio.run(main())


def churn(style):
    """Take and release locks in threads or tasks until the file done exists."""

    def in_thread(name):
        while not os.path.exists("done"):
            holdfast.lock(name)(time.sleep)(0.02)

    async def in_task(name):
        while not os.path.exists("done"):
            await holdfast.lock(name)(asyncio.sleep)(0.02)

    async def main():
        loop, names = asyncio.get_running_loop(), [f"{style}{i}" for i in range(20)]
        loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(len(names)))
        loop.call_later(1, announce, style)
        await asyncio.gather(
            *(in_task(n) if style == "tasks" else asyncio.to_thread(in_thread, n) for n in names)
        )

    with holdfast.lock(style):
        asyncio.run(main())


def hold():
    """Hold a lease until the file done exists, and then take the lock again."""
    with holdfast.lock("k"):
        announce("started")
        await_file("done")
    holdfast.lock("k").acquire().release()


def until_lost():
    """Hold a lease, and write its local deadlines to a file. After its loss, take the lock again."""
    with contextlib.suppress(holdfast.LostError), holdfast.lock("k", ttl=6) as lease:
        with open("deadline", "w") as file:
            while (now := time.time()) and (left := lease.remaining()):
                print(now + left, file=file, flush=True)
                announce("started")
                time.sleep(0.02)
    holdfast.lock("k").acquire().release()


def adopt_and_block(seconds):
    """Start twelve tasks that adopt a lock each. The first one to get its lock blocks the event loop."""
    names, ran = [f"export{i}" for i in range(12)], []

    async def task(handle):
        async with holdfast.adopt(handle) as lease:
            time.sleep(0 if ran else float(seconds))
            ran.append(lease.name)

    async def main():
        handles = [
            await (await holdfast.lock(name, ttl=900).acquire_async()).detach_async() for name in names
        ]
        return await asyncio.gather(*map(task, handles), return_exceptions=True)

    errors = [error for error in asyncio.run(main()) if error]
    assert not errors and sorted(ran) == sorted(names), (errors, ran)
    holdfast.lock(names, wait=0).acquire().release()


globals()[sys.argv[1]](*sys.argv[2:])
