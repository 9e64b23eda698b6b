// Holds a permit for each page while it awaits the page's links. crawler.py does the same.

const { setTimeout: sleep } = require("node:timers/promises");

const holdfast = require("../../../clients/node");

const [limit, ...links] = process.argv.slice(2).map(Number);

const crawl = (depth) =>
  holdfast.withSemaphore("walk", limit, async () => {
    await sleep(1500);
    const children = await Promise.all(Array.from({ length: links[depth] ?? 0 }, () => crawl(depth + 1)));
    return children.reduce((sum, pages) => sum + pages, 1);
  });

crawl(0).then((pages) => console.log(`pages: ${pages}`));
