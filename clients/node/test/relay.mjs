import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

// relay puts a server between the client and its agent until the test ends. handle gets each request as
// { path, body, forward }, and returns { status, body }, or nothing to break the connection.
// A reply in a batch gets the ID of its request, unless it has that key.
export async function relay(t, handle = ({ forward }) => forward()) {
  const agent = process.env.HOLDFAST_AGENT;
  const server = createServer(async (request, response) => {
    try {
      const body = await text(request);
      const forward = async () => {
        const headers = { Authorization: request.headers.authorization };
        const reply = await fetch(agent + request.url, { method: request.method, headers, body });
        return { status: reply.status, body: await reply.json() };
      };
      const reply = await handle({ path: request.url, body: JSON.parse(body), forward });
      const { requests } = JSON.parse(body);
      reply.body?.replies?.forEach((each, i) => (reply.body.replies[i] = { id: requests?.[i].id, ...each }));
      response.writeHead(reply.status).end(JSON.stringify(reply.body));
    } catch {
      response.destroy();
    }
  });
  const connections = { open: 0, peak: 0, total: 0 };
  server.unref().on("connection", (socket) => {
    connections.total++;
    connections.peak = Math.max(connections.peak, ++connections.open);
    socket.unref().on("close", () => connections.open--);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  process.env.HOLDFAST_AGENT = `http://127.0.0.1:${server.address().port}`;
  t.after(() => (process.env.HOLDFAST_AGENT = agent));
  return connections;
}

// has reports whether a request is a batch with the given operation.
export const has = ({ body }, op) => body.requests?.some((request) => request.op === op) ?? false;
