"""Tasks of Trio that ask for the reentrant lock of their parent."""

import trio

import holdfast

lock = holdfast.lock("k", reentrant=True)


async def child():
    try:
        with lock:
            print("the child shares the lease")
    except holdfast.Error as error:
        print("the child gets", error.code)


async def main():
    with lock as outer:
        with lock as inner:
            print("the parent shares its lease:", inner is outer)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(child)


trio.run(main)
