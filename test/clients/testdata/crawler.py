"""Holds a permit for each page while it awaits the page's links.

Its arguments are the limit, the links on the first page, and those on each page below that.
"""

import asyncio
import sys

import holdfast

limit, *links = map(int, sys.argv[1:])


async def crawl(depth: int) -> int:
    async with holdfast.semaphore("walk", limit):
        await asyncio.sleep(1.5)
        count = links[depth] if depth < len(links) else 0
        return 1 + sum(await asyncio.gather(*(crawl(depth + 1) for _ in range(count))))


print("pages:", asyncio.run(crawl(0)))
